/** The types of pydantic_types.py in zod, with values. It is JavaScript so that `plexo` can load it. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const celsius = () => z.number().meta({ unit: "°C" });
const probe = z.object({ depth: z.number().meta({ unit: "m" }), note: z.string().optional() });
const command = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("heat"), target: celsius() }),
  z.object({ kind: z.literal("stop"), reason: z.string().optional() }),
]);
/** @type {z.ZodType} */
const tree = z.object({ name: z.string(), children: z.array(z.lazy(() => tree)) });

/** For each type: its schema, and then its values. */
export const cases = {
  Reading: [z.object({ tank: z.string(), value: celsius() }), { tank: "A", value: 0.1 + 0.2 }],
  Counter: [z.object({ id: z.int(), total: z.int() }), { id: 7, total: 2 ** 53 - 1 }],
  Limits: [z.object({ level: z.number().min(0).max(100).meta({ unit: "%" }) }), { level: 100 }],
  Label: [z.object({ text: z.string().min(2).max(40) }), { text: 'Bräu 🍺\n"NaN" null' }],
  Code: [z.object({ code: z.string().regex(/^[A-Z]\d+$/) }), { code: "A12" }],
  Unset: [z.object({ value: celsius().optional() }), {}, { value: 0 }],
  Nullable: [z.object({ value: celsius().nullable() }), { value: null }, { value: 1e300 }],
  Nullish: [z.object({ on: z.boolean().nullish() }), {}, { on: null }, { on: false }],
  Defaults: [
    z.object({
      tries: z.int().default(3),
      tags: z.array(z.string()).default([]),
      probe: probe.default({ depth: 1 }),
      mode: z.enum(["on", "off"]).default("on"),
    }),
    { tries: 3, tags: [], probe: { depth: 1 }, mode: "on" },
  ],
  Aliases: [
    z.object({ "tank-id": z.string(), from: z.string(), maxLevel: z.number() }),
    { "tank-id": "B", from: "cellar", maxLevel: 2 },
  ],
  Mode: [z.object({ mode: z.enum(["on", "off"]) }), { mode: "off" }],
  Photo: [z.object({ jpeg: z.base64() }), { jpeg: "/9j/4AAQSkZJRvv/" }, { jpeg: "" }],
  Stage: [z.object({ stage: z.literal([1, 2, 3]) }), { stage: 2 }],
  Program: [z.object({ step: z.enum({ Off: 0, PreHeat: 1, Cool: 2 }) }), { step: 1 }],
  Moment: [
    z.object({ at: z.iso.datetime({ offset: true }) }),
    { at: "2026-01-31T10:00:00Z" },
    { at: "2026-01-31T10:00:00.123456-05:00" },
  ],
  Day: [z.object({ day: z.iso.date() }), { day: "2028-02-29" }],
  Batch: [z.object({ id: z.uuid() }), { id: "0f8fad5b-d9cb-469f-a165-70867728950e" }],
  Series: [z.object({ values: z.array(celsius()) }), { values: [] }, { values: [1, -2.5] }],
  Grid: [z.object({ rows: z.array(z.array(z.int())) }), { rows: [[1, 2], []] }],
  Pair: [z.object({ pair: z.tuple([z.string(), celsius()]) }), { pair: ["A", 4] }],
  ByTank: [z.object({ tanks: z.record(z.string(), celsius()) }), { tanks: { A: 4, "": 5 } }],
  Nested: [
    z.object({ probes: z.array(probe) }),
    { probes: [{ depth: 1 }, { depth: 2, note: "" }] },
  ],
  Either: [
    z.object({ value: z.union([z.number(), z.string(), z.boolean()]) }),
    { value: 1 },
    { value: "1" },
    { value: true },
  ],
  Step: [
    z.object({ command }),
    { command: { kind: "heat", target: 66 } },
    { command: { kind: "stop" } },
  ],
  Command: [command, { kind: "heat", target: 66 }, { kind: "stop" }],
  Tree: [tree, { name: "a", children: [{ name: "b", children: [] }] }],
  Loose: [z.looseObject({ data: z.unknown() }), { data: { a: [1, null] }, more: null }],
};

/** @type {Record<string, object>} */
const options = {
  Reading: { keep: "tank", staleAfterMs: 60_000 },
  Counter: { keep: "id" },
  Aliases: { keep: "tank-id" },
  Mode: { keep: "mode" },
  Batch: { keep: "id" },
  Command: { keep: "kind" },
  Day: { keep: true },
};

const brewery = new Namespace("dev.brewery");

export const neurons = Object.fromEntries(
  Object.entries(cases).map(([name, [schema]]) => [
    name,
    new Neuron(name, brewery, jsonCodec(schema), options[name]),
  ]),
);

export const question = new Question(neurons.Code, neurons.Label, { key: "code" });
