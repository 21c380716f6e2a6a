/** Calls without a session. Their replies are ordinary messages, and have no flow control. */

import type { Impulse } from "../../core/impulse.ts";
import type { Refusal } from "../../protocol/requests/call-frame.ts";
import { Call } from "../../protocol/requests/call-queue.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** Sends a reply to all subscribers of its type. */
export type Publish = (reply: Impulse) => Wait;

export interface CallTimes {
  readonly arrivedMs: number;
  /** How long the requester still waits. */
  readonly leftMs: number;
  /** A shorter limit for the start of the handler. */
  readonly expiresInMs?: number;
  /** A shorter limit for the wait in the queue, after which the requester sends the call again. */
  readonly waitMsMax?: number;
  /** See `Call`. The default is `arrivedMs`. */
  readonly readUntilMs?: number;
  /** How old a native request was on arrival, by the send time in its mark. */
  readonly ageMs?: number | undefined;
}

export abstract class PublishedCall extends Call<Impulse> {
  readonly sender: string | undefined;
  readonly readUntilMs: number;
  readonly canHandBack = false;
  readonly isBlocked = false;
  readonly hasCredit = true;
  /** Settles when the last reply has been accepted by all queues. */
  sending: Wait;
  readonly #expiresMs: number;

  constructor(message: Impulse, sender: string | undefined, times: CallTimes) {
    const { arrivedMs, leftMs, waitMsMax = leftMs, readUntilMs = arrivedMs } = times;
    const expiresMs = arrivedMs + Math.min(leftMs, times.expiresInMs ?? leftMs);
    super(message, Math.min(expiresMs, arrivedMs + waitMsMax), arrivedMs + leftMs);
    this.#expiresMs = expiresMs;
    this.sender = sender;
    this.readUntilMs = readUntilMs;
  }

  override get expiresMs(): number {
    return this.#expiresMs;
  }
}

/** A message of a program that does not use `ask`. Its sender recognises the reply by its content. */
export class PlainCall extends PublishedCall {
  readonly #publish: Publish;
  readonly #dropped: (reason: "queue-full" | "closed") => void;

  constructor(
    message: Impulse,
    arrivedMs: number,
    publish: Publish,
    dropped: (reason: "queue-full" | "closed") => void,
  ) {
    super(message, undefined, { arrivedMs, leftMs: Number.POSITIVE_INFINITY });
    this.#publish = publish;
    this.#dropped = dropped;
  }

  reply(message: Impulse | undefined): undefined {
    this.sending = message && this.#publish(message);
  }

  /** The sender has no way to receive an error. */
  fail(): void {}

  refuse(reason: Refusal): void {
    if (reason !== "aborted") this.#dropped(reason === "busy" ? "queue-full" : "closed");
  }
}
