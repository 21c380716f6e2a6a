/** Party: another plexus with regard to one topic: whether it follows, and how it is reached. */
import type { Line, Way } from "./line.ts";
import type { Beat, Follow } from "./message.ts";

/** The last message of one kind that it sent to everybody. */
interface Spoken {
  readonly number: number;
  /** How many plexuses had passed it on. */
  readonly hops: number;
  /** The shortest way by which it came. */
  readonly way: Way;
  /** True if only earlier messages came by that way. */
  readonly isOlder: boolean;
}

/** False if the neighbour that a way leads over is known to be gone. */
function isOpen({ line, peer }: Way): boolean {
  return peer === undefined || line.peers?.has(peer) !== false;
}

/** Unlike `isOpen`, also true for a pub/sub peer that only subscribes here. */
function isConnected({ line, peer }: Way): boolean {
  return peer === undefined || (line.neighbours ?? line.peers)?.has(peer) !== false;
}

export class Party {
  followsUntilMs: number = Number.NEGATIVE_INFINITY;
  heardMs: number;
  /** True once it has said that it no longer follows. What comes late does not make it a follower. */
  hasLeft = false;
  /** When it asked for what it has missed. */
  askedMs: number = Number.NEGATIVE_INFINITY;
  /** How often values were sent to it. Only the last time is completed. */
  toldCount = 0;
  readonly #met: Way;
  /**
   * Beats take only the ways that `follow` messages have established. If they established ways
   * themselves, a long way would never be given up.
   */
  #follow: Spoken | undefined;
  #beat: Spoken | undefined;

  /** @param met Where it was heard first. */
  constructor(met: Way, nowMs: number) {
    this.#met = met;
    this.heardMs = nowMs;
  }

  /** The way for what it follows, and for answers. */
  get wayToFollower(): Way {
    return (this.#follow ?? this.#beat)?.way ?? this.#met;
  }

  /** The way for questions about what it keeps. */
  get wayToSender(): Way {
    return (this.#beat ?? this.#follow)?.way ?? this.#met;
  }

  /** Its last message about following; undefined if there was none. */
  get follow(): Spoken | undefined {
    return this.#follow;
  }

  /** Whether its beats came by a peer that is gone now. There may be another way to it. */
  isCutOff(line: Line, gone: ReadonlySet<string>): boolean {
    const way = this.#beat?.way;
    return way?.line === line && way.peer !== undefined && gone.has(way.peer);
  }

  follows(nowMs: number): boolean {
    return this.followsUntilMs > nowMs;
  }

  /**
   * Takes note of a message to everybody.
   * @returns "again" if it was heard before, but has now arrived by a shorter way: some plexuses
   *   may be reached only by that, so it is passed on again. "old" if it is of no use.
   */
  hear(message: Follow | Beat, way: Way, nowMs: number): "news" | "again" | "old" {
    const { kind, number, hops } = message;
    const before = kind === "follow" ? this.#follow : this.#beat;
    const isNews = before === undefined || number > before.number || this.#isBack(message, nowMs);
    const isShorter = before === undefined || hops < before.hops;
    // A bridge that has restarted repeats the message by a way of the same length.
    const isBetter =
      isShorter ||
      (hops === before.hops && (before.isOlder || (!isConnected(before.way) && isConnected(way))));
    if (!isNews && (number !== before.number || !isBetter)) return "old";
    // On the shorter way it may be lost or late. That way is given up if the next message takes a
    // detour, too, or if it was established long ago, by a plexus that has not followed since.
    const isRecent = kind === "beat" || this.follows(nowMs);
    const isDetour =
      isNews &&
      !isShorter &&
      hops > before.hops &&
      !before.isOlder &&
      isRecent &&
      isOpen(before.way);
    const spoken = isDetour
      ? { ...before, number, isOlder: true }
      : { number, hops, way, isOlder: false };
    if (message.kind === "follow") {
      this.#follow = spoken;
      this.hasLeft = message.leaseMs === 0;
    } else this.#beat = spoken;
    return isNews ? "news" : "again";
  }

  /** Whether it repeats its last `follow` after its lease has expired, because it was cut off. */
  #isBack(message: Follow | Beat, nowMs: number): boolean {
    if (message.kind !== "follow" || message.number !== this.#follow?.number) return false;
    return message.leaseMs > 0 && !this.hasLeft && !this.follows(nowMs);
  }
}
