import { Neuron, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const degrees = z.number().min(-10).meta({ unit: "°C" });
const reading = jsonCodec(z.object({ tank: z.string(), celsius: degrees }));
const targetSet = jsonCodec(z.object({ previous: degrees }));
const cooling = jsonCodec(z.object({ tank: z.string(), isOn: z.boolean() }));

export const Temperature = new Neuron("Temperature", brewery, reading);
export const Cooling = new Neuron("Cooling", brewery, cooling, { keep: ({ tank }) => tank });
export const SetTarget = new Question(
  new Neuron("SetTarget", brewery, reading),
  new Neuron("TargetSet", brewery, targetSet),
);

/** Publishes a reading every minute. Returns a function that stops the sensor. */
export function startSensor(plexus: Plexus, tank: string, read: () => number): () => void {
  const publish = () => void plexus.transmit(Temperature, { tank, celsius: read() });
  const timer = setInterval(publish, 60_000);
  return () => clearInterval(timer);
}

/** Cools each tank that is warmer than its target, which is 12 °C by default. */
export function startThermostat(plexus: Plexus): void {
  const targets = new Map<string, number>();
  plexus.react(Temperature, async ({ tank, celsius }) => {
    await plexus.transmit(Cooling, { tank, isOn: celsius > (targets.get(tank) ?? 12) });
  });
  plexus.answer(SetTarget, ({ tank, celsius }) => {
    if (celsius > 30) throw SetTarget.error("too warm for yeast");
    const previous = targets.get(tank) ?? 12;
    targets.set(tank, celsius);
    return { previous };
  });
}
