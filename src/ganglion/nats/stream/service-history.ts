/**
 * What the other consumers of a service mean for one subscription: where it starts, and which jobs the
 * service has already done.
 *
 * A predecessor is a consumer that overlaps the subscription, and that this worker does not use. The
 * subscription is taken to replace it. That is a guess, because a worker may subscribe later, so
 * `warnings` names what the guess can skip or repeat.
 */
import type { ConsumerInfo, JetStreamManager } from "@nats-io/jetstream";
import { isPattern, matches, type TopicPattern } from "../../../core/topic.ts";
import { covers, overlaps } from "../../brokered/minimal-subscriptions.ts";
import { classifyError, isServerError } from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { consumerNameOf } from "./consumer-name.ts";
import { ConsumerPosition } from "./consumer-position.ts";
import type { CompleteStreamOptions, StartPolicy } from "./options.ts";
import type { StoredMessage } from "./stored-message.ts";
import { isConsumerOf } from "./validation.ts";

/** Source: `JSNoMessageFoundErr`. */
const messageNotFound = 10_037;
const fromAll: StartPolicy = { deliver_policy: "all" };

interface Sibling {
  readonly info: ConsumerInfo;
  readonly target: TopicPattern;
  readonly subject: string;
  readonly isUsedHere: boolean;
  /** At or before its first unfinished job. */
  readonly next: StartPolicy;
  /** It has acked all its jobs up to this sequence number. */
  readonly doneSequence: number;
}

interface HistoryParts {
  readonly manager: JetStreamManager;
  readonly options: CompleteStreamOptions;
  readonly service: string;
  readonly subjects: Subjects;
  readonly target: TopicPattern;
  /** True if the worker has subscribed long after its start, so not because of a deploy. */
  readonly isLate: boolean;
  readonly isSubscribed: (target: TopicPattern) => boolean;
}

export class ServiceHistory {
  readonly #parts: HistoryParts;
  /** When the service first started; undefined if it has no other consumer. */
  readonly #beginning: string | undefined;
  readonly #overlapping: readonly Sibling[];
  /** The predecessors that have all topics of the subscription, the most advanced first. */
  readonly #wider: readonly Sibling[];
  /** The other predecessors. */
  readonly #narrower: readonly Sibling[];

  /** Rejects if the user may not list consumers. */
  static async read(parts: HistoryParts): Promise<ServiceHistory> {
    const siblings: Sibling[] = [];
    for await (const info of parts.manager.consumers.list(parts.options.name)) {
      const sibling = siblingOf(info, parts);
      if (sibling !== undefined && sibling.target !== parts.target) siblings.push(sibling);
    }
    return new ServiceHistory(parts, siblings);
  }

  private constructor(parts: HistoryParts, siblings: readonly Sibling[]) {
    this.#parts = parts;
    this.#beginning = earliestOf(siblings.map(({ info }) => beginningOf(info)));
    this.#overlapping = siblings.filter(({ target }) => overlaps(target, parts.target));
    const predecessors = this.#overlapping.filter(({ isUsedHere }) => !isUsedHere);
    this.#wider = predecessors
      .filter(({ target }) => covers(target, parts.target))
      .sort((first, second) => second.doneSequence - first.doneSequence);
    this.#narrower = predecessors.filter((each) => !this.#wider.includes(each));
  }

  /** Where a new consumer of the subscription starts. */
  async start(): Promise<StartPolicy> {
    if (this.#wider[0] !== undefined) return this.#wider[0].next;
    const { start, isStartGiven } = this.#parts.options;
    if (this.#beginning === undefined) return start;
    const unfinished = this.#overlapping.filter(({ info }) => hasJobs(info));
    if (!isStartGiven && !this.#parts.isLate) {
      // A position says nothing about other topics: it runs past their jobs.
      return this.#earliest([fromTime(this.#beginning), ...unfinished.map(({ next }) => next)]);
    }
    const isLast = start.deliver_policy === "last_per_subject";
    const positions = [...this.#narrower, ...(isLast ? [] : unfinished)].map(({ next }) => next);
    if (positions.length === 0) return start;
    if (isLast) return fromAll;
    return this.#earliest(start.deliver_policy === "new" ? positions : [start, ...positions]);
  }

  /** @param starts Each has a time or a sequence number, or is `all`. */
  async #earliest(starts: readonly StartPolicy[]): Promise<StartPolicy> {
    if (starts.some((each) => each.deliver_policy === "all")) return fromAll;
    const seq = Math.min(...starts.flatMap((each) => each.opt_start_seq ?? []));
    const bySequence: StartPolicy = { deliver_policy: "by_start_sequence", opt_start_seq: seq };
    const time = earliestOf(starts.flatMap((each) => each.opt_start_time ?? []));
    if (time === undefined) return bySequence;
    const byTime = fromTime(time);
    if (seq === Number.POSITIVE_INFINITY) return byTime;
    const storedAtMs = await this.#storedAtMs(seq);
    if (storedAtMs === undefined) return fromAll;
    return storedAtMs <= Date.parse(time) ? bySequence : byTime;
  }

  /** Undefined if the message is removed, or the user may not read it. */
  async #storedAtMs(seq: number): Promise<number | undefined> {
    const { manager, options } = this.#parts;
    try {
      const { state } = await manager.streams.info(options.name);
      if (seq > state.last_seq) return Date.parse(state.last_ts);
      return (await manager.streams.getMessage(options.name, { seq }))?.time.getTime();
    } catch (cause) {
      if (classifyError(cause).isTransient && !isServerError(cause, messageNotFound)) throw cause;
      return undefined;
    }
  }

  /** Whether `start` may leave out stored jobs, only because the subscription is late. */
  async skipsAsLate(): Promise<boolean> {
    const { manager, options, subjects, target, isLate } = this.#parts;
    if (!isLate || options.isStartGiven || this.#beginning === undefined) return false;
    if (this.#overlapping.some((each) => covers(each.target, target))) return false;
    try {
      const query = { last_by_subj: subjects.of(target) };
      const last = await manager.streams.getMessage(options.name, query);
      return last !== null && last.time.getTime() >= Date.parse(this.#beginning);
    } catch (cause) {
      return !isServerError(cause, messageNotFound);
    }
  }

  /** Whether a predecessor has acked a job that was stored before the consumer `own` existed. */
  isDone({ seq, subject, storedAtMs }: StoredMessage, own: ConsumerInfo): boolean {
    return this.#narrower.some(
      (each) =>
        seq <= each.doneSequence &&
        matches(each.subject, subject) &&
        Math.max(storedAtMs, Date.parse(each.info.created)) <= Date.parse(own.created),
    );
  }

  /**
   * What may be skipped or repeated, one text for each overlapping consumer.
   * @param hasState True if the subscription feeds a state, as a logger has for each kept topic.
   */
  warnings(own: ConsumerInfo, isNew: boolean, hasState: boolean): string[] {
    return this.#overlapping.flatMap(({ info, target, isUsedHere: wasUsedHere }) => {
      // The start of a new consumer is already decided.
      const isUsedHere = isNew ? wasUsedHere : this.#parts.isSubscribed(target);
      if (isUsedHere && (!isNew || hasState)) return [];
      const remedy = `when no worker uses it, run: nats consumer rm ${info.stream_name} ${info.name}`;
      if (isNew && !isUsedHere) {
        return (
          `it continues after the jobs that the subscription to ${target} has finished, and later ` +
          `jobs can run in both; ${remedy}`
        );
      }
      const hasAcked = info.delivered.consumer_seq > info.num_ack_pending;
      const isAhead = own.num_pending > 0 && info.delivered.stream_seq > own.delivered.stream_seq;
      if (!hasAcked || !isAhead) return [];
      const warning = `it may get jobs that the subscription to ${target} has already run`;
      return isUsedHere ? warning : `${warning}; ${remedy}`;
    });
  }

  /**
   * For a consumer that plexo 0.5 has used. That version runs all handlers with one copy of a job,
   * and acks the copies of other patterns unread.
   */
  upgradeWarnings(own: ConsumerInfo): string[] {
    if (!isPattern(this.#parts.target)) return [];
    return this.#overlapping
      .filter(({ info }) => own.num_waiting > 0 || hasJobs(own) || hasJobs(info))
      .map(
        ({ target }) =>
          `its handlers may miss or repeat jobs of ${target} that are stored before the last ` +
          "worker of plexo 0.5 or earlier stops",
      );
  }
}

export function hasJobs(info: ConsumerInfo): boolean {
  return info.num_pending + info.num_ack_pending > 0;
}

/** Undefined for a consumer of another service or prefix. */
function siblingOf(info: ConsumerInfo, parts: HistoryParts): Sibling | undefined {
  const { service, subjects, isSubscribed } = parts;
  const { filter_subject: filter = ">", description = "" } = info.config;
  // Only the description has a pattern that begins with a wildcard. plexo 0.5 appends "; …" to it.
  const described = description.replace(/^plexo: |; .*$/g, "");
  const target = [subjects.topicOf(filter), described].find((each) =>
    [subjects.of(each), each].some((named) => consumerNameOf(service, named) === info.name),
  );
  if (target === undefined) return undefined;
  const subject = subjects.of(target);
  if (!isConsumerOf(info.config, subject)) return undefined;
  const position = new ConsumerPosition();
  position.update(info);
  const next = position.start ?? fromAll;
  const doneSequence = (next.opt_start_seq ?? 1) - 1;
  return { info, target, subject, isUsedHere: isSubscribed(target), next, doneSequence };
}

/** A consumer that began with its service passes that time on, also after the older ones are removed. */
function beginningOf({ config, created }: ConsumerInfo): string {
  return config.opt_start_time ?? created;
}

function earliestOf(times: string[]): string | undefined {
  return times.sort((first, second) => Date.parse(first) - Date.parse(second))[0];
}

function fromTime(time: string): StartPolicy {
  return { deliver_policy: "by_start_time", opt_start_time: time };
}
