/** The types that the server and the pages share. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const reading = z.object({ tank: z.string(), celsius: z.number(), setPoint: z.number() });
const setPoint = z.object({ tank: z.string(), celsius: z.number() });

export const Temperature = new Neuron("TankTemperature", brewery, jsonCodec(reading), {
  keep: "tank",
});

export const SetTemperature = new Question(
  new Neuron("SetTemperature", brewery, jsonCodec(setPoint)),
  new Neuron("TemperatureSet", brewery, jsonCodec(setPoint)),
);
