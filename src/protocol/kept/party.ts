/** Another plexus, as seen for one topic: whether it subscribes, and the best routes to it. */
import type { Line, Way } from "./line.ts";
import type { Beat, Follow } from "./message.ts";

/** The peer's last flooded message of one kind. */
interface Spoken {
  readonly number: number;
  /** How many plexuses had forwarded the message. */
  readonly hops: number;
  /** The shortest route by which the message arrived. */
  readonly way: Way;
  /** True if only earlier messages arrived by that route. */
  readonly isOlder: boolean;
}

/** False if the route's next hop is known to be gone. */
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
  /** True once the peer has unsubscribed. Late messages do not subscribe it again. */
  hasLeft = false;
  /** When the peer last requested a resync. */
  askedMs: number = Number.NEGATIVE_INFINITY;
  /** How many snapshots were started for the peer. Only the latest is completed. */
  toldCount = 0;
  readonly #firstRoute: Way;
  /**
   * Heartbeats use only routes that `follow` messages have established. If heartbeats established
   * routes themselves, a long route would never be replaced.
   */
  #follow: Spoken | undefined;
  #beat: Spoken | undefined;

  /** @param firstRoute The route by which the peer's first message arrived. */
  constructor(firstRoute: Way, nowMs: number) {
    this.#firstRoute = firstRoute;
    this.heardMs = nowMs;
  }

  /** The route for heartbeats, snapshots and acknowledgements. */
  get wayToFollower(): Way {
    return (this.#follow ?? this.#beat)?.way ?? this.#firstRoute;
  }

  /** The route for requests about the values that the peer keeps. */
  get wayToSender(): Way {
    return (this.#beat ?? this.#follow)?.way ?? this.#firstRoute;
  }

  /** The peer's last `follow`; undefined if there was none. */
  get follow(): Spoken | undefined {
    return this.#follow;
  }

  /**
   * Whether the peer's heartbeats came through a neighbour that has left. Another route may exist.
   */
  isCutOff(line: Line, gone: ReadonlySet<string>): boolean {
    const way = this.#beat?.way;
    return way?.line === line && way.peer !== undefined && gone.has(way.peer);
  }

  follows(nowMs: number): boolean {
    return this.followsUntilMs > nowMs;
  }

  /**
   * Records a flooded message.
   * @returns "again" for a duplicate that arrived by a shorter route. It must be forwarded again,
   *   because some plexuses may be reachable only that way. "old" if the message can be ignored.
   */
  hear(message: Follow | Beat, way: Way, nowMs: number): "news" | "again" | "old" {
    const { kind, number, hops } = message;
    const before = kind === "follow" ? this.#follow : this.#beat;
    const isUnseen = before === undefined || number > before.number || this.#isBack(message, nowMs);
    const isShorter = before === undefined || hops < before.hops;
    // A restarted bridge repeats the message by a route of the same length.
    const isBetter =
      isShorter ||
      (hops === before.hops && (before.isOlder || (!isConnected(before.way) && isConnected(way))));
    if (!isUnseen && (number !== before.number || !isBetter)) return "old";
    // The copy on the shorter route may be lost or late. Replace that route only if the next
    // message also takes a detour, or if the route is old and the peer has not subscribed since.
    const isRecent = kind === "beat" || this.follows(nowMs);
    const isDetour =
      isUnseen &&
      !isShorter &&
      hops > before.hops &&
      !before.isOlder &&
      isRecent &&
      isOpen(before.way);
    const record = isDetour
      ? { ...before, number, isOlder: true }
      : { number, hops, way, isOlder: false };
    if (message.kind === "follow") {
      this.#follow = record;
      this.hasLeft = message.leaseMs === 0;
    } else this.#beat = record;
    return isUnseen ? "news" : "again";
  }

  /**
   * Whether the peer repeats its last `follow` after its lease expired, because it was
   * disconnected.
   */
  #isBack(message: Follow | Beat, nowMs: number): boolean {
    if (message.kind !== "follow" || message.number !== this.#follow?.number) return false;
    return message.leaseMs > 0 && !this.hasLeft && !this.follows(nowMs);
  }
}
