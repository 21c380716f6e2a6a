/** The sender of the recording benchmark. Like any publisher, it drops what a slow subscriber cannot take. */
import process from "node:process";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { openGanglion, Plexus } from "plexo";
import { makeSamples, ratePerSecond, sampleNeuron } from "./samples.ts";

const durationMs = Number(process.argv[2]);
// Encoded in advance, so that the sender is not the bottleneck.
const payloads = makeSamples().map((sample) => Buffer.from(JSON.stringify(sample)));
const ganglion = await openGanglion("pubsub://127.0.0.1:0");
const plexus = new Plexus({ name: "sender", ganglia: [ganglion] });
// The parent counts the losses.
plexus.on("incident", () => {});
process.on("disconnect", () => process.exit());
process.send?.(new URL(ganglion.name).host);
await plexus.ready(sampleNeuron, { watchers: true, receivers: 1 });

const startMs = performance.now();
let count = 0;
while (performance.now() < startMs + durationMs) {
  const dueCount = ((performance.now() - startMs) * ratePerSecond) / 1_000;
  // A sender that is behind must still let its socket write.
  for (const endCount = Math.min(dueCount, count + 500); count < endCount; count++) {
    const payload = payloads[count % payloads.length];
    if (payload) await plexus.transmitRaw(sampleNeuron.name, payload);
  }
  await (count < dueCount ? setImmediate() : sleep(2));
}
await plexus.flush();
// A loss shows only as a gap before a later message. This one finds the queue empty.
await plexus.transmitRaw(sampleNeuron.name, payloads[0] ?? Buffer.alloc(0));
await plexus.flush();
process.send?.(count + 1);
