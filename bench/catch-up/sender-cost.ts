/** What history costs a type that has it, and one that does not. */
import process from "node:process";
import * as current from "plexo";
import { freePort } from "../../test/support/free-port.ts";
import { ReleasedPackage } from "../../test/support/released-package.ts";
import { collectedHeapBytes } from "../heap.ts";
import { type Figure, sideBySide } from "../side-by-side.ts";
import { readingOf, Temperature } from "./readings.ts";

const warmUpCount = 5_000;
const plainCount = 300_000;

/** The growth of the heap and of all buffers for each held message, without its payload. */
export async function heldOverheadBytes(url: string, count: number): Promise<number> {
  await using sensor = new current.Plexus({ ganglia: [await current.openGanglion(url)] });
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

/** Compares this version with the last release that has no `historyMs`. */
export async function plainMessageNs(rounds: number): Promise<ReadonlyMap<string, Figure>> {
  const release = new ReleasedPackage("b96e2754");
  try {
    // "as": the release has all names that `pairCpuNs` uses.
    const released = (await release.load("index")) as typeof current;
    const rivals = [
      { name: "this version", run: () => pairCpuNs(current) },
      { name: "plexo 0.5", run: () => pairCpuNs(released) },
    ];
    return await sideBySide(rivals, rounds);
  } finally {
    release.remove();
  }
}

/** The CPU time of both peers of a pair, for each message. */
async function pairCpuNs({
  bytesCodec,
  Namespace,
  Neuron,
  openGanglion,
  Plexus,
}: typeof current): Promise<number> {
  const Plain = new Neuron("Plain", new Namespace("dev.brewery"), bytesCodec);
  const url = `pair://127.0.0.1:${await freePort()}`;
  await using receiver = new Plexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  await using sender = new Plexus({ ganglia: [await openGanglion(url)] });
  let receivedCount = 0;
  const received = new Promise<void>((resolve) => {
    receiver.react(Plain, () => {
      if (++receivedCount === plainCount) resolve();
    });
  });
  await sender.ready(Plain);
  const payload = new Uint8Array(64);
  const start = process.cpuUsage();
  for (let index = 0; index < plainCount; index++) await sender.transmit(Plain, payload);
  await received;
  const { user, system } = process.cpuUsage(start);
  return ((user + system) * 1_000) / plainCount;
}
