/** Computes the rate and busy time of one type, and decides when its description is sent again. */
import type { Neuron } from "../../neuron.ts";
import type { TypeActivity } from "./activity.ts";
import { describeActivity } from "./activity-description.ts";
import type { TypeDescription } from "./description.ts";

/** The counters of a type at one moment. */
export interface Sight {
  readonly topic: string;
  readonly sentCount: number;
  readonly reactantCount: number;
  readonly deliveredCount: number;
  readonly busyCount: number;
  readonly waitingCount: number;
  readonly isForwarded: boolean;
  readonly receiverCount: number | undefined;
  /** 0 if no call of `ready` waits. */
  readonly awaitedCount: number;
  readonly answerTopic: string | undefined;
  readonly codec: Neuron["codec"] | undefined;
  /** Present if `topic` is a pattern. */
  readonly patternUse?: string | undefined;
  readonly activity?: TypeActivity | undefined;
  /** The version of `activity`, which is mutated in place. */
  readonly activityVersion?: number | undefined;
  readonly arrivalsPerSecond?: number | undefined;
}

/** Counts, which change with each message, are sent at most this often. */
const countIntervalMs = 500;
/** Rates cover the last one to two such periods. */
const rateWindowMs = 5_000;
/** The fewest messages that give a rate before a whole window has passed. */
const ratedCountMin = 3;
/** The shortest time that gives a rate. */
const ratedMsMin = 400;

const counted = [
  "sentCount",
  "reactantCount",
  "deliveredCount",
  "busyCount",
  "waitingCount",
  "isForwarded",
  "receiverCount",
  "awaitedCount",
  "answerTopic",
  "patternUse",
  "activityVersion",
  "arrivalsPerSecond",
] as const;

export class TypePortrait {
  /** The codec whose schema was sent. */
  codec: Neuron["codec"] | undefined;
  #told: Sight | undefined;
  #toldMs = Number.NEGATIVE_INFINITY;
  #toldPerSecond: number | undefined;
  #sentCount: number;
  #lastSentMs: number | undefined;
  #deliveredCount = 0;
  /** The time since which no reactant has taken another message. */
  #busySinceMs: number | undefined;
  #windowStart: Mark;
  #windowBefore: Mark;

  /** @param sentCount How many messages were sent before the observation started. */
  constructor(sentCount: number, nowMs: number) {
    this.#sentCount = sentCount;
    this.#windowStart = { sentCount, atMs: nowMs };
    this.#windowBefore = this.#windowStart;
  }

  /**
   * @param isAsked True if an observer is about to get its first sample, which has to be current.
   * @returns Undefined if there is nothing to send.
   */
  look(
    sight: Sight,
    nowMs: number,
    isAsked: boolean,
  ): Omit<TypeDescription, "withheldFrom"> | undefined {
    const { topic, sentCount, reactantCount, deliveredCount, waitingCount } = sight;
    const { isForwarded, receiverCount, awaitedCount, answerTopic } = sight;
    this.#watchBusy(sight, nowMs);
    if (sentCount !== this.#sentCount) this.#lastSentMs = Date.now();
    this.#sentCount = sentCount;
    const told = this.#told;
    const isSame =
      told !== undefined &&
      told.reactantCount === reactantCount &&
      told.awaitedCount === awaitedCount &&
      told.sentCount > 0 === sentCount > 0;
    const perSecond = this.#perSecond(sentCount, nowMs);
    const isRateNew = this.#toldPerSecond === undefined && perSecond !== undefined;
    if (isSame && !isRateNew && !isAsked && nowMs < this.#toldMs + countIntervalMs)
      return undefined;
    const hasSameCounts = told !== undefined && counted.every((name) => told[name] === sight[name]);
    // `busyMs` keeps growing while messages wait for a busy reactant.
    const isStuck = waitingCount > 0 && this.#busySinceMs !== undefined;
    if (hasSameCounts && !isStuck && this.#toldPerSecond === perSecond) return undefined;
    this.#told = sight;
    this.#toldMs = nowMs;
    this.#toldPerSecond = perSecond;
    const lastSentMs = this.#lastSentMs;
    return {
      kind: "type",
      topic,
      sentCount,
      perSecond,
      lastSentMs,
      reactantCount,
      deliveredCount,
      busyMs: this.#busySinceMs === undefined ? undefined : nowMs - this.#busySinceMs,
      waitingCount,
      ...(isForwarded && { isForwarded }),
      receiverCount,
      answerTopic,
      ...(awaitedCount > 0 && { awaitedCount }),
      patternUse: sight.patternUse,
      arrivalsPerSecond: sight.arrivalsPerSecond,
      activity: sight.activity && describeActivity(sight.activity),
    };
  }

  #watchBusy({ busyCount, deliveredCount }: Sight, nowMs: number): void {
    const isNew = deliveredCount !== this.#deliveredCount;
    this.#deliveredCount = deliveredCount;
    if (busyCount === 0) this.#busySinceMs = undefined;
    else if (isNew || this.#busySinceMs === undefined) this.#busySinceMs = nowMs;
  }

  #perSecond(sentCount: number, nowMs: number): number | undefined {
    if (nowMs >= this.#windowStart.atMs + rateWindowMs) {
      this.#windowBefore = this.#windowStart;
      this.#windowStart = { sentCount, atMs: nowMs };
    }
    const { sentCount: countBefore, atMs } = this.#windowBefore;
    const elapsedMs = nowMs - atMs;
    const count = sentCount - countBefore;
    const isKnown = elapsedMs >= rateWindowMs || count >= ratedCountMin;
    if (elapsedMs < ratedMsMin || !isKnown) return undefined;
    return Number(((count * 1_000) / elapsedMs).toPrecision(count < 10 ? 1 : 2));
  }
}

interface Mark {
  readonly sentCount: number;
  readonly atMs: number;
}
