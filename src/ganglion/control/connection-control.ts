/**
 * Carries control messages for a transport that has one connection per peer, such as pair and
 * pub/sub.
 *
 * The transport implements `ControlLink` for each connection. It passes incoming control messages
 * to `Junction.heard`, and calls `Junction.talkersChanged` when peers connect or disconnect.
 */

import type { CallCarrier } from "../../core/call-carrier.ts";
import type { Talk } from "../../core/talk.ts";
import { UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** One connection to a peer, as far as control messages need it. */
export interface ControlLink {
  /** The peer's address, for error messages. */
  readonly remote: string;
  /** The id of the peer's ganglion (its `Talk.name`); undefined for a non-plexo peer. */
  readonly peerId: string | undefined;
  /** The id of the plexus that contains the peer's ganglion, if any. */
  readonly nodeId: string | undefined;
  /** True if the connection is open and the peer supports control messages. */
  readonly supportsControl: boolean;
  /** Describes the peer if it does not support control messages; see `Talk.strangers`. */
  readonly incompatiblePeer: string | undefined;
  /** True if the peer is passive, like `plexo echo`. */
  readonly isWatcher?: boolean;
  /** True while reading is paused because a local reactant is slow. */
  readonly isPaused: boolean;
  /** The size limit that the peer has announced, for error messages. */
  readonly messageBytesMax: number;
  /** The size limit for one control message. */
  readonly controlBytesMax: number;
  /** Sends one control message. @returns A promise while the send buffer is full. */
  sendControl(message: Uint8Array): Wait;
}

/** The transport's connections. */
export interface ConnectionControlOwner {
  /** The connections on which messages arrive. */
  sources(): Iterable<ControlLink>;
  /** All connections, including send-only ones. Absent if they equal `sources`. */
  links?(): Iterable<ControlLink>;
  /** The connection to the ganglion with this id, regardless of its direction. */
  linkTo(peerId: string): ControlLink | undefined;
  isOpening(): boolean;
  /** See `Talk.hasUnreachable`. */
  hasUnreachable?(): boolean;
}

/** Reports a control message that is too large for a peer. */
type ReportTooLarge = (topic: string, cause: UsageError) => void;

export class ConnectionControl implements Talk {
  /** The ganglion's id, which peers learn in the handshake. */
  name: string;
  readonly isShared = false;
  readonly isOverheard = false;
  readonly calls: CallCarrier;
  readonly #owner: ConnectionControlOwner;
  readonly #reportTooLarge: ReportTooLarge;

  constructor(
    name: string,
    owner: ConnectionControlOwner,
    calls: CallCarrier,
    reportTooLarge: ReportTooLarge,
  ) {
    this.calls = calls;
    this.name = name;
    this.#owner = owner;
    this.#reportTooLarge = reportTooLarge;
  }

  /** Only the peers that belong to a plexus, because the others would not respond. */
  get peers(): ReadonlySet<string> {
    return idsOf(this.#owner.sources());
  }

  get neighbours(): ReadonlySet<string> {
    return idsOf(this.#owner.links?.() ?? this.#owner.sources());
  }

  get strangers(): string[] {
    const links = [...(this.#owner.links?.() ?? this.#owner.sources())];
    return links.flatMap(({ incompatiblePeer }) => incompatiblePeer ?? []);
  }

  get isOpening(): boolean {
    return this.#owner.isOpening();
  }

  get hasUnreachable(): boolean {
    return this.#owner.hasUnreachable?.() ?? false;
  }

  get hasOnlyWatchers(): boolean {
    return idsOf([...this.#owner.sources()].filter(({ isWatcher }) => !isWatcher)).size === 0;
  }

  get isHeld(): boolean {
    for (const { isPaused } of this.#owner.sources()) if (isPaused) return true;
    return false;
  }

  /** Nothing to do: all control messages arrive anyway. */
  attend(_target?: string, _wanted?: boolean): void {}

  messageBytesMax(peer: string | undefined): number {
    return Math.min(...this.#linksTo(peer).map(({ controlBytesMax }) => controlBytesMax));
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    // Only unicasts are large enough to need backpressure.
    if (peer !== undefined) return this.#sendOn(this.#owner.linkTo(peer), topic, message);
    for (const link of this.#linksTo(peer)) void this.#sendOn(link, topic, message);
    return undefined;
  }

  #sendOn(link: ControlLink | undefined, topic: string, message: Uint8Array): Wait {
    if (link?.supportsControl !== true) return undefined;
    if (message.length <= link.controlBytesMax) return link.sendControl(message);
    // The peer would close the connection on an oversized message.
    this.#reportTooLarge(topic, tooLongError(topic, message, link));
    return undefined;
  }

  #linksTo(peer: string | undefined): ControlLink[] {
    const links = peer === undefined ? [...this.#owner.sources()] : [this.#owner.linkTo(peer)];
    return links.filter((link): link is ControlLink => link?.supportsControl === true);
  }
}

function idsOf(links: Iterable<ControlLink>): Set<string> {
  const ids = new Set<string>();
  for (const { supportsControl, nodeId, peerId } of links) {
    if (supportsControl && nodeId !== undefined && peerId !== undefined) ids.add(peerId);
  }
  return ids;
}

function tooLongError(topic: string, { length }: Uint8Array, link: ControlLink): UsageError {
  const { remote, messageBytesMax: bytesMax } = link;
  return new UsageError(
    `a kept value of ${topic} has ${length} bytes with its header, but the peer at ${remote} accepts ` +
      `no more than ${bytesMax}; raise messageBytesMax there, or keep shorter values`,
    { details: { topic, byteCount: length, bytesMax } },
  );
}
