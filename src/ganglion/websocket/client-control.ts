/** Carries a client's control messages, and tells the server which topics the client keeps. */

import type { CallCarrier } from "../../core/call-carrier.ts";
import type { TopicPattern } from "../../core/topic.ts";
import type { UsageError } from "../../util/errors.ts";
import { ConnectionControl } from "../control/connection-control.ts";
import type { SessionLink } from "./link.ts";

export interface ClientControlOwner {
  isOpening(): boolean;
  serve(target: TopicPattern): void;
  readonly refusalOf: (topic: string) => Error | undefined;
  readonly whyDisconnected: () => string | undefined;
  reportTooLarge(this: void, topic: string, cause: UsageError): void;
}

export class ClientControl extends ConnectionControl {
  readonly serve: (topic: string) => void;
  readonly refusalOf: ClientControlOwner["refusalOf"];
  readonly whyDisconnected: ClientControlOwner["whyDisconnected"];

  constructor(link: SessionLink, calls: CallCarrier, owner: ClientControlOwner) {
    const sources = (): SessionLink[] => [link];
    const linkTo = (peer: string): SessionLink | undefined =>
      peer === link.peerId ? link : undefined;
    // The server assigns the name.
    super("", { sources, linkTo, isOpening: () => owner.isOpening() }, calls, owner.reportTooLarge);
    this.serve = (topic) => owner.serve(topic);
    this.refusalOf = owner.refusalOf;
    this.whyDisconnected = owner.whyDisconnected;
  }

  get isDisconnected(): boolean {
    return !this.isOpening && this.whyDisconnected() !== undefined;
  }

  /** A bridge attends to all topics, because any may have a sender behind it. */
  override attend(target?: TopicPattern, wanted?: boolean): void {
    if (target === ">" && wanted === true) this.serve(target);
  }
}
