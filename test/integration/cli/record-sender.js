// A publisher for the tests of `plexo record`. Arguments: its URL, its name and its queue policy.
// A line of input is a number of messages to send, or `flood`. Each is answered with the total sent.
import { randomBytes } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";

const [url, name, policy] = process.argv.slice(2);
const namespace = new Namespace("dev.test");
const count = new Neuron("Count", namespace, jsonCodec());
const door = new Neuron("Door", namespace, jsonCodec(), { keep: (value) => String(value.name) });
const plexus = new Plexus({ name, ganglia: [await openGanglion(url, { queue: { policy } })] });
plexus.on("incident", () => {});
await plexus.transmit(door, { name });
await plexus.ready(count, { watchers: true, receivers: 1 });

let sentCount = 0;

async function send(batchCount) {
  const noise = randomBytes(100 * batchCount);
  for (let index = 0; index < batchCount; index++) {
    const text = noise.toString("hex", 100 * index, 100 * index + 100);
    await plexus.transmit(count, { name, number: sentCount++, text });
  }
}

async function flood() {
  for (;;) {
    await send(200);
    await sleep(2);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  if (line === "flood") void flood();
  else {
    for (let left = Number(line); left > 0; left -= 500) {
      await send(Math.min(left, 500));
      await sleep(0);
    }
  }
  process.stdout.write(`${sentCount}\n`);
}
await plexus.close();
