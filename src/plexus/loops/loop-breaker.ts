/**
 * Stops a forwarding loop (a message storm) between two segments whose peers assign no message ids.
 *
 * If a second bridge joins the same segments, a message forwarded from X to Y comes back from Y, is
 * forwarded to X, comes back from X, and so on forever. Without ids, an echo looks like a sensor
 * that reports 20.0 twice, so no single message is suppressed. Instead, when payloads circulate too
 * often, forwarding of their topic between the two segments pauses, with exponential backoff.
 *
 * Everything from one segment is forwarded to the other, so a looping payload arrives from both. If
 * the second bridge forwards only one way, all copies except perhaps the first arrive from one
 * segment; `OneWayLoopBreaker` handles that case.
 */

import { fnv1a } from "../../protocol/hash.ts";
import type { ArrivalSample, PayloadHistory } from "./arrival-sample.ts";
import { OneWayLoopBreaker } from "./one-way-loop-breaker.ts";
import { RateCounter } from "./rate-counter.ts";

/**
 * How often per second a payload may arrive from both of two segments before it counts as a loop.
 */
export const roundsMax = 32;
/**
 * How often per second payloads of a topic may arrive from a different segment than last time. This
 * detects storms of many messages, which slow each other down so that none makes many rounds. Twice
 * this limit was too high: with pyplexo on a busy machine, a storm of a hundred messages stayed
 * below it for seconds.
 */
export const alternationsMax = 256;
/** How many copies of each message two pyplexo bridges in a row make. */
const copiesMax = 4;
const pauseMsMin = 1_000;
const pauseMsMax = 60_000;
const utf8 = new TextEncoder();

/** What an arrival reveals about loops. */
export interface Finding<Segment> {
  /** The segments for which forwarding to and from the arrival's segment pauses from now on. */
  readonly loops: readonly Segment[];
  /**
   * True if that segment alone repeats too many payloads. Forwarding from it pauses from now on.
   */
  readonly isSuspect: boolean;
}

const nothing: Finding<never> = { loops: [], isSuspect: false };
const suspicion: Finding<never> = { loops: [], isSuspect: true };

/** The state of two segments from which equal payloads have arrived. */
interface SegmentPair {
  readonly alternations: RateCounter;
  pausedUntilMs: number;
  pauseMs: number;
}

/** The loop breaker of one topic. Segments are compared by identity. */
export class LoopBreaker<Segment extends object> {
  readonly #topicDigest: number;
  readonly #arrivals: ArrivalSample<Segment>;
  // Each pair is stored under both segments.
  readonly #pairs = new WeakMap<Segment, WeakMap<Segment, SegmentPair>>();
  readonly #oneWayBreaker = new OneWayLoopBreaker<Segment>();

  /** @param arrivals The sample shared by all topics of the plexus. */
  constructor(topic: string, arrivals: ArrivalSample<Segment>) {
    this.#topicDigest = fnv1a(utf8.encode(topic));
    this.#arrivals = arrivals;
  }

  /**
   * Records a received payload that is about to be forwarded.
   * @param segments All segments that carry the topic.
   */
  arrived(
    payload: Uint8Array,
    from: Segment,
    segments: readonly Segment[],
    nowMs: number,
  ): Finding<Segment> {
    const key = fnv1a(payload, this.#topicDigest);
    const history = this.#arrivals.add(key, from, nowMs);
    // One arrival from each of two segments is not a loop yet.
    if (history === undefined || history.times <= 2) return nothing;
    const loops = segments.filter(
      (other) => other !== from && this.#isLoop(history, other, from, nowMs),
    );
    if (loops.length > 0) return { loops, isSuspect: false };
    // A payload that came from both segments and arrives during their pause is left over from the
    // storm.
    for (const other of history.bySegment.keys()) {
      if (this.#isPausedBetween(from, other, nowMs)) return nothing;
    }
    return this.#oneWayBreaker.isSuspect(history, from, nowMs) ? suspicion : nothing;
  }

  /** Whether messages from one segment may be forwarded to the other now. */
  mayForward(from: Segment, to: Segment, nowMs: number): boolean {
    return !this.#oneWayBreaker.isPaused(from, nowMs) && !this.#isPausedBetween(from, to, nowMs);
  }

  /** Returns true if this arrival starts a pause. */
  #isLoop(
    { before, bySegment }: PayloadHistory<Segment>,
    other: Segment,
    from: Segment,
    nowMs: number,
  ): boolean {
    const [there, here] = [bySegment.get(other), bySegment.get(from)];
    if (there === undefined || here === undefined) return false;
    const pair = this.#pairOf(other, from);
    const rounds = Math.min(there.at(nowMs), here.at(nowMs));
    // Copies queued at a slow bridge arrive in bursts: many from one segment, then many from the
    // other.
    if (before === other || rounds > copiesMax) pair.alternations.add(nowMs);
    if (rounds <= roundsMax && pair.alternations.at(nowMs) <= alternationsMax) return false;
    if (isPaused(pair, nowMs)) return false;
    pause(pair, nowMs);
    return true;
  }

  #isPausedBetween(one: Segment, other: Segment, nowMs: number): boolean {
    const pair = this.#pairs.get(one)?.get(other);
    return pair !== undefined && isPaused(pair, nowMs);
  }

  #pairOf(one: Segment, other: Segment): SegmentPair {
    let pair = this.#pairs.get(one)?.get(other);
    if (pair === undefined) {
      pair = {
        alternations: new RateCounter(),
        pausedUntilMs: Number.NEGATIVE_INFINITY,
        pauseMs: 0,
      };
      this.#remember(one, other, pair);
      this.#remember(other, one, pair);
    }
    return pair;
  }

  #remember(one: Segment, other: Segment, pair: SegmentPair): void {
    const known = this.#pairs.get(one);
    if (known === undefined) this.#pairs.set(one, new WeakMap([[other, pair]]));
    else known.set(other, pair);
  }
}

function isPaused({ pausedUntilMs }: SegmentPair, nowMs: number): boolean {
  return nowMs < pausedUntilMs;
}

function pause(pair: SegmentPair, nowMs: number): void {
  // A storm that returns soon after its pause is the same storm, so back off.
  const isAgain = nowMs < pair.pausedUntilMs + pair.pauseMs;
  pair.pauseMs = isAgain ? Math.min(pair.pauseMs * 2, pauseMsMax) : pauseMsMin;
  pair.pausedUntilMs = nowMs + pair.pauseMs;
}
