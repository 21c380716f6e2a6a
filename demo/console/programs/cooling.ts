/** Publishes the first set-points, handles requests to adjust them, and moves the valve of tank A. */
import process from "node:process";
import { fileStore } from "plexo/store";
import { every, join } from "../program.ts";
import { Adjust, SetPoint, type Tank, Temperature, tanks, Valve } from "../types.ts";

const plexus = await join("cooling", { store: fileStore(process.argv[3] ?? "cooling-store") });
const defaults = { A: 11.4, B: 18, C: 15, D: 6 };
// The console publishes set-points too.
const setPoints = plexus.state(SetPoint);
const setPointOf = (tank: Tank): number => setPoints.entry(tank)?.value.celsius ?? defaults[tank];
const ramps = new Map<Tank, { to: number; secondsLeft: number }>();

for (const tank of tanks) await plexus.transmit(SetPoint, { tank, celsius: setPointOf(tank) });

plexus.answer(Adjust, ({ tank, celsius, ramp = 0 }) => {
  ramps.set(tank, { to: celsius, secondsLeft: Math.max(1, ramp) });
  return { from: setPointOf(tank), to: celsius };
});

every(1000, async () => {
  for (const [tank, ramp] of ramps) {
    const next = setPointOf(tank) + (ramp.to - setPointOf(tank)) / ramp.secondsLeft--;
    if (ramp.secondsLeft === 0) ramps.delete(tank);
    await plexus.transmit(SetPoint, { tank, celsius: Number(next.toFixed(2)) });
  }
});

let isOpen = false;
plexus.react(Temperature, async ({ tank, celsius }) => {
  if (tank !== "A") return;
  isOpen = celsius > setPointOf("A") + (isOpen ? -0.35 : 0.35);
  await plexus.transmit(Valve, { position: isOpen ? "open" : "closed" });
});
