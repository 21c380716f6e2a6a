/** The type of the cases in the ganglion suite, and of the transports they test. */

import type { Ganglion } from "../../core/ganglion.ts";
import type { GanglionOptions } from "../../ganglion/options.ts";

/** The guarantees and features of a ganglion (transport). They alone decide which cases apply. */
export interface Capabilities {
  /**
   * Messages leave the process, and each peer is a ganglion of its own. If false, all peers of a
   * world are one ganglion, which delivers the values themselves.
   */
  readonly external: boolean;
  /** A peer's messages also reach its own reactants. */
  readonly hearsItself: boolean;
  /** A message to a peer that is ready arrives exactly once, as long as no queue is full. */
  readonly reliable: boolean;
  /** The messages of one sender arrive in the order sent. */
  readonly ordered: boolean;
  /** More than two peers can be connected, and each receives from all others. */
  readonly manyPeers: boolean;
  /**
   * A peer also receives and counts messages that it did not subscribe to. If false, it receives
   * none.
   */
  readonly bringsAll: boolean;
  /** The id of a message arrives with it. */
  readonly carriesIds: boolean;
  /**
   * The trace context and the send time of a message arrive with it, if the sender has added them.
   * Default: false, which promises nothing about them.
   */
  readonly carriesMarks?: boolean | undefined;
  /**
   * The ganglion carries control messages between plexuses, which kept values, requests
   * and `plexo/network` need. Default: false.
   */
  readonly carriesTalk?: boolean | undefined;
  /** The ganglion can count its receivers, so that `ready` can wait for them. */
  readonly knowsReceivers: boolean;
  /** A receiver whose queue is full, with policy `block`, makes the sender wait. */
  readonly backPressure: boolean;
  /** All topics share one stream, so a receiver that blocks may pause them all. */
  readonly oneStream: boolean;
  /**
   * A peer can disappear without closing, and another can replace it. The world must have `vanish`.
   */
  readonly peersVanish: boolean;
}

/** An isolated test network for one case, initially empty. */
export interface GanglionWorld {
  readonly capabilities: Capabilities;
  /**
   * Opens a ganglion with `options`. Resolves when it is connected to the open peers of this world,
   * or immediately if they have no free slot. If all peers are one ganglion, further calls return
   * the same one and ignore their options.
   */
  peer(options?: GanglionOptions): Promise<Ganglion>;
  /**
   * Resolves when no message is in flight: each accepted message has reached a reactant or its
   * queue, or is counted as dropped, and synchronous reactants have finished. Do not call it while
   * the full queue of one reactant blocks the others.
   */
  settle(): Promise<void>;
  /**
   * Removes a peer as a crash would. When it resolves, there is room for another one. Needed if
   * `peersVanish` is true.
   */
  vanish?(peer: Ganglion): Promise<void>;
  /** Closes every peer that is still open, and releases all other resources of the world. */
  close(): Promise<void>;
}

/** One rule for every ganglion, and its test. */
export interface GanglionCase {
  /** A sentence about ganglia, for the title of a test. */
  readonly name: string;
  /** The rule applies only to ganglia with all of these capabilities. */
  readonly needs?: readonly (keyof Capabilities)[];
  /** The rule applies only to ganglia without this capability, and states what happens instead. */
  readonly lacks?: keyof Capabilities;
  /** Rejects with an AssertionError if the ganglion breaks the rule. */
  readonly run: (world: GanglionWorld) => Promise<void>;
}
