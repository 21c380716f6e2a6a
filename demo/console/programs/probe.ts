/**
 * The thermometer of tank B. The launcher takes it off the network from time to time. It goes on measuring,
 * and the log later fetches those readings, because `Temperature` has `historyMs`.
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { openGanglion } from "plexo";
import { every, join, measured, via } from "../program.ts";
import { SetPoint, Temperature } from "../types.ts";

const outageMs = 12_000;

let link = await openGanglion(via);
const plexus = await join("probe", { ganglia: [link] });
const setPoints = plexus.state(SetPoint);
let celsius = 18;

every(500, async (seconds) => {
  celsius += ((setPoints.fresh("B")?.celsius ?? celsius) - celsius) * 0.05;
  const swirl = 0.5 * Math.sin(seconds / 1.5);
  await plexus.transmit(Temperature, { tank: "B", celsius: measured(celsius + swirl, 2) });
});

process.on("message", () => void dropOut());

async function dropOut(): Promise<void> {
  await link.close();
  await sleep(outageMs);
  link = await openGanglion(via);
  plexus.infuse(link);
}
