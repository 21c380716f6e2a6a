/** The message types of the brewery. Units and descriptions travel with the schemas to the console. */
import { randomBytes } from "node:crypto";
import { Neuron, Question } from "plexo";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export const cellar = "dev.brewery.cellar";
const brewhouse = "dev.brewery.brewhouse";
const office = "dev.brewery.office";

export const tanks = ["A", "B", "C", "D"] as const;
const tank = z.enum(tanks);
export type Tank = z.infer<typeof tank>;
const byTank = { keep: "tank" } as const;

function quantity(unit: string, description: string) {
  return z.number().meta({ unit, description });
}

export const reading = jsonCodec(
  z.object({ tank, celsius: quantity("°C", "Measured in the cone.") }),
);
export const Temperature = new Neuron("Temperature", cellar, reading, {
  ...byTank,
  historyMs: 600_000,
});

const gravity = jsonCodec(
  z.object({ tank, gravity: quantity("SG", "Falls as the yeast consumes the sugar.") }),
);
export const Gravity = new Neuron("Gravity", cellar, gravity, byTank);

const pressure = jsonCodec(
  z.object({ bar: quantity("bar", "Rises until the relief valve opens.") }),
);
export const Pressure = new Neuron("Pressure", cellar, pressure);

const humidity = jsonCodec(
  z.object({ tank, percent: quantity("%", "The relative humidity in the shed.") }),
);
export const Humidity = new Neuron("Humidity", cellar, humidity, byTank);

const position = z.enum(["closed", "open"]).describe("The coolant valve of tank A.");
export const Valve = new Neuron("Valve", cellar, jsonCodec(z.object({ position })));

const allowedCelsius = z.number().min(-2).max(30).meta({ unit: "°C" });
const setPoint = jsonCodec(z.object({ tank, celsius: allowedCelsius }));
export const SetPoint = new Neuron("SetPoint", cellar, setPoint, { ...byTank, durable: true });

const adjustment = jsonCodec(
  z.object({
    tank,
    celsius: allowedCelsius,
    ramp: z.int().min(0).max(600).meta({ unit: "s" }).optional(),
    note: z.string().max(80).optional(),
  }),
);
const accepted = jsonCodec(
  z.object({
    from: quantity("°C", "The previous set-point."),
    to: quantity("°C", "The new set-point."),
  }),
);
/** Changes the set-point of a tank, at once or within `ramp` seconds. */
export const Adjust = new Question(
  new Neuron("Adjust", cellar, adjustment),
  new Neuron("Accepted", cellar, accepted),
);

const flow = jsonCodec(z.object({ flow: quantity("l/min", "Wort on its way to the kettle.") }));
export const Flow = new Neuron("Flow", brewhouse, flow);

const kettle = jsonCodec(z.object({ celsius: quantity("°C", "Measured under the lid.") }));
export const Kettle = new Neuron("Kettle", brewhouse, kettle);

export const mashSteps = ["mash in", "protein rest", "sugar rest", "mash out"] as const;
const mashStep = jsonCodec(z.object({ step: z.enum(mashSteps) }));
export const MashStep = new Neuron("MashStep", brewhouse, mashStep);

const pumpSpeed = jsonCodec(z.object({ speed: quantity("rpm", "The speed of the wort pump.") }));
export const PumpSpeed = new Neuron("PumpSpeed", brewhouse, pumpSpeed);

// While `problem` has a text, the console shows it on the tank's card, and counts it in the header.
const problem = z.string().optional().meta({ problem: true });
const alert = jsonCodec(z.object({ tank, isTooWarm: z.boolean(), problem }));
export const Alert = new Neuron("Alert", office, alert, byTank);

export const Count = new Question(
  new Neuron("Stock", office, jsonCodec(z.object({ tank }))),
  new Neuron("Level", office, jsonCodec(z.object({ bottles: z.int().meta({ unit: "bottles" }) }))),
);

// Only the office reads its recipes, so the key never leaves that process.
const recipe = encryptedCodec(
  jsonCodec(z.object({ name: z.string(), hops: z.array(z.string()) })),
  [{ id: 1, key: randomBytes(32) }],
);
export const Recipe = new Neuron("Recipe", office, recipe);
