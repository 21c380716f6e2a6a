/** `node sensor.js TANK MEAN`: sends a sine wave to the mesh, and prints each reading with its monotonic time. */
import process from "node:process";
import { openGanglion, Plexus } from "plexo";
import { Temperature } from "./types.js";

const [tank, mean] = process.argv.slice(2);
const plexus = new Plexus({ name: `probe-${tank}`, ganglia: [await openGanglion("mesh://")] });
let count = 0;
setInterval(() => {
  const monotonicMs = Number(process.hrtime.bigint()) / 1e6;
  const degrees = Number((Number(mean) + Math.sin(monotonicMs / 5_000)).toFixed(3));
  const reading = { tank, degrees, number: count++ };
  plexus.transmit(Temperature, reading).catch(console.error);
  console.log(JSON.stringify({ ...reading, monotonicMs }));
}, 250);
