/** Talk: what plexuses say to each other besides messages. A ganglion carries it, and does not read it. */

import type { Impulse } from "../impulse.ts";
import type { TopicPattern } from "../topic.ts";
import type { Wait } from "../waiting/wait.ts";
import type { CallCarrier } from "./call-carrier.ts";

/**
 * The part of a ganglion that carries talk to remote plexuses. Incoming talk goes to
 * `Junction.heard`. Peers with plexo 0.1 and foreign ones get none.
 */
export interface Talk {
  /** The name by which others know this plexus. */
  readonly name: string;
  /**
   * The plexuses whose messages can arrive through this ganglion; undefined if it cannot know them.
   */
  readonly peers: ReadonlySet<string> | undefined;
  /**
   * The plexuses at all connections, including those that only receive from this one. Absent if
   * `peers` has them all.
   */
  readonly neighbours?: ReadonlySet<string>;
  /**
   * What separates programs with the same address: only those with the same realm hear each other.
   * Contains no secret.
   */
  readonly realm?: string;
  /** Peers that do not support talk, described for people. */
  readonly strangers?: Iterable<string>;
  /** True until the ganglion has tried to reach everybody: `peers` may still lack some. */
  readonly isOpening: boolean;
  /** True if a message to all costs no more than one to a single peer. */
  readonly isShared: boolean;
  /** True if all receive what is said to one of them. */
  readonly isOverheard: boolean;
  /** True while nothing is read from the others, because a reactant here is slow. */
  readonly isHeld: boolean;
  /** The plexus starts or stops wanting what is said about these topics. */
  attend(target: TopicPattern, wanted: boolean): void;
  /**
   * From now on the plexus answers when others say something about a topic, but does not speak first.
   * So a transport need do nothing until others use `call`. Absent if everything is heard anyway.
   */
  expect?(topic: string): void;
  /** Something will be said about a topic that others only `expect`. */
  call?(): void;
  /**
   * The longest message to a peer, or to all. Absent if there is no limit. A longer one is dropped
   * and reported.
   */
  messageBytesMax?(peer: string | undefined): number;
  /**
   * Says something about a topic. It is dropped if it cannot be sent now, because nobody is there.
   * @param peer The only recipient; undefined for all `peers`.
   * @returns A promise while there is no room for more.
   */
  say(topic: string, message: Uint8Array, peer: string | undefined): Wait;
  /**
   * The last message of a topic that a server has stored; its sender may be gone. Undefined if there
   * is none, or the server does not answer now. Absent if the transport has no such server.
   */
  stored?(topic: string): Promise<Impulse | undefined>;
  /** @internal Carries requests and replies. Without it they are sent with `say`. */
  readonly calls?: CallCarrier | undefined;
}
