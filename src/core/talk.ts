/**
 * The interface for control messages between plexuses. A ganglion carries them without parsing
 * them.
 */

import type { Heartbeat } from "../protocol/kept/control-messages.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { CallCarrier } from "./call-carrier.ts";
import type { Impulse } from "./impulse.ts";
import type { ServerStore } from "./server-store.ts";
import type { TopicPattern } from "./topic.ts";

/**
 * The part of a ganglion that carries control messages to remote plexuses: snapshots of kept
 * values, network descriptions and the like. The ganglion passes incoming control messages to
 * `Junction.heard`. Non-plexo peers receive none.
 */
export interface Talk {
  /** The name by which peers address this plexus. */
  readonly name: string;
  /**
   * The plexuses whose messages can arrive through this ganglion; undefined if the ganglion cannot
   * know its peers.
   */
  readonly peers: ReadonlySet<string> | undefined;
  /**
   * The plexuses on all connections, including those that only receive from this plexus. Absent if
   * the set equals `peers`.
   */
  readonly neighbours?: ReadonlySet<string>;
  /**
   * Separates programs that use the same address: only programs in the same realm can communicate.
   * Contains no secret.
   */
  readonly realm?: string | undefined;
  /** Human-readable descriptions of the peers that do not support control messages. */
  readonly strangers?: Iterable<string>;
  /**
   * True until the ganglion has tried to reach every peer. Until then `peers` may be incomplete.
   */
  readonly isOpening: boolean;
  /** @internal True while the opening ganglion reads values from its server, which has its own limits. */
  readonly isLoading?: boolean;
  /** @internal True while `peers` may lack slow peers, although the ganglion has opened. */
  readonly isDiscovering?: boolean;
  /** @internal True if `peers` may lack one whose address has neither accepted nor refused a connection. */
  readonly hasUnreachable?: boolean;
  /** @internal True if all `peers` are passive, like `plexo echo`. */
  readonly hasOnlyWatchers?: boolean;
  /** True if a broadcast costs no more than a unicast. */
  readonly isShared: boolean;
  /** @internal True if the broker may have permissions that let a reader of a type use nothing else. */
  readonly mayRestrictReaders?: boolean;
  /** True if unicasts reach all peers. */
  readonly isOverheard: boolean;
  /** @internal See `Channel.isDirected`. */
  readonly isDirected?: boolean;
  /** @internal True if this plexus may not publish the topic here, so that its values must not pass either. */
  refuses?(topic: string): boolean;
  /** @internal Rejects if a broker denies the topic's messages so far, or a withdrawal. Undefined if no denial is expected. */
  verdictOn?(topic: string, isWithdrawal?: boolean): Wait;
  /** @internal Like `attend`, for a transport that has subjects for each direction. */
  attendAs?(topic: string, role: "sender" | "subscriber", wanted: boolean): void;
  /** True while reading from peers is paused because a local reactant is slow. */
  readonly isHeld: boolean;
  /** @internal True if the peer needs no such heartbeat, because the connection stands for it. */
  withholds?(beat: Heartbeat): boolean;
  /** @internal See `Channel.renewalMs`. */
  readonly renewalMs?: number;
  /** @internal See `Channel.covers`. */
  covers?(topic: string, sender: string): boolean | undefined;
  /**
   * @internal From now on, calls `lost` when the server reports that a peer's connection has broken.
   * A later call replaces the callback. Absent if the server reports no such thing.
   */
  readonly watchPeers?: ((lost: (peer: string) => void) => void) | undefined;
  /** Subscribes to, or unsubscribes from, the control messages about these topics. */
  attend(target: TopicPattern, wanted: boolean): void;
  /**
   * Makes the plexus a passive peer for a topic: it responds to control messages, but never sends
   * the first one. So the transport can stay idle until another peer uses `call`. Absent if all
   * control messages arrive anyway.
   */
  expect?(topic: string): void;
  /** Asks passive peers (see `expect`) to join, because a control message for them will follow. */
  call?(): void;
  /** @internal Ends the request of `call` early. */
  endCall?(): void;
  /** @internal True while a peer asks passive peers to join; see `call`. */
  readonly isCalled?: boolean;
  /** @internal True while it is too early to tell `isCalled`. */
  readonly isNew?: boolean;
  /**
   * The size limit for a control message to one peer, or to all. A larger message is dropped and
   * reported. Absent if there is no limit.
   */
  messageBytesMax?(peer: string | undefined): number;
  /**
   * Sends a control message about a topic. The message is dropped if no recipient is connected.
   * @param peer The only recipient; undefined for all `peers`.
   * @returns A promise while the transport has no room for more.
   */
  say(topic: string, message: Uint8Array, peer: string | undefined): Wait;
  /**
   * Fetches the last message of a topic that the server has stored; its sender may be offline.
   * Resolves to undefined if there is none, or the server does not respond. Absent if the transport
   * has no such server.
   */
  stored?(topic: string): Promise<Impulse | undefined>;
  /** @internal Stores the last value of each key. Absent if the transport has no such server. */
  readonly store?: ServerStore | undefined;
  /** @internal True while a transport has no connection to its server. */
  readonly isDisconnected?: boolean;
  /** @internal Carries requests and replies. Without it they are sent with `say`. */
  readonly calls?: CallCarrier | undefined;
  /**
   * @internal Announces that the plexus keeps values of a topic. Present if subscriptions arrive only
   * for such topics.
   */
  readonly serve?: (topic: string) => void;
  /** @internal False if no sender of the topic is behind it, so subscriptions need not go there. */
  mayKeep?(topic: string): boolean;
  /** @internal The id of the server's outermost plexus, if only its handlers know this client's user. */
  readonly home?: () => string | undefined;
  /** @internal Why the server would refuse a message of the topic; undefined if it would not. */
  readonly refusalOf?: (topic: string) => Error | undefined;
  /** @internal Why a client has no connection to its server; undefined if it has one. */
  readonly whyDisconnected?: () => string | undefined;
  /**
   * @internal The connected clients of a server, by name. Each is a channel of its own, so that the
   * plexus routes between them.
   */
  readonly clients?: ReadonlyMap<string, ClientTalk>;
}

/** The control messages of one client of a server. */
export interface ClientTalk extends Talk {
  /** False unless the client has announced, by `serve`, that it keeps values of the topic. */
  mayKeep(topic: string): boolean;
  /** The topics and patterns that it has announced since the last call. */
  takeNewlyServed(): readonly TopicPattern[];
}
