/**
 * `node sensor.js NAME URL CLOCK_ERROR_MS`: sends a numbered sine wave, as a kept type
 * and as a plain one. After each line of its input, it prints how many readings of each type it has sent.
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { setImmediate as nextTick } from "node:timers/promises";
import { reading } from "./reading.js";

const [name, url, clockError] = process.argv.slice(2);
const intervalMs = 200;
const wavePeriodMs = 40_000;
const burstCount = 8_000;

// Namespaces share the wall clock, so the process gets a wrong one before it loads plexo.
const trueNow = Date.now;
Date.now = () => trueNow() + Number(clockError);
Object.defineProperty(performance, "timeOrigin", {
  value: performance.timeOrigin + Number(clockError),
});
const { Namespace, Neuron, openGanglion, Plexus } = await import("plexo");
const { jsonCodec } = await import("plexo/json");

const brewery = new Namespace("dev.brewery");
const historyMs = 3_600_000;
const neurons = {
  Kept: new Neuron("Kept", brewery, jsonCodec(reading), { keep: "room", historyMs }),
  Plain: new Neuron("Plain", brewery, jsonCodec(reading), { historyMs }),
};
const counts = { Kept: 0, Plain: 0 };
const plexus = new Plexus({ name, ganglia: [await openGanglion(url)] });

/** @param {"Kept" | "Plain"} type */
function send(type) {
  const trueMs = trueNow();
  const celsius = Number((20 + 5 * Math.sin((2 * Math.PI * trueMs) / wavePeriodMs)).toFixed(3));
  const value = { room: name, celsius, number: counts[type]++, trueMs };
  plexus.transmit(neurons[type], value).catch(console.error);
}

async function sendBurst() {
  for (let index = 0; index < burstCount; index++) {
    send("Plain");
    await nextTick();
  }
}

const timer = setInterval(() => {
  send("Kept");
  send("Plain");
}, intervalMs);

for await (const command of createInterface(process.stdin)) {
  if (command === "burst") await sendBurst();
  if (command === "stop") clearInterval(timer);
  console.log(JSON.stringify(counts));
}
