/** The quickstart's type in four versions. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const celsius = z.object({ tank: z.string(), degrees: z.number().meta({ unit: "°C" }) });

const readings = {
  celsius,
  fahrenheit: celsius.extend({ degrees: z.number().meta({ unit: "°F" }) }),
  kelvin: celsius.extend({ degrees: z.number().meta({ unit: "K" }) }),
  extended: celsius.extend({ note: z.string().optional() }),
};

export type Version = keyof typeof readings;
export type Reading = z.infer<typeof celsius>;

export function temperatureOf(version: Version): Neuron<Reading> {
  const codec = jsonCodec(readings[version]);
  return new Neuron("Temperature", new Namespace("dev.brewery"), codec);
}
