import { toStandardJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { compareSchemas } from "../compare-schemas.ts";
import { jsonCodec } from "../json.ts";
import { jsonSchemaCodec } from "../json-schema.ts";
import { msgpackCodec } from "../msgpack.ts";
import { judgeSchema } from "../schema-verdict.ts";

/** What the compiler makes of an enum. */
const enumOf = (...names) =>
  Object.fromEntries(
    names.flatMap((name, number) => [
      [name, number],
      [number, name],
    ]),
  );
const Old = enumOf("Off", "Heat", "Cool");
const Inserted = enumOf("Off", "Eco", "Heat", "Cool");

function findingOf(reader, writer, value) {
  const verdict = judgeSchema(reader, writer.schema);
  return verdict.findingOf?.(writer.encode(value)) ?? verdict;
}

describe.each([
  ["zod", (Mode) => jsonCodec(z.object({ mode: z.enum(Mode) }))],
  ["zod and MessagePack", (Mode) => msgpackCodec(z.object({ mode: z.enum(Mode) }))],
  ["a nullable field", (Mode) => jsonCodec(z.object({ mode: z.enum(Mode).nullable() }))],
  ["a fallback", (Mode) => jsonCodec(z.object({ mode: z.enum(Mode).catch(0) }))],
  ["a definition", (Mode) => jsonCodec(z.object({ mode: z.enum(Mode).meta({ id: "Mode" }) }))],
  ["valibot", (Mode) => jsonCodec(toStandardJsonSchema(v.object({ mode: v.enum(Mode) })))],
  [
    "JSON Schema",
    (Mode) => jsonSchemaCodec(JSON.parse(jsonCodec(z.object({ mode: z.enum(Mode) })).schema.text)),
  ],
])("a numeric enum with %s", (_, codecOf) => {
  const kindsOf = (reader, writer) =>
    [0, 1, 2].map((mode) => findingOf(codecOf(reader), codecOf(writer), { mode }).kind);

  test("is a mismatch for the values that a new member has shifted", () => {
    expect(kindsOf(Inserted, Old)).toEqual(["compatible", "mismatch", "mismatch"]);
    expect(kindsOf(Old, Inserted)).toEqual(["compatible", "mismatch", "mismatch"]);
    expect(findingOf(codecOf(Inserted), codecOf(Old), { mode: 2 }).obstacle).toMatchObject({
      path: "/mode",
      reason: "Cool is number 2 for the writer and 3 for the reader",
    });
  });

  test("is doubtful only for a renamed value", () => {
    const Renamed = enumOf("Off", "Heat", "Eco");
    expect(kindsOf(Renamed, Old)).toEqual(["compatible", "compatible", "doubtful"]);
  });

  test.each([
    ["a member at the end", enumOf("Off", "Heat", "Cool", "Eco"), Old],
    ["another order", { Cool: 2, Off: 0, Heat: 1 }, Old],
    ["the spelling of Python", enumOf("OFF", "PRE_HEAT", "COOL"), enumOf("Off", "PreHeat", "Cool")],
    ["a new alias", { Idle: 0, ...Old }, Old],
    ["an alias that moves", { ...Old, Eco: 3, Last: 3 }, { ...Old, Last: 2 }],
  ])("is compatible with %s", (_name, one, other) => {
    for (const [reader, writer] of [
      [one, other],
      [other, one],
    ])
      expect(judgeSchema(codecOf(reader), codecOf(writer).schema).kind).toBe("compatible");
  });
});

test("names that differ only in case are distinct within one enum", () => {
  const [reader, writer] = [enumOf("mW", "MW"), enumOf("MW", "mW")].map((each) =>
    jsonCodec(z.enum(each)),
  );
  expect(findingOf(reader, writer, 0).kind).toBe("mismatch");
});

test("an enum of strings carries no names", () => {
  expect(jsonCodec(z.enum({ Off: "off" })).schema.text).not.toContain("Off");
});

test.each([3, 1500])(
  "a stored schema without the names of %d members is the same version",
  (count) => {
    const Code = enumOf(...Array.from({ length: count }, (_, index) => `Code${index}`));
    const { schema } = jsonCodec(z.object({ code: z.enum(Code) }));
    const stored = JSON.parse(schema.text);
    expect(stored.properties.code["x-enum-varnames"]).toHaveLength(count);
    delete stored.properties.code["x-enum-varnames"];
    const old = { notation: "json-schema", text: JSON.stringify(stored) };
    expect([compareSchemas(schema, old), compareSchemas(old, schema)]).toEqual([[], []]);
  },
);

test("a large enum that gains a member is compatible", () => {
  const names = Array.from({ length: 400 }, (_, index) => `ErrorCode${index}`);
  const [reader, writer] = [[...names, "Other"], names].map((each) =>
    jsonCodec(z.enum(enumOf(...each))),
  );
  expect(judgeSchema(reader, writer.schema).kind).toBe("compatible");
});

test.each([[undefined], [["Cool"]], ["Off"], [[2, null, {}]]])(
  "a writer with the names %j is compared by its numbers",
  (names) => {
    const text = JSON.stringify({ type: "number", enum: [0, 1, 2], "x-enum-varnames": names });
    const verdict = judgeSchema(jsonCodec(z.enum(Inserted)), { notation: "json-schema", text });
    expect(verdict.kind).toBe("compatible");
  },
);
