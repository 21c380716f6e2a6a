/** Publishes the sensors of tank D. The launcher kills this program, and its values become stale. */
import { every, join, measured } from "../program.ts";
import { Humidity, Target, Temperature } from "../types.ts";

const plexus = await join("shed");
const targets = plexus.state(Target);
let celsius = 7.3;

every(500, async (seconds) => {
  celsius += ((targets.get("D")?.celsius ?? celsius) - celsius) * 0.05;
  await plexus.transmit(Temperature, { tank: "D", celsius: measured(celsius, 2) });
  await plexus.transmit(Humidity, { percent: measured(70 + 3 * Math.sin(seconds / 6), 1) });
});
