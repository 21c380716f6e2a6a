/**
 * Records when each type was last sent and received, and at what intervals. A timer samples
 * counters that exist anyway, so that no message has to read the clock. The timer runs even without
 * an observer, because users start `plexo why` after the failure.
 */

import type { Receptor } from "../../core/receptor.ts";
import type { RequestStats } from "../../core/stats.ts";
import { alignedDelayMs } from "../../io/aligned-delay.ts";
import { background, type ClockTimer, systemClock } from "../../io/clock.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

const sampleMsMin = 500;
/** With more types, samples are taken less often. */
const typesPerMs = 4;
/** Without the timer, only observers cause samples. After a longer gap, send times are unknown. */
const observedGapMsMax = 2_000;
/** The weight of earlier gaps in the moving average of the interval. */
const decay = 0.8;

/** The timing of messages, from the samples in which their counter had grown. */
export class Pace {
  readonly firstMs: number;
  lastMs: number;
  gapCount = 0;
  gapMsMin: number = Number.POSITIVE_INFINITY;
  gapMsMax = 0;
  /** `recentMs / recentCount` is the typical interval. */
  recentMs = 0;
  recentCount = 0;

  constructor(nowMs: number) {
    this.firstMs = nowMs;
    this.lastMs = nowMs;
  }

  add(count: number, nowMs: number): this {
    const gapMs = nowMs - this.lastMs;
    this.lastMs = nowMs;
    this.gapCount += 1;
    this.gapMsMin = Math.min(this.gapMsMin, gapMs);
    this.gapMsMax = Math.max(this.gapMsMax, gapMs);
    this.recentMs = this.recentMs * decay + gapMs;
    this.recentCount = this.recentCount * decay + count;
    return this;
  }
}

/** The time for which a busy reactant or handler has finished no call. */
export class Stall {
  /** Undefined while the reactant or handler is idle. */
  sinceMs: number | undefined;
  /** The longest stall that has ended. */
  longestMs = 0;
  #finishedCount = 0;

  update(isBusy: boolean, finishedCount: number, nowMs: number): void {
    if (!isBusy || finishedCount !== this.#finishedCount) {
      this.longestMs = Math.max(this.longestMs, nowMs - (this.sinceMs ?? nowMs));
      this.sinceMs = undefined;
    }
    this.#finishedCount = finishedCount;
    if (isBusy) this.sinceMs ??= nowMs;
  }
}

/** One type at the last sample. */
export class TypeActivity {
  /** Changes whenever another member does. */
  version = 0;
  sentCount = 0;
  receivedCount = 0;
  deliveredCount = 0;
  finishedCount = 0;
  failedCount = 0;
  undecodableCount = 0;
  unencodableCount = 0;
  /** Failed calls and undecodable messages since the last success. */
  failingCount = 0;
  sent: Pace | undefined;
  arrived: Pace | undefined;
  /** The oldest stall of its reactants, or the stall of its handler. */
  stall: Stall | undefined;
  requests: RequestStats | undefined;
}

/** The counters that are sampled. */
export interface ActivitySource {
  synapses(): Iterable<PlexusSynapse>;
  requests(): Readonly<Record<string, RequestStats>> | undefined;
  hasHandler(topic: string): boolean;
  /** Called after each periodic sample. */
  sampled(): void;
}

export class ActivitySampler {
  readonly #source: ActivitySource;
  readonly #types = new WeakMap<PlexusSynapse, TypeActivity>();
  /** Keyed by receptor, or by synapse for a request handler. */
  readonly #stalls = new WeakMap<Receptor | PlexusSynapse, Stall>();
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #sampledMs = Number.NEGATIVE_INFINITY;

  constructor(source: ActivitySource) {
    this.#source = source;
  }

  /** Undefined for a type without traffic. */
  of(synapse: PlexusSynapse): TypeActivity | undefined {
    return this.#types.get(synapse);
  }

  start(): void {
    if (this.#timer === undefined) ActivitySampler.#schedule(new WeakRef(this), sampleMsMin);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The timer keeps neither the process alive nor an abandoned plexus in memory. */
  static #schedule(reference: WeakRef<ActivitySampler>, delayMs: number): void {
    const timer = background.startTimer(delayMs, () => {
      const activity = reference.deref();
      if (activity === undefined) return;
      const typeCount = activity.sample(systemClock.nowMs());
      ActivitySampler.#schedule(
        reference,
        Math.max(alignedDelayMs(sampleMsMin), typeCount / typesPerMs),
      );
      activity.#source.sampled();
    });
    // "as": the caller holds a strong reference.
    (reference.deref() as ActivitySampler).#timer = timer;
  }

  /** @returns The number of types. */
  sample(nowMs: number): number {
    const requests = this.#source.requests();
    let typeCount = 0;
    for (const synapse of this.#source.synapses()) {
      typeCount += 1;
      const { topic, sentCount, received, delivered } = synapse;
      const own = requests && Object.hasOwn(requests, topic) ? requests[topic] : undefined;
      const count = sentCount + received + delivered + (synapse.rareIfAny?.encodeErrors ?? 0);
      if (count > 0 || own) this.#update(synapse, own, nowMs);
    }
    this.#sampledMs = nowMs;
    return typeCount;
  }

  #update(synapse: PlexusSynapse, requests: RequestStats | undefined, nowMs: number): void {
    let type = this.#types.get(synapse);
    if (type === undefined) this.#types.set(synapse, (type = new TypeActivity()));
    const { sentCount, received, delivered, receptors } = synapse;
    const { failed = 0, decodeErrors = 0, encodeErrors = 0 } = synapse.rareIfAny ?? {};
    const handler = requests && this.#source.hasHandler(synapse.topic) ? requests : undefined;
    let finishedCount = delivered;
    let oldest: Stall | undefined;
    for (const receptor of receptors) {
      const { runningCount, settledCount } = receptor;
      // The running calls of a pattern's reactant may be of other types.
      finishedCount = Math.max(type.finishedCount, finishedCount - runningCount);
      const stall = this.#stall(receptor, runningCount > 0, settledCount, nowMs);
      if ((stall?.sinceMs ?? Infinity) < (oldest?.sinceMs ?? Infinity)) oldest = stall;
    }
    if (handler !== undefined) {
      const { running, handlerTime } = handler;
      finishedCount = Math.max(0, handlerTime.count - decodeErrors);
      oldest = this.#stall(synapse, running > 0, handlerTime.count, nowMs);
    }
    const sent = sentCount - type.sentCount;
    // Requests and local messages are delivered without being received.
    const arrived = received - type.receivedCount || delivered - type.deliveredCount;
    const finished = finishedCount - type.finishedCount;
    const failures = failed - type.failedCount;
    const undecodable = decodeErrors - type.undecodableCount;
    const unencodable = encodeErrors - type.unencodableCount;
    const isSame = !(sent || arrived || finished || failures || undecodable || unencodable);
    if (isSame && oldest === type.stall && endedOf(requests) === endedOf(type.requests)) return;
    // The sender of a server's client has no timer.
    const isLate = this.#timer === undefined && nowMs - this.#sampledMs > observedGapMsMax;
    if (sent > 0) type.sent = isLate ? undefined : (type.sent?.add(sent, nowMs) ?? new Pace(nowMs));
    if (arrived > 0) type.arrived = type.arrived?.add(arrived, nowMs) ?? new Pace(nowMs);
    // A reactant that always fails counts as failing, even if other reactants succeed.
    const hasSucceeded = finished > failures * (handler ? 1 : receptors.length);
    type.failingCount = hasSucceeded ? 0 : type.failingCount + failures + undecodable;
    type.version += 1;
    type.sentCount = sentCount;
    type.receivedCount = received;
    type.deliveredCount = delivered;
    type.finishedCount = finishedCount;
    type.failedCount = failed;
    type.undecodableCount = decodeErrors;
    type.unencodableCount = encodeErrors;
    type.stall = oldest;
    type.requests = requests;
  }

  /** @returns Undefined if the reactant or handler is idle. */
  #stall(
    owner: Receptor | PlexusSynapse,
    isBusy: boolean,
    finishedCount: number,
    nowMs: number,
  ): Stall | undefined {
    if (isBusy && !this.#stalls.has(owner)) this.#stalls.set(owner, new Stall());
    const stall = this.#stalls.get(owner);
    stall?.update(isBusy, finishedCount, nowMs);
    return isBusy ? stall : undefined;
  }
}

/** Grows with each request that ends. */
function endedOf(requests: RequestStats | undefined): number {
  if (requests === undefined) return -1;
  return Object.values(requests.handled).reduce((sum, each) => sum + each, requests.latency.count);
}
