/**
 * Lets one program at a time change a stream's subjects. JetStream has no compare-and-set for a stream's
 * settings, so concurrent updates overwrite each other. But only one program can create a consumer of a
 * given name, and the server deletes that consumer if its program dies.
 */
import type { JetStreamManager } from "@nats-io/jetstream";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { randomUint32 } from "../../../io/entropy.ts";
import { isServerError } from "../server-errors.ts";

const lockName = "plexo-updates-subjects";
const leaseMs = 5_000;
const nsPerMs = 1_000_000;
/**
 * Source: `JSConsumerCreateErrF`, with which nats-server 2.9 refuses another `max_waiting`,
 * `JSConsumerNameExistErr` and `JSConsumerAlreadyExists`.
 */
const heldCodes = [10_012, 10_013, 10_148];

/** True for the subject of a request that takes or releases the lock. */
export function isOfLock(subject: string): boolean {
  return subject.startsWith("$JS.") && subject.includes(`.${lockName}`);
}

/**
 * Runs `update` also if the lock is not available, as at a limit on consumers, or without the permission.
 * @param subject One that the stream captures, and that has no messages.
 */
export async function whileLocked(
  manager: JetStreamManager,
  stream: string,
  subject: string,
  update: () => Promise<void>,
): Promise<void> {
  const isLocked = await lock(manager, stream, subject);
  try {
    await update();
  } finally {
    // After a failure, the lease ends the lock.
    if (isLocked) await manager.consumers.delete(stream, lockName).catch(() => {});
  }
}

async function lock(manager: JetStreamManager, stream: string, subject: string): Promise<boolean> {
  const backOff = new BackOff({ retryMinMs: 5, retryMaxMs: 100 });
  const endsMs = systemClock.nowMs() + 2 * leaseMs;
  while (systemClock.nowMs() < endsMs) {
    try {
      await manager.consumers.add(stream, {
        durable_name: lockName,
        ack_policy: "explicit",
        filter_subject: subject,
        inactive_threshold: leaseMs * nsPerMs,
        mem_storage: true,
        num_replicas: 1,
        // The server would accept equal settings from a second program. Version 2.9 allocates 8 bytes for each.
        max_waiting: 1 + (randomUint32() % 16_384),
      });
      return true;
    } catch (cause) {
      if (!heldCodes.some((code) => isServerError(cause, code))) return false;
      await new Promise<void>((resolve) => systemClock.startTimer(backOff.next(), resolve));
    }
  }
  return false;
}
