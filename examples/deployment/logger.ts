/** Prints the readings of sensor.ts until SIGTERM or Ctrl-C. PLEXO_VIA selects the transport. */
import process from "node:process";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const reading = z.object({ sequence: z.number(), celsius: z.number() });
const Reading = new Neuron("Reading", "dev.brewery", jsonCodec(reading));

const url = process.env["PLEXO_VIA"] ?? "mesh://";
const plexus = await Plexus.open(url);
plexus.react(Reading, ({ sequence, celsius }) => console.log(`reading ${sequence}: ${celsius} °C`));

for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => void plexus.close());
