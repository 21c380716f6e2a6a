/**
 * The limits of a consumer. A job that waits for a retry counts as unacknowledged, so the default of a
 * service is far above what its workers hold.
 */
import type { ConsumerConfig, ConsumerInfo } from "@nats-io/jetstream";
import { ackPendingExceeded, isServerError } from "../server-errors.ts";
import type { CompleteStreamOptions } from "./options.ts";

type Limits = Required<Pick<ConsumerConfig, "ack_wait" | "max_ack_pending">>;

const nsPerMs = 1_000_000;

/** Calls `write` with the limits, and again with lower ones if the server does not allow the default. */
export async function withLimits(
  { ackWaitMs, ackPendingMax, inFlightMax }: CompleteStreamOptions,
  write: (limits: Limits) => Promise<ConsumerInfo>,
): Promise<ConsumerInfo> {
  const limits = { ack_wait: ackWaitMs * nsPerMs, max_ack_pending: ackPendingMax };
  try {
    return await write(limits);
  } catch (cause) {
    if (ackPendingMax === inFlightMax || !isServerError(cause, ackPendingExceeded)) throw cause;
    return write({ ...limits, max_ack_pending: inFlightMax });
  }
}

/** True if jobs wait in the stream because too many are unacknowledged. */
export function isAtLimit(info: ConsumerInfo): boolean {
  const { max_ack_pending: limit = -1 } = info.config;
  return limit > 0 && info.num_ack_pending >= limit && info.num_pending > 0;
}
