/**
 * Detects that a stream's limits have removed messages that a service had not reached. The server does
 * not record their subjects, so they may or may not have been jobs.
 */
import type { ConsumerInfo, JetStreamManager } from "@nats-io/jetstream";
import { TransportError } from "../../../util/errors.ts";

export class RetentionWatch {
  readonly #report: (cause: TransportError) => void;
  #previous: ConsumerInfo | undefined;
  /** A service that stays behind is reported once, until it has caught up. */
  #hasReported = false;

  constructor(report: (cause: TransportError) => void) {
    this.#report = report;
  }

  /** Call it before the first pull, which moves the position past the gap, and then regularly. */
  async check(manager: JetStreamManager, info: ConsumerInfo): Promise<void> {
    const previous = this.#previous;
    this.#previous = info;
    // A failed request must not stop the worker.
    const isOvertaken =
      !this.#hasReported && (await wasOvertaken(manager, info, previous).catch(() => false));
    if (isOvertaken && !this.#hasReported) {
      this.#hasReported = true;
      this.#report(
        new TransportError(
          `the retention of the stream ${info.stream_name} has removed messages that the service ` +
            "had not reached; give jobs their own stream, or raise its limits",
        ),
      );
    }
    if (isIdle(info)) this.#hasReported = false;
  }
}

async function wasOvertaken(
  manager: JetStreamManager,
  info: ConsumerInfo,
  previous: ConsumerInfo | undefined,
): Promise<boolean> {
  const hasShrunk = previous?.created === info.created && jobCountOf(info) < jobCountOf(previous);
  if (isIdle(info) && !hasShrunk) return false;
  const { state } = await manager.streams.info(info.stream_name);
  const isBehind = ({ delivered }: ConsumerInfo): boolean =>
    delivered.stream_seq + 1 < state.first_seq;
  if (hasShrunk) return isBehind(previous);
  if (!isBehind(info)) return false;
  // The service may have taken those messages between the two requests.
  const current = await manager.consumers.info(info.stream_name, info.name);
  return isBehind(current) && !isIdle(current);
}

/** A waiting worker gets each job at once, although its position lags behind other subjects. */
function isIdle(info: ConsumerInfo): boolean {
  return info.num_waiting > 0 && info.num_pending === 0;
}

/** Deliveries and waiting jobs. The sum falls only if waiting jobs are removed. */
function jobCountOf(info: ConsumerInfo): number {
  return info.delivered.consumer_seq + info.num_pending;
}
