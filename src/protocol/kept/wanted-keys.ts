/**
 * A subscriber may list the keys that it wants in `follow`. A sender that keeps none of them sends it
 * neither snapshots nor heartbeats. Requesters use this for the offers of responders.
 *
 * If a sender without a wanted key receives a `follow` on a broker, it omits `here`, unless it is a
 * bridge. Elsewhere its `here` names no last change.
 */
import type { Channel } from "./channel.ts";
import type { Follow } from "./control-messages.ts";
import type { TopicCache } from "./topic-cache.ts";

const keysMax = 100;
/** The limit on the characters of all keys together. */
const lengthMax = 4_096;

/** Returns undefined, which stands for all keys, if the list is too long for a `follow`. */
export function limitKeys(keys: readonly string[]): readonly string[] | undefined {
  if (keys.length > keysMax) return undefined;
  return keys.reduce((sum, key) => sum + key.length, 0) > lengthMax ? undefined : keys;
}

/** Removes the request topics that may not pass from a subscription to offers. */
export function onlyWanted(follow: Follow, isAllowed: (topic: string) => boolean): Follow {
  const { keys, sought } = follow;
  const mayName = sought !== undefined && isAllowed(sought.topic);
  return { ...follow, keys: keys?.filter(isAllowed), sought: mayName ? sought : undefined };
}

/** What a remote subscriber wants, and whether this plexus has any of it. */
export class WantedKeys {
  /** The list in the subscriber's last `follow`; undefined for all keys. */
  list: readonly string[] | undefined;
  /** A match is permanent: a subscriber that has values of this sender must get their changes. */
  #isMatched = false;

  /** True if this plexus sends the subscriber none of its own values or heartbeats. */
  get isUnmatched(): boolean {
    return this.list !== undefined && !this.#isMatched;
  }

  /**
   * Records the list of a `follow`.
   * @returns True if the subscriber was unmatched until now, so it needs a snapshot.
   */
  update(
    list: readonly string[] | undefined,
    channel: Channel,
    cache: TopicCache | undefined,
  ): boolean {
    const { isUnmatched } = this;
    this.list = list;
    // Where all peers receive each reply, one reply serves several subscribers.
    if (list === undefined || channel.isBroadcastOnly) this.match();
    else this.matchWith(cache);
    return isUnmatched && this.#isMatched;
  }

  /** @returns True if the subscriber was unmatched until now, so it needs a snapshot. */
  matchWith(cache: TopicCache | undefined): boolean {
    if (!this.isUnmatched || !this.list?.some((key) => cache?.has(key))) return false;
    this.match();
    return true;
  }

  match(): void {
    this.#isMatched = true;
  }
}

/** True on a broker, where a subscriber cannot know its neighbours and so waits for none of them. */
export function isAnonymous({ peers, isShared, isBroadcastOnly }: Channel): boolean {
  return peers === undefined && isShared && !isBroadcastOnly;
}
