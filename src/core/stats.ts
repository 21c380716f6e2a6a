/** The message and request counters that `stats()` returns. */
import type { NoAnswerReason } from "../util/errors.ts";
import type { DropReason } from "./incident.ts";

/** Counts since the ganglion was created. */
export interface Counts {
  /** Messages accepted for sending to other processes, and the bytes of their payloads. */
  readonly sent: number;
  readonly bytesSent: number;
  /** Messages that arrived from other processes, and the bytes of their payloads. */
  readonly received: number;
  readonly bytesReceived: number;
  /** Handler (reactant) calls, and how many of them threw or rejected. */
  readonly delivered: number;
  readonly failed: number;
  readonly encodeErrors: number;
  readonly decodeErrors: number;
  /**
   * Messages that were delivered although their id was too old for duplicate detection. They may be
   * duplicates.
   */
  readonly late: number;
  /** Dropped messages by reason. Reasons that did not occur are absent. */
  readonly dropped: Readonly<Partial<Record<DropReason, number>>>;
  /** Messages currently queued, including those of waiting senders. */
  readonly queueDepth: number;
}

export interface Stats extends Counts {
  /** Counts per topic. Events without a topic appear only in the totals. */
  readonly topics: Readonly<Record<string, Counts>>;
  /** Counts of `ask` and `answer`, by request topic. Absent if a plexus uses neither. */
  readonly requests?: Readonly<Record<string, RequestStats>>;
  /** One for each subscription of a NATS service. Absent without any, and while disconnected. */
  readonly backlogs?: readonly BacklogStats[];
}

/** The unfinished jobs of one subscription, over all workers of its service. Updated every 10 s. */
export interface BacklogStats {
  readonly stream: string;
  readonly service: string;
  /** The subscription's topic or pattern, with the prefix. */
  readonly subject: string;
  /** Jobs that no worker has received yet. */
  readonly waiting: number;
  /** Jobs that are running, or wait for a retry. */
  readonly unacked: number;
}

/** Counts of one request type. */
export interface RequestStats {
  /** Completed calls of `ask` and `askAll`, by outcome. `error` means an `AnswerError`. */
  readonly asked: Readonly<
    Record<"ok" | "error" | NoAnswerReason | "cancelled" | "unsendable", number>
  >;
  /** Calls of `ask` and `askAll` still in flight. */
  readonly open: number;
  /** The time from the start of a call to its completion. */
  readonly latency: Histogram;
  /** Completed incoming requests, by outcome. */
  readonly handled: Readonly<
    Record<"ok" | "error" | "busy" | "cancelled" | "expired" | "handed-back", number>
  >;
  /** Handlers that are running, and requests that are queued for a free slot. */
  readonly running: number;
  readonly waiting: number;
  /** How long handlers ran. */
  readonly handlerTime: Histogram;
}

/** A distribution of durations. */
export interface Histogram {
  readonly count: number;
  readonly sumMs: number;
  /** Cumulative: for each upper bound in ms, the number of durations up to that bound. */
  readonly buckets: Readonly<Record<string, number>>;
}

type DroppedCounts = Partial<Record<DropReason, number>>;

/** Counters that few messages touch. */
class RareCounters {
  failed = 0;
  encodeErrors = 0;
  decodeErrors = 0;
  late = 0;
  readonly dropped: DroppedCounts = {};
}

/** The counters behind `Counts`: plain fields, so that counting costs an increment. */
export class Counters {
  received = 0;
  bytesReceived = 0;
  delivered = 0;
  sent = 0;
  bytesSent = 0;
  /** Messages currently queued, including those of waiting senders. */
  queueDepth = 0;
  #rare: RareCounters | undefined;

  /**
   * Created on first use. Most topics never need it, and keeping it apart packs the hot counters
   * closer together. With thousands of topics in use, that saves a cache miss per message.
   */
  get rare(): RareCounters {
    this.#rare ??= new RareCounters();
    return this.#rare;
  }

  /** Reads `rare` without creating it. */
  get rareIfAny(): RareCounters | undefined {
    return this.#rare;
  }

  countDropped(reason: DropReason, count: number): void {
    const { dropped } = this.rare;
    dropped[reason] = (dropped[reason] ?? 0) + count;
  }

  /** Adds `counts` to these counters. */
  addCounts(counts: Counts): void {
    this.received += counts.received;
    this.bytesReceived += counts.bytesReceived;
    this.delivered += counts.delivered;
    this.sent += counts.sent;
    this.bytesSent += counts.bytesSent;
    this.queueDepth += counts.queueDepth;
    this.rare.failed += counts.failed;
    this.rare.encodeErrors += counts.encodeErrors;
    this.rare.decodeErrors += counts.decodeErrors;
    this.rare.late += counts.late;
    const { dropped } = counts;
    // "as": these are its keys.
    for (const reason in dropped) {
      this.countDropped(reason as DropReason, dropped[reason as DropReason] ?? 0);
    }
  }

  snapshot(): Counts {
    const { failed, encodeErrors, decodeErrors, late, dropped } = this.#rare ?? noneRare;
    return {
      sent: this.sent,
      bytesSent: this.bytesSent,
      received: this.received,
      bytesReceived: this.bytesReceived,
      delivered: this.delivered,
      failed,
      encodeErrors,
      decodeErrors,
      late,
      dropped: { ...dropped },
      queueDepth: this.queueDepth,
    };
  }
}

const noneRare = new RareCounters();
const none = new Counters();

/** Adds up the per-topic counts and the counts without a topic. */
export function totalOf(topics: Readonly<Record<string, Counts>>, others: Counts): Stats {
  return { ...addUp([others, ...Object.values(topics)]), topics };
}

/** The counts of one topic. */
export function countsOf(topic: string, { topics }: Stats): Counts {
  return (Object.hasOwn(topics, topic) ? topics[topic] : undefined) ?? none.snapshot();
}

/** Merges the stats of several ganglia. */
export function sumOf(all: readonly Stats[]): Stats {
  const topics = new Map<string, Counts>();
  for (const each of all) {
    for (const [topic, counts] of Object.entries(each.topics)) {
      const known = topics.get(topic);
      topics.set(topic, known === undefined ? counts : addUp([known, counts]));
    }
  }
  const sum = { ...addUp(all), topics: Object.fromEntries(topics) };
  const backlogs = all.flatMap((each) => each.backlogs ?? []);
  if (backlogs.length > 0) Object.assign(sum, { backlogs });
  const requests = all.flatMap((each) => (each.requests ? [each.requests] : []));
  return requests.length === 0
    ? sum
    : { ...sum, requests: requests.reduce((one, other) => addNumbers(one, other)) };
}

/** Adds two trees of numbers, member by member. */
export function addNumbers<Tree>(one: Tree, other: Tree): Tree {
  // "as": both have the same shape, but either may lack a member.
  if (typeof one === "number") return (one + (other as number)) as Tree;
  const sum = new Map<string, unknown>(Object.entries(one as object));
  for (const [name, value] of Object.entries(other as object) as [string, unknown][]) {
    sum.set(name, sum.has(name) ? addNumbers(sum.get(name), value) : value);
  }
  return Object.fromEntries(sum) as Tree;
}

/** Returns the sum of `all`, which may be empty. */
export function addUp(all: readonly Counts[]): Counts {
  const total = new Counters();
  for (const counts of all) total.addCounts(counts);
  return total.snapshot();
}

/** Counts the items by key, to report many dropped messages in one incident. */
export function countBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, number> {
  const counts = new Map<K, number>();
  for (const item of items) {
    const key = keyOf(item);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
}
