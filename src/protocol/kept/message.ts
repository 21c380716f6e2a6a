/**
 * What plexuses tell each other about kept values. Each message is about one topic, and goes only
 * where messages of that topic may go.
 */

/** A plexus: the 64 random bits of its origin in 16 hexadecimal digits, as in its messages' ids. */
export type PlexusId = string;

export type KeptMessage = Follow | Beat | Here | Ask | Told | Letter;

interface Head {
  readonly topic: string;
  /** The plexus that sent it first. */
  readonly from: PlexusId;
  /** How many plexuses have passed it on. */
  readonly hops: number;
}

/** A message for everybody. Each plexus passes it on once, and recognises it by its number. */
interface Spread extends Head {
  /** Grows with each such message of the same plexus. */
  readonly number: number;
}

/** "I follow this topic." */
export interface Follow extends Spread {
  readonly kind: "follow";
  /** How long it follows; 0 if it no longer does. */
  readonly leaseMs: number;
  /** True if it knows nothing yet: it wants all values, and to learn who is there. */
  readonly isNew: boolean;
}

/** "I am alive, and this is the number of my last change." It goes only to followers. */
export interface Beat extends Spread {
  readonly kind: "beat";
  /** The number of the sender's last message or withdrawal; -1 if there was none. */
  readonly latest: number;
  /** The time until the next beat; 0 if there is none, because the sender closes. */
  readonly intervalMs: number;
  /** The number of the message just withdrawn. The withdrawal itself has the number `latest`. */
  readonly withdrawn: number | undefined;
  /**
   * True if it asks who follows, because it may not know all followers. They, or plexuses that know
   * them, answer with `follow`.
   */
  readonly seeks: boolean;
  /** True for the last words of a new sender: they are passed on to all, not only to known followers. */
  readonly isForAll: boolean;
}

/**
 * A message for one plexus, which goes back along the way by which that one was heard; or for several
 * that hear each other, which nobody passes on.
 */
interface Directed extends Head {
  readonly to: readonly PlexusId[];
}

/** The answer to new followers. */
export interface Here extends Directed {
  readonly kind: "here";
  /** The names by which its neighbours know this plexus. */
  readonly names: readonly string[];
  /** The plexuses to which it has passed on the question. */
  readonly others: readonly string[];
  /** False if there may be more of them. */
  readonly isSure: boolean;
  /** The number of its last change, up to which it is sending all values; -1 if it keeps none. */
  readonly latest: number;
  /** The number of the `follow` that it answers, for each of `to`. */
  readonly answers: readonly number[];
}

/** "Tell me what has changed since this message." */
export interface Ask extends Directed {
  readonly kind: "ask";
  /** -1 for everything. */
  readonly since: number;
}

/** All that is kept of the messages between two numbers. */
export interface Told extends Directed {
  readonly kind: "told";
  readonly values: readonly KeptValue[];
  /** This covers the messages after this number, */
  readonly after: number;
  /** up to this one. */
  readonly upTo: number;
  /** The number of the sender's last change when it sent this. */
  readonly latest: number;
  /** True if this is the last part. */
  readonly isLast: boolean;
  /**
   * The numbers of all messages that are still kept, ascending, so that the follower can remove the
   * rest. Undefined if nothing was withdrawn after `after`.
   */
  readonly alive: readonly number[] | undefined;
}

/** Something about the topic, which is interpreted elsewhere. */
export interface Letter extends Directed {
  readonly kind: "letter";
  readonly content: Uint8Array;
}

/** The last message of a key. */
export interface KeptValue {
  /** The number in its id. */
  readonly sequence: number;
  readonly payload: Uint8Array;
  /** The other fields of the message, by `encodeFields`; empty for most. */
  readonly fields: Uint8Array;
}

/** A message that was passed on this often is dropped. */
export const keptHopsMax = 16;
