/** The current traffic of one type at one program, computed from samples of its counters. */
import type {
  ActivityDescription,
  PaceDescription,
  TypeDescription,
} from "../../../plexus/network/description.ts";
import { type SampleSeries, windowMs } from "../samples.ts";

/** Programs report changed counts within this time. */
export const reportMs = 600;
/** Without a second sample, a message that arrived this recently counts as arriving now. */
const freshMs = 1_000;

/** The timing of a program's messages, as of now. */
export interface Timing extends Omit<PaceDescription, "lastMs"> {
  readonly ageMs: number;
  readonly isOverdue: boolean;
}

/** How fast a counter has grown between its samples. */
export interface Rates {
  readonly count: number;
  readonly spanMs: number;
  /** Per second. */
  readonly mean: number;
  /** Per second, in the slower half of the samples; 0 if there are too few. */
  readonly sustained: number;
}

type Count = (value: TypeDescription) => number | undefined;

export class Traffic {
  readonly latest: TypeDescription;
  readonly activity: ActivityDescription;
  /** When the samples begin, by the clock of this program. */
  readonly startMs: number;
  readonly #samples: SampleSeries;
  readonly #nowMs: number;
  readonly #clockMs: number | undefined;

  /** @param clockMs The current time by the observed program's clock, if its description has arrived. */
  constructor(samples: SampleSeries, nowMs: number, clockMs: number | undefined) {
    this.latest = (samples.at(-1) ?? samples[0]).value;
    this.activity = this.latest.activity ?? {};
    this.startMs = Math.max(samples[0].atMs, nowMs - windowMs);
    this.#samples = samples;
    this.#nowMs = nowMs;
    this.#clockMs = clockMs;
  }

  get isResponder(): boolean {
    return this.latest.answerTopic !== undefined;
  }

  get watchedMs(): number {
    return this.#nowMs - this.startMs;
  }

  /** By how much a count has grown between the first and the last sample. */
  growth(count: Count): number {
    return (count(this.latest) ?? 0) - (count(this.#samples[0].value) ?? 0);
  }

  /** @returns Undefined until there are two samples with counters. */
  rates(count: Count): Rates | undefined {
    const samples = this.#samples.filter(({ atMs, value }) => {
      return atMs >= this.startMs && count(value) !== undefined;
    });
    const [first, middle, last] = [samples[0], samples[samples.length >> 1], samples.at(-1)];
    if (!first || !middle || !last || first.atMs === last.atMs) return undefined;
    const growth = (from: typeof first, to: typeof first): number =>
      (count(to.value) ?? 0) - (count(from.value) ?? 0);
    const perSecond = (from: typeof first, to: typeof first): number =>
      from.atMs === to.atMs ? 0 : (1_000 * growth(from, to)) / (to.atMs - from.atMs);
    return {
      count: growth(first, last),
      spanMs: last.atMs - first.atMs,
      mean: perSecond(first, last),
      sustained: Math.min(perSecond(first, middle), perSecond(middle, last)),
    };
  }

  /** How many messages it reported as sent between two times of this program's clock. */
  sentBetween(fromMs: number, toMs: number): number {
    const countAt = (timeMs: number): number => {
      const sample = this.#samples.findLast(({ atMs }) => atMs <= timeMs) ?? this.#samples[0];
      return sample.value.sentCount;
    };
    return Math.max(0, countAt(toMs) - countAt(fromMs));
  }

  /**
   * Returns the growth of these outcome counters, for the requests that the program sent or
   * handled.
   */
  outcomes(side: "asked" | "handled", ...names: readonly string[]): number {
    const growths = names.map((name) => this.growth(({ activity }) => activity?.[side]?.[name]));
    return growths.reduce((sum, each) => sum + each, 0);
  }

  get isSending(): boolean {
    return this.growth(({ sentCount }) => sentCount) > 0;
  }

  /** True if messages reach the program, whether or not it handles them successfully. */
  get isReceiving(): boolean {
    const counts: readonly Count[] = [
      ({ deliveredCount }) => deliveredCount,
      ({ waitingCount }) => waitingCount,
      ({ activity }) => activity?.receivedCount,
    ];
    return counts.some((count) => this.growth(count) > 0) || this.#hasJustReceived;
  }

  /** True if calls start, and end without an error. A responder needs `isReplying` instead. */
  get isSucceeding(): boolean {
    const { deliveredCount, reactantCount } = this.latest;
    if (this.#hasJustReceived) return deliveredCount > 0 && !this.activity.failingCount;
    if (this.growth((each) => each.deliveredCount) <= 0) return false;
    const failedCount = this.growth(({ activity }) => activity?.failedCount);
    return this.growth(({ activity }) => activity?.finishedCount) > failedCount * reactantCount;
  }

  /** Serves a caller of `explain` that has not waited for a second sample. */
  get #hasJustReceived(): boolean {
    return this.watchedMs < reportMs && (this.arrived?.ageMs ?? Infinity) < freshMs;
  }

  get sent(): Timing | undefined {
    return this.#timingOf(this.activity.sent);
  }

  get arrived(): Timing | undefined {
    return this.#timingOf(this.activity.arrived);
  }

  /** For how long a busy reactant or handler has finished no call; 0 if none is busy. */
  get stallMs(): number {
    if (this.#clockMs === undefined) return 0;
    return Math.max(0, this.#clockMs - (this.activity.stall?.sinceMs ?? Infinity));
  }

  #timingOf(pace: PaceDescription | undefined): Timing | undefined {
    if (pace === undefined || this.#clockMs === undefined) return undefined;
    const { lastMs, intervalMs, overdueMs } = pace;
    const ageMs = Math.max(0, this.#clockMs - lastMs);
    return { ageMs, intervalMs, overdueMs, isOverdue: ageMs > (overdueMs ?? Infinity) };
  }
}

/** As in "the last message was sent 12 s ago; the usual interval is 50 ms". */
export function timingText(what: string, { ageMs, intervalMs }: Timing): string {
  const interval = intervalMs === undefined ? "not known" : durationText(intervalMs);
  return `${what} ${ageText(ageMs)}; the usual interval is ${interval}`;
}

/** Programs notice a message up to half a second late, so ages have no fractions. */
export function ageText(ageMs: number): string {
  return ageMs < 1_000 ? "just now" : `${durationText(Math.round(ageMs / 1_000) * 1_000)} ago`;
}

export function durationText(timeMs: number): string {
  if (timeMs < 1_000) return `${Number(timeMs.toPrecision(2))} ms`;
  if (timeMs < 10_000) return `${Number((timeMs / 1_000).toFixed(1))} s`;
  if (timeMs < 120_000) return `${Math.round(timeMs / 1_000)} s`;
  if (timeMs < 7_200_000) return `${Math.round(timeMs / 60_000)} min`;
  return `${Math.round(timeMs / 3_600_000)} h`;
}
