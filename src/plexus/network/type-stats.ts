/** Computes the rate and busy time of one type, and decides when its description is sent again. */

import type { Codec } from "../../codec/codec.ts";
import type { Question } from "../../core/question.ts";
import type { TypeActivity } from "./activity-sampler.ts";
import type { SchemaSource } from "./announced-schemas.ts";
import { describeActivity } from "./describe-activity.ts";
import { isSender, type KeptDescription, type TypeDescription } from "./description.ts";

/** The counters of a type at one moment. */
export interface TypeSample {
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
  /** Absent for a type without a synapse. */
  readonly schemas?: SchemaSource | undefined;
  /** Present if the plexus has a handler for requests of this type. */
  readonly question?: Question | undefined;
  /** Present if `topic` is a pattern. */
  readonly patternUse?: string | undefined;
  readonly activity?: TypeActivity | undefined;
  /** The version of `activity`, which is mutated in place. */
  readonly activityVersion?: number | undefined;
  readonly arrivalsPerSecond?: number | undefined;
  readonly kept?: KeptDescription | false | undefined;
  readonly historyMs?: number | undefined;
  /** True if a request handler of the plexus replies with this type. */
  readonly isReply?: boolean | undefined;
}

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
  "question",
  "patternUse",
  "historyMs",
  "activityVersion",
  "arrivalsPerSecond",
] as const;

/** The members whose changes every observer gets. */
const structural = [
  "reactantCount",
  "isForwarded",
  "awaitedCount",
  "answerTopic",
  "question",
  "patternUse",
  "historyMs",
] as const;

const keptOptions = ["hasKeys", "keyField", "isDurable", "staleAfterMs"] as const;
const keptMembers = [...keptOptions, "keyCount"] as const;

export class TypeStats {
  /** The codec and the revision of the synapse when its schemas were sent. */
  codec: Codec<unknown> | undefined;
  schemaRevision: number | undefined;
  /** The question whose failure schema was sent with it. */
  question: Question | undefined;
  #announced: TypeSample | undefined;
  /** True if the last description came from `updateStructure`. */
  #hasOldCounts = false;
  #announcedPerSecond: number | undefined;
  #sentCount: number;
  #lastSentMs: number | undefined;
  #deliveredCount = 0;
  /** The time since which no reactant has taken another message. */
  #busySinceMs: number | undefined;
  #windowStart: WindowStart;
  #windowBefore: WindowStart;

  /** @param sentCount How many messages were sent before the observation started. */
  constructor(sentCount: number, nowMs: number) {
    this.#sentCount = sentCount;
    this.#windowStart = { sentCount, atMs: nowMs };
    this.#windowBefore = this.#windowStart;
  }

  /**
   * @param isDue False if a change of the counts alone must wait for a later update.
   * @returns Undefined if there is nothing to send.
   */
  update(
    sample: TypeSample,
    nowMs: number,
    isDue: boolean,
  ): Omit<TypeDescription, "withheldFrom"> | undefined {
    const { topic, sentCount, reactantCount, deliveredCount, waitingCount } = sample;
    const { isForwarded, receiverCount, awaitedCount, answerTopic } = sample;
    if (this.#hasOldCounts) this.#restart(sentCount, nowMs);
    this.#watchBusy(sample, nowMs);
    if (sentCount !== this.#sentCount) this.#lastSentMs = Date.now();
    this.#sentCount = sentCount;
    const announced = this.#announced;
    const isSame =
      announced !== undefined &&
      hasSameStructure(announced, sample) &&
      announced.sentCount > 0 === sentCount > 0;
    const perSecond = this.#perSecond(sentCount, nowMs);
    const isRateNew = this.#announcedPerSecond === undefined && perSecond !== undefined;
    if (isSame && !isRateNew && !isDue) return undefined;
    const hasSameCounts =
      announced !== undefined &&
      counted.every((name) => announced[name] === sample[name]) &&
      isSameKept(announced.kept, sample.kept, keptMembers);
    // `busyMs` keeps growing while messages wait for a busy reactant.
    const isStuck = waitingCount > 0 && this.#busySinceMs !== undefined;
    if (hasSameCounts && !isStuck && this.#announcedPerSecond === perSecond) return undefined;
    this.#announced = sample;
    this.#announcedPerSecond = perSecond;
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
      patternUse: sample.patternUse,
      arrivalsPerSecond: sample.arrivalsPerSecond,
      activity: sample.activity && describeActivity(sample.activity),
      kept: sample.kept,
      historyMs: sample.historyMs,
    };
  }

  /**
   * Like `update`, while no observer wants counters.
   * @returns Undefined if only counters have changed.
   */
  updateStructure(sample: TypeSample): Omit<TypeDescription, "withheldFrom"> | undefined {
    const announced = this.#hasOldCounts ? this.#announced : undefined;
    if (announced !== undefined && hasSameStructure(announced, sample)) return undefined;
    this.#announced = sample;
    this.#hasOldCounts = true;
    const { topic, sentCount, reactantCount, deliveredCount, waitingCount } = sample;
    const { isForwarded, awaitedCount, answerTopic, patternUse, kept } = sample;
    return {
      kind: "type",
      topic,
      sentCount,
      reactantCount,
      deliveredCount,
      waitingCount,
      ...(isForwarded && { isForwarded }),
      answerTopic,
      ...(awaitedCount > 0 && { awaitedCount }),
      patternUse,
      kept,
      historyMs: sample.historyMs,
      hasOldCounts: true,
    };
  }

  /** Rates and times must not cover the period in which the counters were not read. */
  #restart(sentCount: number, nowMs: number): void {
    this.#hasOldCounts = false;
    this.#announced = undefined;
    this.#sentCount = sentCount;
    this.#lastSentMs = undefined;
    this.#busySinceMs = undefined;
    this.#windowStart = { sentCount, atMs: nowMs };
    this.#windowBefore = this.#windowStart;
  }

  /** Forgets the description that was sent. Returns false if there was none. */
  retract(): boolean {
    const wasAnnounced = this.#announced !== undefined;
    this.#announced = undefined;
    return wasAnnounced;
  }

  #watchBusy({ busyCount, deliveredCount }: TypeSample, nowMs: number): void {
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

function hasSameStructure(one: TypeSample, other: TypeSample): boolean {
  return (
    structural.every((name) => one[name] === other[name]) &&
    isSender(one) === isSender(other) &&
    isSameKept(one.kept, other.kept, keptOptions)
  );
}

function isSameKept(
  one: TypeSample["kept"],
  other: TypeSample["kept"],
  members: readonly (keyof KeptDescription)[],
): boolean {
  if (!one || !other) return one === other;
  return members.every((name) => one[name] === other[name]);
}

interface WindowStart {
  readonly sentCount: number;
  readonly atMs: number;
}
