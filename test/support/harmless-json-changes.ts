/** Changes of a JSON type after which both versions read a value as it was sent. */
import * as z from "zod";

type HarmlessChange = readonly [name: string, older: z.ZodType, newer: z.ZodType, value: unknown];

const [number, text] = [z.number(), z.string()];
const inUnit = (unit: string): z.ZodNumber => z.number().meta({ unit });
const custom = z.object({ data: z.custom((value) => typeof value === "object") });
const band = z.object({ low: inUnit("°C") });
const randomId = (): string => Math.random().toString(36);
const job = z.object({ id: text.default(randomId), at: number.default(Date.now) });

function newVariant(name: string, oldKind: z.ZodType, newKind: z.ZodType): HarmlessChange {
  const heat = z.object({ kind: oldKind, value: inUnit("°C") });
  const pressure = z.object({ kind: newKind, value: inUnit("bar") });
  return [`a new variant ${name}`, heat, z.union([pressure, heat]), { kind: "wort", value: 20 }];
}

/** The newer version also has values that the older one refuses. */
// biome-ignore format: a table
export const wideningJsonChanges: readonly HarmlessChange[] = [
  newVariant("beside an enum", z.enum(["wort", "glycol"]), z.literal("gas")),
  newVariant("with an enum", z.literal("wort"), z.enum(["gas", "air"])),
  newVariant("beside a union of literals", z.union([z.literal("wort"), z.literal("ice")]), z.literal("gas")),
  newVariant("beside a named enum", z.enum(["wort", "ice"]).meta({ id: "Medium" }), z.literal("gas")),
  ["an integer becomes a number", z.int(), number, 7],
  ["a literal becomes an enum", z.literal("a"), z.enum(["b", "a"]), "a"],
  ["an enum becomes a text", z.enum(["a", "b"]), text, "a"],
  ["a tuple becomes an array", z.tuple([inUnit("l"), inUnit("l")]), z.array(inUnit("L")), [1, 2]],
];

// biome-ignore format: a table
export const harmlessJsonChanges: readonly HarmlessChange[] = [
  ...wideningJsonChanges,
  ["a new field beside a custom check", custom, custom.extend({ note: text.optional() }), { data: {} }],
  ["a new field beside computed defaults", job, job.extend({ note: text.optional() }), { id: "a", at: 1 }],
  ["a described computed fallback", text.catch(randomId), text.catch(randomId).describe("id"), "a"],
  ["a loose object becomes a record", z.looseObject({}), z.record(text, z.unknown()), { a: 1 }],
  ["an object becomes strict", band, band.strict(), { low: 1 }],
  ["an object gets a name", band, band.meta({ id: "HarmlessBand" }), { low: 1 }],
  ["an object becomes an intersection", band.extend({ note: text }), band.and(z.object({ note: text })), { low: 1, note: "a" }],
  ["a reordered union", z.union([band, text]), z.union([text, band]), { low: 1 }],
  ["a new refinement", number, number.refine((value) => value > 0), 1],
  ["a number is coerced", number, z.coerce.number(), 1],
  ["K/min becomes °C/min", inUnit("K/min"), inUnit("°C/min"), 1],
  ["gpm becomes gal/min", inUnit("gpm"), inUnit("gal/min"), 1],
];
