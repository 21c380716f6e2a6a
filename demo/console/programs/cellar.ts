/** Simulates tanks A to C and publishes their sensors. Each tank approaches its target. */
import { every, join, measured } from "../program.ts";
import { Gravity, Pressure, Target, Temperature, Valve } from "../types.ts";

const plexus = await join("cellar");
const targets = plexus.state(Target);
const valve = plexus.state(Valve);
const celsius = { A: 11.4, B: 18, C: 16.9 };

every(500, async (seconds) => {
  for (const [index, tank] of (["A", "B", "C"] as const).entries()) {
    celsius[tank] += warming(tank);
    await plexus.transmit(Temperature, { tank, celsius: measured(celsius[tank], 2) });
    const gravity = 1.01 + 0.04 * Math.exp(-index / 2 - seconds / 90);
    await plexus.transmit(Gravity, { tank, gravity: measured(gravity, 4) });
    const bar = 0.6 + 0.3 * ((seconds / 17 + index / 3) % 1);
    await plexus.transmit(Pressure, { tank, bar: measured(bar, 2) });
  }
});

function warming(tank: keyof typeof celsius): number {
  const gap = (targets.get(tank)?.celsius ?? celsius[tank]) - celsius[tank];
  if (tank !== "A") return gap * 0.05;
  // Tank A has an on/off valve, so it swings around its target.
  return gap * 0.03 + (valve.get()?.position === "open" ? -0.06 : 0.06);
}
