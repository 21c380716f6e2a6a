/** Reports lost messages: those that the plexus has counted, and gaps in the senders' numbers. */
import type { DropReason } from "../../core/incident.ts";
import type { Counts } from "../../core/stats.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import type { Heartbeat, Snapshot } from "../../protocol/kept/control-messages.ts";
import type { EventQueue } from "./event-queue.ts";
import type { LogHooks } from "./log-hooks.ts";
import type { Sequence } from "./sequence.ts";
import type { TopicRecord, TopicTable } from "./topic-table.ts";

/** The other reasons concern messages that the monitor has got, or that were not meant for it. */
const lossReasons: readonly DropReason[] = [
  "lost",
  "malformed",
  "queue-full",
  "timed-out",
  "topic-limit",
];

/** A gap is counted within this many checks. */
const undecidedChecks = 4;

export class Losses {
  readonly #plexus: Plexus;
  readonly #topics: TopicTable;
  readonly #queue: EventQueue;
  readonly #withGaps = new Map<Sequence, TopicRecord>();
  /** The counters at the last check, by reason, and by reason and topic. */
  #counted = new Map<string, number>();
  /** As `TopicRecord.reportedCount`, for losses of unknown topics. */
  #reportedCount = 0;
  readonly #log: LogHooks | undefined;
  /** Losses of unknown topics, until it is known whether the log fills their gaps. Oldest first. */
  readonly #undecided: { readonly reason: string; count: number; checksLeft: number }[] = [];

  constructor(plexus: Plexus, topics: TopicTable, queue: EventQueue, log: LogHooks | undefined) {
    this.#log = log;
    this.#plexus = plexus;
    this.#topics = topics;
    this.#queue = queue;
    this.#readCounters(() => {});
  }

  gapOpened(record: TopicRecord, sequence: Sequence): void {
    this.#withGaps.set(sequence, record);
  }

  /** Learns which of a sender's numbers belong to no message. */
  controlReceived(message: Heartbeat | Snapshot): void {
    const { topic, from, latest } = message;
    const sequence = this.#topics.sequenceOfSender(topic, from);
    sequence.isKept = true;
    // The sender knows of the subscription now, so it reports all later changes.
    sequence.changesKnownAfter ??= latest;
    if (message.kind === "beat") {
      if ((message.withdrawn ?? message.marked) === undefined) return;
      sequence.skip(latest, latest);
      this.#log?.skipped(topic, from, latest);
    } else if (message.after >= sequence.changesKnownAfter && message.isPushed) {
      sequence.skip(message.after + 1, message.upTo);
    }
  }

  /**
   * @param beforeMs Gaps that opened later may still be filled.
   * @param isLast No message will fill them, so they count too, unless a withdrawal may explain them.
   */
  check(beforeMs: number, isLast = false): void {
    this.#readCounters((topic, reason, count) => {
      const mayBeFilled = this.#log?.fillsLosses(topic) === true;
      if (topic === undefined) this.#reportedCount += count;
      else if (mayBeFilled) return this.#log?.dropped(topic, reason, count);
      else if (!this.#topics.isMonitored(topic)) return;
      else this.#topics.obtain(topic).reportedCount += count;
      if (mayBeFilled) this.#undecided.push({ reason, count, checksLeft: undecidedChecks });
      else this.#report(topic, reason, count);
    });
    for (const [sequence, record] of this.#withGaps) {
      const missingCount = sequence.takeMissing(isLast && !sequence.isKept ? Infinity : beforeMs);
      if (!sequence.hasOpenGaps) this.#withGaps.delete(sequence);
      if (record.hasCalls) continue;
      // A transport that counts a loss leaves a gap too.
      const ofTopic = Math.min(missingCount, record.reportedCount);
      const ofAny = Math.min(missingCount - ofTopic, this.#reportedCount);
      record.reportedCount -= ofTopic;
      this.#reportedCount -= ofAny;
      const count = missingCount - ofTopic - ofAny;
      if (this.#log?.fillsGaps(record.topic, sequence.sender)) this.#leaveToLog(ofAny);
      else if (count > 0) this.#report(record.topic, "gap", count);
    }
    for (const loss of this.#undecided.splice(0)) {
      if (--loss.checksLeft > 0 && !isLast) this.#undecided.push(loss);
      else if (loss.count > 0) this.#report(undefined, loss.reason, loss.count);
    }
  }

  #leaveToLog(count: number): void {
    let restCount = count;
    for (const loss of this.#undecided) {
      const share = Math.min(loss.count, restCount);
      loss.count -= share;
      restCount -= share;
    }
  }

  #report(topic: string | undefined, reason: string, count: number): void {
    this.#queue.push({ kind: "loss", timeMs: this.#queue.nowMs(), topic, count, reason });
  }

  #readCounters(grown: (topic: string | undefined, reason: string, count: number) => void): void {
    const stats = this.#plexus.stats();
    const before = this.#counted;
    this.#counted = new Map();
    const growthOf = (key: string, { dropped }: Counts, reason: DropReason): number => {
      const count = dropped[reason];
      if (count === undefined) return 0;
      this.#counted.set(key, count);
      // The counters of an evicted topic start again.
      return Math.max(0, count - (before.get(key) ?? 0));
    };
    for (const reason of lossReasons) {
      if (stats.dropped[reason] === undefined) continue;
      let restCount = growthOf(reason, stats, reason);
      for (const [topic, counts] of Object.entries(stats.topics)) {
        const count = growthOf(`${reason} ${topic}`, counts, reason);
        restCount -= count;
        if (count > 0) grown(topic, reason, count);
      }
      // Malformed data without a topic is foreign traffic, such as datagrams with another key.
      // If it was a sender's message, it leaves a gap.
      if (restCount > 0 && reason !== "malformed") grown(undefined, reason, restCount);
    }
  }
}
