/** The look-ahead of `play`. */
import type { MonitorEvent } from "../../inspect/monitor/events.ts";

const aheadMsMax = 3_000;
const aheadCountMax = 50_000;
const aheadBytesMax = 32 * 1024 * 1024;

/** Moves the description of a type in front of the first messages, which it may have followed. */
export async function* withTypesFirst(
  batches: AsyncIterable<readonly MonitorEvent[]>,
): AsyncGenerator<readonly MonitorEvent[]> {
  let held: MonitorEvent[] = [];
  let firstIndex = 0;
  let heldBytes = 0;
  try {
    for await (const events of batches) {
      const due: MonitorEvent[] = [];
      for (const event of events) {
        if (event.kind === "type" && event.clockStepMs === undefined) {
          due.push(event);
          continue;
        }
        held.push(event);
        heldBytes += bytesOf(event);
        for (let first = held[firstIndex]; first !== undefined; first = held[++firstIndex]) {
          const isFull = held.length - firstIndex > aheadCountMax || heldBytes > aheadBytesMax;
          if (!isFull && Math.abs(event.timeMs - first.timeMs) <= aheadMsMax) break;
          heldBytes -= bytesOf(first);
          due.push(first);
        }
      }
      if (firstIndex * 2 > held.length) [held, firstIndex] = [held.slice(firstIndex), 0];
      if (due.length > 0) yield due;
    }
  } catch (cause) {
    // What was read before the failure is played.
    yield held.slice(firstIndex);
    throw cause;
  }
  yield held.slice(firstIndex);
}

function bytesOf(event: MonitorEvent): number {
  return event.kind === "message" ? event.payload.length : 0;
}
