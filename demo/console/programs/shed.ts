/** Publishes the sensors of tank D. The launcher kills this program, and its values become stale. */
import { every, join, measured } from "../program.ts";
import { Humidity, SetPoint, Temperature } from "../types.ts";

const plexus = await join("shed");
const setPoints = plexus.state(SetPoint);
let celsius = 7.3;

every(1000, async (seconds) => {
  celsius += ((setPoints.fresh("D")?.celsius ?? celsius) - celsius) * 0.1;
  await plexus.transmit(Temperature, { tank: "D", celsius: measured(celsius, 2) });
  await plexus.transmit(Humidity, {
    tank: "D",
    percent: measured(70 + 3 * Math.sin(seconds / 6), 1),
  });
});
