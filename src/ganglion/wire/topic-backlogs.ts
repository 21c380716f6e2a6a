/**
 * Buffers the incoming messages of the topics whose handler is full, so that their connections keep
 * delivering the others. When a backlog is long, it asks the senders to hold back that topic.
 */
import type { Impulse } from "../../core/impulse.ts";
import { obstacleOf } from "../../core/obstacle.ts";
import type { Synapse } from "../../core/synapse.ts";
import { systemClock } from "../../io/clock.ts";
import { Deque } from "../../util/collections/deque.ts";
import { CountWaiters } from "../../util/waiting/count-waiters.ts";
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** A connection to a plexo peer, as the receiver of its messages sees it. */
export interface Upstream {
  /** Asks the peer to hold back a topic, or to continue. A repeated hold reports progress. */
  holdTopic(topic: string, isHeld: boolean): void;
  /** Reports progress in a held topic, without letting a message pass. */
  reportProgress(topic: string): void;
  /** See `PeerBacklog.reported`. */
  reportBacklog(isOpen: boolean): void;
}

/** A handler may await a reply that follows this much of its own topic. */
const holdBytes = 8 * 1024 * 1024;
const releaseBytes = holdBytes - 256 * 1024;
/** With this much in all backlogs, each is held until it is empty. */
const crowdedBytes = 32 * 1024 * 1024;
/** Beyond this, a report of progress lets no further message pass. */
const creditBytesMax = 48 * 1024 * 1024;
/** Beyond this, the connections pause. The rest is room for what was in flight at a hold. */
const bytesMax = 64 * 1024 * 1024;
/** An estimate of the memory that a message takes besides its payload. */
const messageBytes = 128;
const progressMs = 250;

const linkWaits = new WeakSet<Promise<void>>();

/** True if a delivery waits for a busy link, so that replies must stay behind it. */
export function isLinkWait(wait: Promise<void>): boolean {
  return linkWaits.has(wait);
}

/** The backlogged messages of one peer that have arrived in the same period. */
interface Round {
  readonly from: Upstream;
  count: number;
}

interface Backlog {
  readonly messages: Deque<{ readonly impulse: Impulse; readonly round: Round }>;
  readonly held: Set<Upstream>;
  bytes: number;
  reportedMs: number;
}

export class TopicBacklogs<S extends Synapse> {
  readonly #deliver: (synapse: S, impulse: Impulse) => Wait;
  readonly #backlogs = new Map<S, Backlog>();
  readonly #rounds = new Map<Upstream, { running: Round; next: Round }>();
  readonly #emptied = new CountWaiters();
  #bytes = 0;
  #room: Latch | undefined;

  /** @param deliver Its promise must not reject. */
  constructor(deliver: (synapse: S, impulse: Impulse) => Wait) {
    this.#deliver = deliver;
  }

  has(synapse: S): boolean {
    return this.#backlogs.size > 0 && this.#backlogs.has(synapse);
  }

  /**
   * Call when the delivery of a message has to wait.
   * @returns A promise if the whole connection has to wait.
   */
  blocked(synapse: S, impulse: Impulse, wait: Promise<void>): Wait {
    const obstacle = obstacleOf(impulse);
    if (obstacle === undefined) return wait;
    if (obstacle.isHandler) return void this.#open(synapse, wait);
    const { opened, open } = makeLatch();
    void wait.then(open);
    obstacle.becameHandler = () => {
      obstacle.becameHandler = undefined;
      if (!this.has(synapse)) void this.#open(synapse, wait);
      open();
    };
    linkWaits.add(opened);
    return opened;
  }

  /** Requires `has`. @returns A promise if the whole connection has to wait. */
  add(synapse: S, impulse: Impulse, from: Upstream): Wait {
    // "as": the caller has checked that.
    const backlog = this.#backlogs.get(synapse) as Backlog;
    backlog.messages.push({ impulse, round: this.#joinRound(from) });
    this.#count(synapse, backlog, impulse, 1);
    const isLong = backlog.bytes >= holdBytes || this.#bytes >= crowdedBytes;
    if (isLong && !backlog.held.has(from)) {
      backlog.held.add(from);
      from.holdTopic(synapse.topic, true);
    }
    if (this.#bytes < bytesMax) return undefined;
    this.#room ??= makeLatch();
    return this.#room.opened;
  }

  async #open(synapse: S, first: Promise<void>): Promise<void> {
    const backlog: Backlog = { messages: new Deque(), held: new Set(), bytes: 0, reportedMs: 0 };
    this.#backlogs.set(synapse, backlog);
    await first;
    for (let next = backlog.messages.shift(); next; next = backlog.messages.shift()) {
      this.#count(synapse, backlog, next.impulse, -1);
      if (backlog.held.size > 0) this.#report(synapse, backlog);
      const wait = this.#deliver(synapse, next.impulse);
      this.#leaveRound(next.round);
      if (wait !== undefined) await wait;
    }
    this.#backlogs.delete(synapse);
    if (this.#backlogs.size === 0) this.#emptied.reached(0);
  }

  #joinRound(from: Upstream): Round {
    const rounds = this.#rounds.get(from);
    const round = rounds?.next ?? { from, count: 0 };
    round.count += 1;
    if (rounds !== undefined) return round;
    this.#rounds.set(from, { running: round, next: { from, count: 0 } });
    from.reportBacklog(true);
    return round;
  }

  #leaveRound(round: Round): void {
    const { from } = round;
    const rounds = this.#rounds.get(from);
    round.count -= 1;
    if (rounds === undefined || rounds.running.count > 0) return;
    const isOpen = rounds.next.count > 0;
    if (isOpen) this.#rounds.set(from, { running: rounds.next, next: { from, count: 0 } });
    else this.#rounds.delete(from);
    from.reportBacklog(isOpen);
  }

  #count(synapse: S, backlog: Backlog, impulse: Impulse, sign: 1 | -1): void {
    const change = sign * (messageBytes + impulse.bytes.length);
    synapse.queueDepth += sign;
    backlog.bytes += change;
    this.#bytes += change;
    if (this.#bytes >= bytesMax) return;
    this.#room?.open();
    this.#room = undefined;
  }

  #report({ topic }: S, backlog: Backlog): void {
    const isHeld = backlog.bytes > (this.#bytes >= crowdedBytes ? 0 : releaseBytes);
    const nowMs = systemClock.nowMs();
    if (isHeld && nowMs < backlog.reportedMs + progressMs) return;
    backlog.reportedMs = nowMs;
    for (const upstream of backlog.held) {
      // A repeated hold lets the sender add a message, which may be longer than the one that has left.
      if (isHeld && this.#bytes >= creditBytesMax) upstream.reportProgress(topic);
      else upstream.holdTopic(topic, isHeld);
    }
    if (!isHeld) backlog.held.clear();
  }

  /** A promise until all backlogs are delivered. */
  delivered(): Wait {
    return this.#backlogs.size === 0 ? undefined : this.#emptied.wait(0);
  }

  /** Drops and counts the messages. */
  close(): void {
    for (const [synapse, backlog] of this.#backlogs) {
      const count = backlog.messages.length;
      for (let next = backlog.messages.shift(); next; next = backlog.messages.shift())
        this.#count(synapse, backlog, next.impulse, -1);
      if (count > 0) synapse.dropped("closed", count);
    }
  }
}
