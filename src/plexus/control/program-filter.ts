/**
 * Limits what a transport with the option `relevant` learns about programs. It gets the description of
 * this plexus, and of the programs that use its topics.
 */
import type { Talk } from "../../core/talk.ts";
import type { KeptMessage, PlexusId } from "../../protocol/kept/control-messages.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { PlexusHost } from "../host.ts";
import type { ControlChannel } from "./channel.ts";
import { readObject } from "./json-object.ts";
import { networkTopic } from "./reserved-topics.ts";

/** A program that is evicted is added again by its next description of a type. */
const usersMax = 16_384;

export class ProgramFilter {
  readonly #host: PlexusHost;
  /** For each limited transport, the programs that have described one of its topics. */
  readonly #users = new WeakMap<Talk, Set<PlexusId>>();

  constructor(host: PlexusHost) {
    this.#host = host;
  }

  /** Returns an outgoing message without the descriptions that the channel must not carry. */
  apply(message: KeptMessage, channel: ControlChannel): KeptMessage {
    if (message.kind !== "told" || message.topic !== networkTopic) return message;
    if (channel.ganglion?.capable(networkTopic) !== false) return message;
    const descriptions = message.values.map(({ payload }) => readObject(payload) ?? {});
    const users = this.#usersOf(channel);
    // A program describes itself again after each new type, so a withheld description need not be kept.
    if (descriptions.some(({ topic }) => typeof topic === "string" && channel.carries(topic)))
      evictOldest(users.add(message.from), usersMax);
    const isOwn = message.from === this.#host.origin.text;
    const values = message.values.filter((_, index) => {
      const { kind, topic } = descriptions[index] ?? {};
      // `onlyPermitted` filters the descriptions of topics.
      if (topic !== undefined) return true;
      if (kind === "node") return isOwn || users.has(message.from);
      // Connection problems name the peers on other networks.
      return isOwn && !this.#isBridge;
    });
    return { ...message, values };
  }

  #usersOf({ control }: ControlChannel): Set<PlexusId> {
    let users = this.#users.get(control);
    if (users === undefined) this.#users.set(control, (users = new Set()));
    return users;
  }

  get #isBridge(): boolean {
    return this.#host.ganglia().filter(({ ganglion }) => ganglion.external).length > 1;
  }
}
