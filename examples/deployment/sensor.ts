/** A sensor loop that shuts down gracefully on SIGTERM or Ctrl-C. PLEXO_VIA selects the transport. */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const reading = z.object({ sequence: z.number(), celsius: z.number() });
const Reading = new Neuron("Reading", "dev.brewery", jsonCodec(reading));

const url = process.env["PLEXO_VIA"] ?? "mesh://";
const plexus = await Plexus.open(url);

const stop = new AbortController();
const { signal } = stop;
for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => stop.abort());

try {
  for (let sequence = 1; !signal.aborted; sequence++) {
    const celsius = 11 + Math.round(Math.random() * 10) / 10; // Read your device here.
    await plexus.transmit(Reading, { sequence, celsius }, { signal });
    console.log(`sent ${sequence}`);
    await sleep(200, undefined, { signal });
  }
} catch (error) {
  if (!signal.aborted) throw error;
} finally {
  console.log("stopping");
  await plexus.close({ lingerMs: 10_000 });
}
