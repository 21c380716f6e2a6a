/** Simulates the sensors of the cellar, and a relay for the cooling of tank A. */
import { Flag, SetFlag } from "plexo/mqtt";
import { every, join, measured } from "../program.ts";
import { Gravity, Pressure, SetPoint, Temperature, Valve } from "../types.ts";

const plexus = await join("cellar");
const setPoints = plexus.state(SetPoint);
const roomCelsius = 22;
const celsius = { A: 11.4, C: 16.9 };

let isValveOpen = false;
plexus.react(Valve, ({ position }) => void (isValveOpen = position === "open"));

// The relay has the types of a discovered device, so the console shows a switch for it.
const relay = {
  entity: "switch/tank-a/cooling",
  platform: "switch",
  device: "Tank A",
  name: "Tank A Cooling",
  command: "SetFlag",
} as const;
let isCooling = true;
plexus.react(SetFlag, async ({ entity, value }) => {
  if (entity !== relay.entity) return;
  isCooling = value;
  await plexus.transmit(Flag, { ...relay, value });
});
await plexus.transmit(Flag, { ...relay, value: isCooling });

every(1000, async (seconds) => {
  for (const tank of ["A", "C"] as const) {
    celsius[tank] += warming(tank);
    await plexus.transmit(Temperature, { tank, celsius: measured(celsius[tank], 2) });
  }
  for (const [index, tank] of (["B", "C"] as const).entries()) {
    const gravity = 1.01 + 0.04 * Math.exp(-index / 2 - seconds / 90);
    await plexus.transmit(Gravity, { tank, gravity: measured(gravity, 4) });
  }
  await plexus.transmit(Pressure, { bar: measured(0.6 + 0.3 * ((seconds / 17) % 1), 2) });
});

function warming(tank: keyof typeof celsius): number {
  const gap = (setPoints.fresh(tank)?.celsius ?? celsius[tank]) - celsius[tank];
  if (tank !== "A") return gap * 0.1;
  if (!isCooling) return (roomCelsius - celsius.A) * 0.03;
  // Tank A has an on/off valve, so it swings around its set-point.
  return gap * 0.06 + (isValveOpen ? -0.12 : 0.12);
}
