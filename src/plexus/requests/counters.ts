/** The counters behind `RequestStats`, for one request type. */
import type { EndpointStats } from "../../core/native-requests.ts";
import type { Histogram, RequestStats } from "../../core/stats.ts";

const boundsMs = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000];

export class Durations {
  sumMs = 0;
  /** The last bucket counts the durations that exceed all bounds. */
  readonly #counts = new Float64Array(boundsMs.length + 1);

  add(timeMs: number): void {
    let index = 0;
    // "as": the index is checked first.
    while (index < boundsMs.length && timeMs > (boundsMs[index] as number)) index++;
    this.#counts[index] = (this.#counts[index] as number) + 1;
    this.sumMs += timeMs;
  }

  snapshot(): Histogram {
    let count = 0;
    const totals = Array.from(this.#counts, (each) => (count += each));
    const buckets = boundsMs.map((bound, index) => [bound, totals[index] ?? 0] as const);
    return { count, sumMs: this.sumMs, buckets: Object.fromEntries(buckets) };
  }
}

export class RequestCounters {
  readonly asked: Record<keyof RequestStats["asked"], number> = {
    ok: 0,
    error: 0,
    nobody: 0,
    gone: 0,
    busy: 0,
    unheard: 0,
    "timed-out": 0,
    cancelled: 0,
    unsendable: 0,
  };
  readonly handled: Record<keyof RequestStats["handled"], number> = {
    ok: 0,
    error: 0,
    busy: 0,
    cancelled: 0,
    expired: 0,
    "handed-back": 0,
  };
  open = 0;
  running = 0;
  waiting = 0;
  lastError = "";
  readonly latency: Durations = new Durations();
  readonly handlerTime: Durations = new Durations();

  snapshot(): RequestStats {
    const { open, running, waiting } = this;
    return {
      asked: { ...this.asked },
      open,
      latency: this.latency.snapshot(),
      handled: { ...this.handled },
      running,
      waiting,
      handlerTime: this.handlerTime.snapshot(),
    };
  }
}

/** The statistics of a native service. */
export function endpointStatsOf(
  { handled, handlerTime }: RequestStats | RequestCounters,
  lastError: string,
): EndpointStats {
  const requestCount = Object.values(handled).reduce((sum, count) => sum + count);
  const errorCount = handled.error + handled.busy + handled.expired;
  return { requestCount, errorCount, lastError, processingMs: handlerTime.sumMs };
}
