/** A type whose generated model is wider than its schema. weather.py sends it. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const gust = z.number().optional();
const exact = z.iso.datetime({ precision: 3 });
/** @type {z.ZodType} */
const region = z.object({ gust, parts: z.array(z.lazy(() => region)) });
const step = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("calm"), gust: z.number().nullable() }),
  z.object({ kind: z.literal("storm"), gust, at: exact.optional() }),
]);
const weather = z.object({
  gust,
  exact,
  region,
  nullish: z.number().nullish(),
  coerced: z.coerce.number(),
  caught: z.array(exact.catch("2000-01-01T00:00:00.000Z")),
  from: z.iso.datetime(),
  zoned: z.iso.datetime({ offset: true }),
  timeOrText: z.union([z.iso.datetime(), z.string()]),
  steps: z.array(step),
  overlap: z.union([z.object({ gust, mast: z.string() }), z.object({ rain: gust })]),
  pair: z.tuple([z.iso.datetime(), z.object({ gust })]),
  byName: z.record(z.string(), z.object({ gust })),
  byTank: z.record(z.enum(["A", "B"]), z.number()),
  anything: z.unknown(),
});
const codec = jsonCodec(weather.partial());
const station = new Namespace("dev.station");

export const Weather = new Neuron("Weather", station, codec);
export const Echo = new Question(
  new Neuron("Asked", station, codec),
  new Neuron("Echoed", station, codec),
);
export const Forecast = new Question(new Neuron("Wanted", station, codec), Echo.answered);
