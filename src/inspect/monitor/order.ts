/** Follows the order that events report among the senders of one key. */
import type { StatusEvent } from "./events.ts";

/** The values of one key by sender, oldest first. */
export type OrderedValues<Value> = Map<string | undefined, Value>;

/**
 * Stores a sender's value before that of the sender `olderThan`, or else as the newest.
 * @param olderThan As in an event.
 */
export function placeValue<Value>(
  values: OrderedValues<Value>,
  sender: string | undefined,
  value: Value,
  olderThan: string | undefined,
): void {
  if (values.size > 1) values.delete(sender);
  values.set(sender, value);
  if (olderThan === undefined) return;
  let isNewer = false;
  for (const [other, otherValue] of [...values]) {
    isNewer ||= (other ?? "") === olderThan;
    if (!isNewer || other === sender) continue;
    values.delete(other);
    values.set(other, otherValue);
  }
}

const reasonsOfSender: ReadonlySet<StatusEvent["status"]> = new Set([
  "closed",
  "connection-lost",
  "silent",
  "delayed",
  "restored",
]);

/**
 * Whether a status says that the sender is gone. Such a value ends without an event when a new sender,
 * such as the restarted program, sends a newer one. That of a running sender stays.
 */
export function concernsSender(status: StatusEvent["status"]): boolean {
  return reasonsOfSender.has(status);
}
