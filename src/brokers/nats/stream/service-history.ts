/**
 * What the other consumers of a service mean for one subscription: where it starts, and which jobs the
 * service has already done.
 *
 * A predecessor is a consumer that overlaps the subscription, and that this worker does not use. The
 * subscription is taken to replace it. That is a guess, because a worker may subscribe later, so
 * `warnings` names what the guess can skip or repeat.
 */
import type { ConsumerInfo, JetStreamManager } from "@nats-io/jetstream";
import { matches, type TopicPattern } from "../../../core/topic.ts";
import { covers, overlaps } from "../../shared/minimal-subscriptions.ts";
import { classifyError, isServerError } from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { ConsumerPosition } from "./consumer-position.ts";
import type { CompleteStreamOptions, StartPolicy } from "./options.ts";
import { holderName } from "./provisioner.ts";
import { recordedIn, targetOf } from "./service-record.ts";
import type { StoredMessage } from "./stored-message.ts";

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

/** The two parts of an incident. */
interface Risk {
  readonly what: string;
  readonly why: string;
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
  /** The other consumers of the service. */
  readonly siblings: readonly Sibling[];
  readonly #parts: HistoryParts;
  /** When the service first started; undefined if it has no other consumer. */
  readonly #beginning: string | undefined;
  readonly #overlapping: readonly Sibling[];
  /** The predecessors that have all topics of the subscription, the most advanced first. */
  readonly #wider: readonly Sibling[];
  /** The other predecessors. */
  readonly #narrower: readonly Sibling[];
  /** The overlapping subscriptions that the service has had, and whose consumers are removed. */
  readonly #removed: readonly TopicPattern[];
  /** The consumers of other services. Their positions only cause warnings. */
  readonly #foreign: readonly ConsumerInfo[];
  /** True if the subscription starts with all stored jobs, as the first of its type. */
  readonly #isFirst: boolean;

  /** Rejects if the user may not list consumers. */
  static async read(parts: HistoryParts): Promise<ServiceHistory> {
    const own: Sibling[] = [];
    const others: ConsumerInfo[] = [];
    for await (const info of parts.manager.consumers.list(parts.options.name)) {
      const sibling = siblingOf(info, parts);
      if (sibling !== undefined) own.push(sibling);
      else others.push(info);
    }
    return new ServiceHistory(parts, own, others);
  }

  private constructor(
    parts: HistoryParts,
    own: readonly Sibling[],
    others: readonly ConsumerInfo[],
  ) {
    this.#parts = parts;
    this.#foreign = others.filter((info) => isWorkerOf(info, parts));
    const recorded = new Set(own.flatMap(({ info }) => recordedIn(info)));
    for (const { target } of own) recorded.delete(target);
    this.#removed = [...recorded].filter((each) => overlaps(each, parts.target));
    const siblings = own.filter(({ target }) => target !== parts.target);
    this.siblings = siblings;
    this.#beginning = earliestOf(siblings.map(({ info }) => beginningOf(info)));
    this.#overlapping = siblings.filter(({ target }) => overlaps(target, parts.target));
    const predecessors = this.#overlapping.filter(({ isUsedHere }) => !isUsedHere);
    this.#wider = predecessors
      .filter(({ target }) => covers(target, parts.target))
      .sort((first, second) => second.doneSequence - first.doneSequence);
    this.#narrower = predecessors.filter((each) => !this.#wider.includes(each));
    const hadOtherService = others.some((info) => hasSubscribed(info, parts));
    // A logger or a bridge would pass on old messages as new ones.
    const isWorker = !parts.isSubscribed(">");
    this.#isFirst =
      isWorker && !parts.options.isStartGiven && !hadOtherService && this.#removed.length === 0;
  }

  /** True if the service has had this subscription before, as after a rollback. */
  get #isReturning(): boolean {
    return this.#removed.includes(this.#parts.target);
  }

  /** Where a new consumer of the subscription starts. */
  async start(): Promise<StartPolicy> {
    if (this.#wider[0] !== undefined) return this.#wider[0].next;
    if (this.#isFirst) return fromAll;
    const { start, isStartGiven } = this.#parts.options;
    if (this.#beginning === undefined) return start;
    const isReturning = !isStartGiven && this.#isReturning;
    const unfinished = isReturning ? [] : this.#overlapping.filter(({ info }) => hasJobs(info));
    if (!isStartGiven && !isReturning && !this.#parts.isLate) {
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

  /** What the new consumer `own` may skip or repeat, apart from the `warnings` about predecessors. */
  async riskOfStart(own: ConsumerInfo): Promise<Risk | undefined> {
    if (this.#beginning === undefined || this.#wider.length > 0) return undefined;
    const { start, isStartGiven } = this.#parts.options;
    // With a time or a sequence number, the operator has allowed for what other services have run.
    const isChosen = isStartGiven && start.deliver_policy !== "all";
    if (isChosen && this.#removed.length === 0) return undefined;
    const maySkip = !isStartGiven && !this.#isFirst;
    const risk = (maySkip ? this.#riskOfSkips(own) : undefined) ?? this.#riskOfRepeats(own);
    if (risk === undefined) return undefined;
    // A removed consumer may have begun before all the remaining ones.
    const sinceMs = this.#removed.length > 0 ? 0 : Date.parse(this.#beginning);
    return (await this.#hasJobsSince(sinceMs)) ? risk : undefined;
  }

  #riskOfSkips(own: ConsumerInfo): Risk | undefined {
    const { target, isLate } = this.#parts;
    const what = "may skip jobs that are already stored";
    if (this.#isReturning) {
      const why =
        "its earlier consumer was removed, so it starts with new jobs; to run stored ones, " +
        restartAdvice(own);
      return { what, why };
    }
    if (!isLate || this.#overlapping.some((each) => covers(each.target, target))) return undefined;
    return { what, why: "the worker has subscribed long after its start; set from to new or all" };
  }

  #riskOfRepeats(own: ConsumerInfo): Risk | undefined {
    if (!hasJobs(own)) return undefined;
    const what = "may repeat finished jobs";
    const remedy = `to skip them, ${restartAdvice(own)}`;
    const [removed] = this.#removed;
    if (removed !== undefined) {
      const why = `it gets stored jobs that the removed consumer of ${removed} may have run; ${remedy}`;
      return { what, why };
    }
    const other = this.#foreign.find((info) => hasRunJobsOf(info, own));
    if (other === undefined) return undefined;
    const why =
      `it gets stored jobs that the consumer ${other.name} of another service has run, which is ` +
      `right unless you have moved that handler here; ${remedy}`;
    return { what, why };
  }

  /** True also if that cannot be found out. */
  async #hasJobsSince(timeMs: number): Promise<boolean> {
    const { manager, options, subjects, target } = this.#parts;
    try {
      const query = { last_by_subj: subjects.of(target) };
      const last = await manager.streams.getMessage(options.name, query);
      return last !== null && last.time.getTime() >= timeMs;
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

  /** What may be skipped or repeated, one text for each overlapping consumer. */
  warnings(own: ConsumerInfo, isNew: boolean): string[] {
    return this.#overlapping.flatMap(({ info, target, isUsedHere: wasUsedHere }) => {
      // The start of a new consumer is already decided.
      const isUsedHere = isNew ? wasUsedHere : this.#parts.isSubscribed(target);
      if (isUsedHere && !isNew) return [];
      const remedy = `when no worker uses it, run: nats consumer rm ${info.stream_name} ${info.name}`;
      if (isNew && !isUsedHere) {
        return (
          `it continues after the jobs that the subscription to ${target} has finished, and later ` +
          `jobs can run in both; ${remedy}`
        );
      }
      if (!hasRunJobsOf(info, own)) return [];
      const warning = `it may get jobs that the subscription to ${target} has already run`;
      return isUsedHere ? warning : `${warning}; ${remedy}`;
    });
  }
}

export function hasJobs(info: ConsumerInfo): boolean {
  return info.num_pending + info.num_ack_pending > 0;
}

/** Whether `other` has acked jobs, and has passed some that `own` is still to get. */
function hasRunJobsOf(other: ConsumerInfo, own: ConsumerInfo): boolean {
  const hasAcked = other.delivered.consumer_seq > other.num_ack_pending;
  return hasAcked && own.num_pending > 0 && other.delivered.stream_seq > own.delivered.stream_seq;
}

/** Whether a durable consumer has jobs of the subscription. One for all subjects is a logger or a bridge. */
function isWorkerOf({ config }: ConsumerInfo, { subjects, target }: HistoryParts): boolean {
  const { filter_subject: filter = ">", inactive_threshold: inactiveNs } = config;
  return !inactiveNs && !covers(filter, subjects.of(">")) && overlaps(filter, subjects.of(target));
}

/**
 * Whether the service of a consumer has or had the subscription, or a part of it. A wider pattern
 * does not count, because that is how loggers and bridges subscribe.
 */
function hasSubscribed(info: ConsumerInfo, { subjects, target }: HistoryParts): boolean {
  const { filter_subject: filter = ">", inactive_threshold: inactiveNs } = info.config;
  if (inactiveNs || info.name.startsWith(`${holderName}_`) || !overlaps(filter, subjects.of(">")))
    return false;
  const subject = subjects.of(target);
  return [filter, ...recordedIn(info).map((each) => subjects.of(each))].some(
    (each) => each === subject || (overlaps(each, subject) && !covers(each, subject)),
  );
}

function restartAdvice({ stream_name: stream, name }: ConsumerInfo): string {
  return `stop the workers, remove the consumer ${name} of the stream ${stream}, and for one start set from to the sequence number or ISO time of the first job to run`;
}

/** Undefined for a consumer of another service or prefix. */
function siblingOf(info: ConsumerInfo, parts: HistoryParts): Sibling | undefined {
  const { subjects, isSubscribed } = parts;
  const target = targetOf(info, parts);
  if (target === undefined) return undefined;
  const subject = subjects.of(target);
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
