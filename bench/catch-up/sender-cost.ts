/** The memory that `historyMs` costs a sender. */
import process from "node:process";
import { openGanglion, Plexus } from "plexo";
import { collectedHeapBytes } from "../heap.ts";
import { readingOf, Temperature } from "./readings.ts";

const warmUpCount = 5_000;

/** The growth of the heap and of all buffers for each held message, without its payload. */
export async function heldOverheadBytes(url: string, count: number): Promise<number> {
  await using sensor = new Plexus({ ganglia: [await openGanglion(url)] });
  let payloadBytes = 0;
  const overheadAfter = async (sendCount: number): Promise<number> => {
    for (let number = 0; number < sendCount; number++) {
      const reading = readingOf(number);
      payloadBytes += JSON.stringify(reading).length;
      await sensor.transmit(Temperature, reading);
    }
    await sensor.flush();
    // V8 frees buffers in the background, and finishes that at the next collection.
    collectedHeapBytes();
    return collectedHeapBytes() + process.memoryUsage().arrayBuffers - payloadBytes;
  };
  const before = await overheadAfter(warmUpCount);
  return ((await overheadAfter(count)) - before) / count;
}
