/** Handles set-point requests, publishes the targets, and switches the valve of tank A. */
import { every, join } from "../program.ts";
import { ChangeTarget, Target, Temperature, Valve } from "../types.ts";

const plexus = await join("cooling");
const targets = { A: 11.4, B: 20, C: 15, D: 6 };
const ramps = new Map<keyof typeof targets, { to: number; secondsLeft: number }>();

for (const tank of ["A", "B", "C", "D"] as const) {
  await plexus.transmit(Target, { tank, celsius: targets[tank] });
}

plexus.answer(ChangeTarget, ({ tank, celsius, ramp = 0 }) => {
  ramps.set(tank, { to: celsius, secondsLeft: Math.max(1, ramp) });
  return { from: targets[tank], to: celsius };
});

every(1000, async () => {
  for (const [tank, ramp] of ramps) {
    const next = targets[tank] + (ramp.to - targets[tank]) / ramp.secondsLeft--;
    targets[tank] = Number(next.toFixed(2));
    if (ramp.secondsLeft === 0) ramps.delete(tank);
    await plexus.transmit(Target, { tank, celsius: targets[tank] });
  }
});

let isOpen = false;
await plexus.transmit(Valve, { position: "closed" });
plexus.react(Temperature, async ({ tank, celsius }) => {
  if (tank !== "A") return;
  const shouldBeOpen = celsius > targets.A + (isOpen ? -0.35 : 0.35);
  if (shouldBeOpen === isOpen) return;
  isOpen = shouldBeOpen;
  await plexus.transmit(Valve, { position: isOpen ? "open" : "closed" });
});
