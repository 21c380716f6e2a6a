/**
 * Carries control messages through a broker (NATS or MQTT), on a control topic for each topic. They
 * bypass streams and queue groups. A plexus without permission for the control topics exchanges no
 * control messages, but otherwise works.
 */

import type { CallCarrier } from "../../core/call-carrier.ts";
import { Origin } from "../../core/impulse-id.ts";
import type { ServerStore } from "../../core/server-store.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { callKinds } from "../../protocol/requests/call-kinds.ts";
import { PeerError, UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { BroadcastFrames } from "../control/broadcast-frames.ts";

/** After sending this many bytes, the carrier waits for the server to catch up. */
const aheadBytesMax = 1024 * 1024;
/** How many topics with an oversized value are remembered. Beyond that, reports may repeat. */
const reportedMax = 1_000;

/** The suffix of a unicast topic: the name of the target peer. */
const unicastSuffix = /\.[0-9a-f]{16}$/;

/** The connection to the broker. It maps each topic to a control topic. */
export interface ControlMedium {
  readonly isConnected: boolean;
  /** False if no message can be sent now. */
  readonly isOpen: boolean;
  readonly messageBytesMax: number;
  /** For errors: `the NATS server`, and the name of its size limit. */
  readonly names: { readonly server: string; readonly limit: string };
  readonly prefix: string | undefined;
  /** @returns A function that unsubscribes. */
  subscribe(target: TopicPattern, receive: (topic: string, frame: Uint8Array) => void): () => void;
  publish(topic: string, frame: Uint8Array): void;
  /** Resolves when the broker has all earlier messages. Rejects if the connection breaks. */
  flushed(): Promise<void>;
}

/** What the carrier needs from its ganglion. */
export interface ControlOwner {
  /** True until there is a connection, or the first attempt has failed. */
  isOpening(): boolean;
  isLoading?(): boolean;
  received(message: Uint8Array, peer: string, topic: string): void;
  malformed(topic: string, cause: PeerError): void;
  /** A message is too long for the server. Called once for each topic. */
  tooLong(topic: string, cause: UsageError): void;
  /** Undefined without a stream. */
  readonly store: ServerStore | undefined;
}

export class BrokeredControl implements Talk {
  readonly peers = undefined;
  readonly isShared = true;
  readonly isOverheard = false;
  /** Never: messages wait in a backlog, so a slow reactant does not block control messages. */
  readonly isHeld = false;
  /** @internal */
  readonly store: ServerStore | undefined;
  readonly realm?: string;
  calls: CallCarrier | undefined;
  watchPeers: Talk["watchPeers"];
  readonly #frames = new BroadcastFrames(new Origin().text);
  readonly #headByteCount = this.#frames.frame(new Uint8Array(0), undefined).length;
  readonly #link: ControlMedium;
  readonly #owner: ControlOwner;
  /** For each target, the functions that end its broadcast and unicast subscriptions. */
  readonly #subscriptions = new Map<TopicPattern, readonly (() => void)[]>();
  /** The topics whose control messages the server has denied on this connection. */
  readonly #refused = new Set<string>();
  /** The topics with a message that was too long. */
  readonly #reported = new Set<string>();
  /** The topics whose replies arrive here. They stay subscribed. */
  readonly #pinned = new Set<string>();
  #aheadBytes = 0;

  constructor(link: ControlMedium, owner: ControlOwner) {
    this.#link = link;
    this.#owner = owner;
    this.store = owner.store;
    if (link.prefix !== undefined) this.realm = `prefix ${link.prefix}`;
  }

  get name(): string {
    return this.#frames.name;
  }

  get isOpening(): boolean {
    return this.#owner.isOpening();
  }

  /** @internal */
  get isLoading(): boolean {
    return this.#owner.isLoading?.() === true;
  }

  get isDisconnected(): boolean {
    return !this.#link.isConnected;
  }

  messageBytesMax(): number {
    return this.#link.messageBytesMax - this.#headByteCount;
  }

  attend(target: TopicPattern, wanted: boolean): void {
    const known = this.#subscriptions.get(target);
    if (wanted === (known !== undefined) || (!wanted && this.#pinned.has(target))) return;
    if (known !== undefined) {
      this.#subscriptions.delete(target);
      for (const unsubscribe of known) unsubscribe();
      return;
    }
    // A pattern matches both topics. Unicasts have their own topic: otherwise each of a hundred
    // nodes that start together would receive the snapshots for all the others.
    const targets = isPattern(target) ? [target] : [target, `${target}.${this.name}`];
    const receive = (topic: string, frame: Uint8Array): void => this.#receive(target, topic, frame);
    this.#subscriptions.set(
      target,
      targets.map((each) => this.#link.subscribe(each, receive)),
    );
  }

  expect(topic: string): void {
    this.attend(topic, true);
  }

  /** Subscribes to the control messages of a topic until `leave`. */
  pin(topic: string): void {
    this.#pinned.add(topic);
    this.attend(topic, true);
  }

  /** Ends all subscriptions, because the plexus has detached. */
  leave(): void {
    this.#pinned.clear();
    for (const target of [...this.#subscriptions.keys()]) this.attend(target, false);
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    if (!this.#link.isOpen || this.#refused.has(topic)) return undefined;
    const frame = this.#frames.frame(message, peer);
    const bytesMax = this.#link.messageBytesMax;
    if (frame.length > bytesMax) {
      this.#tooLong(topic, frame.length, bytesMax);
      return undefined;
    }
    this.#link.publish(peer === undefined ? topic : `${topic}.${peer}`, frame);
    this.#aheadBytes += frame.length;
    if (this.#aheadBytes < aheadBytesMax) return undefined;
    this.#aheadBytes = 0;
    // If the connection breaks, the peers request what was lost.
    return this.#link.flushed().catch(() => {});
  }

  /** The next connection may permit more. */
  disconnected(): void {
    this.#refused.clear();
  }

  /** Records that the server does not permit publishing to the control topic. */
  refused(topic: string): void {
    this.#refused.add(topic.replace(unicastSuffix, ""));
  }

  #receive(target: TopicPattern, arrivedOn: string, data: Uint8Array): void {
    let topic = isPattern(target) ? arrivedOn : target;
    try {
      const frame = this.#frames.read(data);
      if (frame?.isUnicast === true && isPattern(target)) topic = topic.replace(unicastSuffix, "");
      // The server sends a copy per subscription; use the one from the topic's own subscription.
      if (isPattern(target) && this.#subscriptions.has(topic)) return;
      // Ignore requests: they must use their type's topic, where the server checks permissions.
      if (frame === undefined || frame.message[0] === callKinds.request) return;
      this.#owner.received(frame.message, frame.from, topic);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#owner.malformed(topic, cause);
    }
  }

  #tooLong(topic: string, byteCount: number, bytesMax: number): void {
    if (this.#reported.has(topic)) return;
    if (this.#reported.size === reportedMax) this.#reported.clear();
    this.#reported.add(topic);
    const { server, limit } = this.#link.names;
    const cause = new UsageError(
      `late subscribers do not get a kept value of ${topic}: with its metadata, it has ` +
        `${byteCount} bytes, and ${server} takes ${bytesMax} at most; raise ${limit} there, or ` +
        "keep shorter values",
      { details: { topic, byteCount, bytesMax } },
    );
    this.#owner.tooLong(topic, cause);
  }
}
