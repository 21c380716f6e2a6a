import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { type } from "arktype";
import * as v from "valibot";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import * as mini from "zod/mini";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { CustomGanglion } from "../../ganglion/custom.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { CodecError, UsageError } from "../../util/errors.ts";
import { cborCodec } from "../cbor.ts";
import { compressedCodec } from "../compressed.ts";
import { jsonCodec } from "../json.ts";
import { jsonSchemaCodec } from "../json-schema.ts";
import { msgpackCodec } from "../msgpack.ts";

const conversions = { decode: (n) => n / 10, encode: (n) => Math.round(n * 10) };
const tenths = z.codec(z.number(), z.number().max(30), conversions);
const time = z.codec(z.iso.datetime(), z.date(), {
  decode: (text) => new Date(text),
  encode: (date) => date.toISOString(),
});
const fromFahrenheit = (f) => (f - 32) / 1.8;
const fahrenheit = z.number().transform(fromFahrenheit);
const arrived = (codec, value) => codec.decode(codec.encode(value));
const sent = (codec, value) => JSON.parse(Buffer.from(codec.encode(value)).toString());

describe.each([
  ["json", jsonCodec],
  ["msgpack", msgpackCodec],
  ["cbor", cborCodec],
])("%s", (_, codecOf) => {
  test.each([
    ["zod", z.object({ c: fahrenheit })],
    ["overwrite", z.object({ c: z.number().overwrite(fromFahrenheit) })],
    ["preprocess", z.object({ c: z.preprocess(fromFahrenheit, z.number()) })],
    ["rounding", z.object({ c: z.number().transform(Math.round) })],
    ["catch", z.object({ c: z.number().max(10).catch(0) })],
    ["a default beside it", z.object({ c: fahrenheit, unit: z.string().default("C") })],
    ["a codec beside it", z.object({ c: fahrenheit, at: time.optional() })],
    ["valibot", v.object({ c: v.pipe(v.number(), v.transform(fromFahrenheit)) })],
    ["arktype", type({ c: type("number").pipe(fromFahrenheit) })],
  ])("a transform that changes the value is refused: %s", (_name, schema) => {
    for (const validate of ["both", "receive"]) {
      const encode = () => codecOf(schema, { validate }).encode({ c: 11.5 });
      expect(encode).toThrow(/refused at \/c: .* turn 11.5 into .*toWire/);
    }
  });

  test.each(["both", "receive", "none"])("a z.codec encodes with validate: %s", (validate) => {
    const codec = codecOf(z.object({ c: tenths, at: time }), { validate });
    const value = { c: 11.5, at: new Date(0) };
    expect(codecOf().decode(codec.encode(value))).toEqual({ c: 115, at: value.at.toISOString() });
    expect(arrived(codec, value)).toEqual(value);
  });
});

describe("a z.codec", () => {
  const tree = z.object({
    c: tenths,
    get next() {
      return tree.optional();
    },
  });
  const tagged = (kind, c) => z.object({ kind: z.literal(kind), c });

  test.each([
    ["an array", z.array(tenths.nullable()), [1.5, null], [15, null]],
    ["a tuple", z.tuple([z.number(), tenths], tenths), [1, 1, 2], [1, 10, 20]],
    ["a record", z.record(z.string(), tenths), { a: 1 }, { a: 10 }],
    ["a catchall", z.object({ a: z.number() }).catchall(tenths), { a: 1, b: 1 }, { a: 1, b: 10 }],
    [
      "a union",
      z.discriminatedUnion("kind", [tagged("a", z.number()), tagged("b", tenths)]),
      { kind: "b", c: 1 },
      { kind: "b", c: 10 },
    ],
    [
      "an intersection",
      z.object({ a: tenths }).and(z.object({ b: tenths })),
      { a: 1, b: 2 },
      { a: 10, b: 20 },
    ],
    ["a pipe", z.number().pipe(z.lazy(() => tenths).readonly()), 1, 10],
    ["a recursive schema", tree, { c: 1, next: { c: 2 } }, { c: 10, next: { c: 20 } }],
    ["zod/mini", mini.array(mini.codec(mini.number(), mini.number(), conversions)), [1], [10]],
    ["stringbool", z.stringbool(), true, "true"],
  ])("encodes within %s", (_, schema, value, wire) => {
    expect(sent(jsonCodec(schema), value)).toEqual(wire);
    expect(arrived(jsonCodec(schema), value)).toEqual(value);
  });

  test("works beside transforms and omitted defaults, and may round", () => {
    const name = z.string().transform((text) => text.trim());
    const codec = jsonCodec(z.object({ c: tenths, name, d: tenths.default(2) }));
    expect(arrived(codec, { c: 11.52, name: " A" })).toEqual({ c: 11.5, name: "A", d: 2 });
  });

  test.each([tenths, z.union([z.null(), tenths])])("never sends what it cannot encode", (c) => {
    const codec = jsonCodec(z.object({ c, unit: z.string().default("C") }));
    expect(() => codec.encode({ c: 99 })).toThrow(/refused at \/c: .*30/);
  });

  test("still takes data that is encoded already", () => {
    expect(arrived(jsonCodec(time), new Date(0).toISOString())).toEqual(new Date(0));
  });
});

describe("a schema that keeps the meaning", () => {
  const current = z.object({ version: z.literal(2), c: z.number(), unit: z.string() });
  const old = z.object({ version: z.literal(1), f: z.number() });
  const upgrade = ({ f }) => ({ version: 2, c: fromFahrenheit(f), unit: "C" });
  const versions = z.union([current, old.transform(upgrade)]);
  const upgraded = { version: 2, c: 10, unit: "C" };

  test.each([
    ["trim", z.string().trim().toLowerCase(), " Ab ", "ab"],
    ["valibot's trim", v.pipe(v.string(), v.trim()), " a", "a"],
    ["arktype's trim", type({ a: "string.trim" }), { a: " a" }, { a: "a" }],
    ["a default", z.object({ a: z.number().default(Math.random) }), {}, { a: expect.any(Number) }],
    ["coercion", z.coerce.number(), "5", 5],
    ["the new shape", versions, upgraded, upgraded],
    ["the old shape", versions, { version: 1, f: 50 }, upgraded],
    ["a fixed point", fahrenheit, -40, -40],
  ])("sends the value as it is: %s", (_, schema, value, received) => {
    expect(sent(jsonCodec(schema), value)).toEqual(value);
    expect(arrived(jsonCodec(schema), value)).toEqual(received);
    expect(arrived(jsonCodec(schema, { stripUndeclared: true }), value)).toEqual(received);
  });
});

describe("toWire", () => {
  test("may have rounding errors, and lets a schema round", () => {
    const codec = jsonCodec(fahrenheit, { toWire: (c) => c * 1.8 + 32 });
    for (let c = -50; c < 50; c += 0.37) expect(arrived(codec, c)).toBeCloseTo(c, 9);
    expect(arrived(jsonCodec(z.number().transform(Math.round), { toWire: (n) => n }), 1.2)).toBe(1);
  });

  test("must invert every transform", () => {
    const toWire = (value) => ({ ...value, at: value.at.toISOString() });
    const codec = jsonCodec(z.object({ at: time, c: fahrenheit }), { toWire });
    expect(() => codec.encode({ at: new Date(0), c: 1 })).toThrow(/at \/c: .*inverse/);
  });

  test("may leave out what the receiver adds, even a cycle", () => {
    const schema = z.object({ a: z.number() }).transform(({ a }) => {
      const value = { a, id: Math.random() };
      return Object.assign(value, { self: value });
    });
    const codec = jsonCodec(schema, { toWire: ({ a }) => ({ a }) });
    expect(sent(codec, schema.parse({ a: 1 }))).toEqual({ a: 1 });
  });
});

describe("undeclared members", () => {
  const row = () => ({ crew: [{ name: "Aiko", salary: 4200 }] });
  const person = { type: "object", properties: { name: { type: "string" } } };
  const crew = { type: "array", items: { $ref: "#/definitions/person" } };
  const document = { type: "object", properties: { crew }, definitions: { person } };
  const encodedDocument = {
    type: "object",
    properties: { crew: { type: "array", items: { $ref: "#/definitions/crew%2Fperson" } } },
    definitions: { "crew/person": person },
  };
  const returningInput = {
    "~standard": {
      version: 1,
      vendor: "other",
      validate: (value) => ({ value }),
      jsonSchema: { input: () => document },
    },
  };
  const zodOf = (more) => z.object({ crew: z.array(z.object({ name: z.string(), ...more })) });

  async function incidentsOf(codec, value, isDirect = false) {
    const ganglion = new CustomGanglion({ send: () => {} });
    const sender = isDirect ? ganglion : new Plexus({ ganglia: [ganglion] });
    const incidents = [];
    sender.on("incident", ({ kind, message }) => incidents.push(`${kind}: ${message}`));
    const neuron = new Neuron("Crew", new Namespace("dev.brewery"), codec);
    for (let count = 0; count < 3; count++) await sender.transmit(neuron, value);
    await sender.close();
    return incidents;
  }
  const once = [expect.stringMatching(/^undeclared-member: .*\/crew\/0\/salary/)];

  describe.each([
    ["zod", jsonCodec, zodOf({})],
    ["zod with a default", jsonCodec, zodOf({ role: z.string().default("brewer") })],
    ["zod with a random default", jsonCodec, zodOf({ id: z.number().default(Math.random) })],
    ["zod with a codec", jsonCodec, zodOf({ at: time.optional() })],
    ["valibot", jsonCodec, v.object({ crew: v.array(v.object({ name: v.string() })) })],
    ["arktype", jsonCodec, type({ crew: type({ name: "string", "at?": "Date" }).array() })],
    [
      "zod/mini",
      jsonCodec,
      mini.object({ crew: mini.array(mini.object({ name: mini.string() })) }),
    ],
    ["a validator that returns its input", jsonCodec, returningInput],
    ["JSON Schema", jsonSchemaCodec, document],
    ["JSON Schema with a percent-encoded $ref", jsonSchemaCodec, encodedDocument],
  ])("with %s", (_, codecOf, schema) => {
    test("are omitted, and reported once", async () => {
      expect(sent(codecOf(schema), row())).toEqual({ crew: [{ name: "Aiko" }] });
      expect(await incidentsOf(codecOf(schema), row())).toEqual(once);
    });

    test.each(["receive", "both"])("are omitted with validate: %s", (validate) => {
      expect(sent(codecOf(schema, { validate }), row())).toEqual({ crew: [{ name: "Aiko" }] });
    });

    test("are sent on request, without an incident", async () => {
      const codec = codecOf(schema, { stripUndeclared: false });
      expect([sent(codec, row()), await incidentsOf(codec, row())]).toEqual([row(), []]);
    });

    test("are omitted from a copy, on request without an incident", async () => {
      const [codec, value] = [codecOf(schema, { stripUndeclared: true }), row()];
      expect(sent(codec, value)).toEqual({ crew: [{ name: "Aiko" }] });
      expect([value, await incidentsOf(codec, value)]).toEqual([row(), []]);
    });
  });

  test("are reported through a wrapper, without a plexus, and without validation", async () => {
    const codec = compressedCodec(msgpackCodec(zodOf({}), { validate: "receive" }), "gzip");
    expect(await incidentsOf(codec, row(), true)).toEqual(once);
  });

  test.each([
    jsonCodec(z.looseObject({ a: z.number() })),
    jsonCodec(type({ a: "number", "[string]": "number" })),
    jsonCodec(z.looseObject({ a: z.number() }), { validate: "none" }),
    jsonCodec(type({ a: "number", "[string]": "unknown" })),
    jsonCodec(v.looseObject({ a: v.number() })),
    jsonCodec(toStandardJsonSchema(v.looseObject({ a: v.number() })), { validate: "receive" }),
    jsonCodec(toStandardJsonSchema(v.looseObject({ a: v.number() })), { validate: "none" }),
    jsonSchemaCodec({ type: "object" }),
    jsonSchemaCodec({ properties: { a: {} }, additionalProperties: true }),
    jsonSchemaCodec({ allOf: [{ properties: { a: {} } }, { properties: { b: {} } }] }),
    jsonSchemaCodec({ anyOf: [{ properties: { a: {} } }, { type: "object" }] }),
  ])("do not exist in an open schema: %#", async (codec) => {
    expect(await incidentsOf(codec, { a: 1, b: 2 })).toEqual([]);
    expect(sent(codec, { a: 1, b: 2 })).toEqual({ a: 1, b: 2 });
  });

  test.each([{ type: "object" }, { type: "object", additionalProperties: { type: "object" } }])(
    "do not exist at any depth if an alternative takes them: %j",
    (open) => {
      const codec = jsonSchemaCodec({ anyOf: [{ properties: { boss: person } }, open] });
      const value = { boss: { name: "Aiko", salary: 4200 } };
      expect(sent(codec, value)).toEqual(value);
    },
  );

  test.each([{ type: ["object", "null"] }, { description: "anything" }, { const: { tank: "A" } }])(
    "do not exist in an object that an alternative without properties takes: %j",
    (open) => {
      const codec = jsonSchemaCodec({ anyOf: [person, open] });
      expect(sent(codec, { tank: "A" })).toEqual({ tank: "A" });
    },
  );

  test.each([{ type: "null" }, { const: "nobody" }, { not: {} }, { type: "array" }])(
    "are omitted beside an alternative that takes no object: %j",
    (other) => {
      const codec = jsonSchemaCodec({ anyOf: [person, other] });
      expect(sent(codec, { name: "Aiko", salary: 4200 })).toEqual({ name: "Aiko" });
    },
  );

  test("do not exist in a list that an alternative takes with any items", () => {
    const codec = jsonSchemaCodec({ anyOf: [{ type: "array", items: person }, { type: "array" }] });
    expect(sent(codec, [{ tank: "A" }])).toEqual([{ tank: "A" }]);
  });

  const byName = (rows) => new Map(rows.map((each) => [each.name, each]));
  test.each([
    z.array(z.object({ name: z.string() })).transform(byName),
    v.pipe(v.array(v.object({ name: v.string() })), v.transform(byName)),
  ])("are omitted from rows that a transform puts into a Map: %#", (schema) => {
    const codec = jsonCodec(schema, { toWire: (rows) => [...rows.values()] });
    expect(sent(codec, byName([{ name: "Aiko", salary: 4200 }]))).toEqual([{ name: "Aiko" }]);
  });

  test.each([msgpackCodec, cborCodec])("are omitted in a binary format: %#", (codecOf) => {
    for (const validate of ["both", "receive", "none"]) {
      const bytes = codecOf(zodOf({}), { validate }).encode(row());
      expect(codecOf().decode(bytes)).toEqual({ crew: [{ name: "Aiko" }] });
    }
  });

  const guest = z.object({ kind: z.literal("guest") });
  const staff = z.object({ kind: z.literal("staff"), salary: z.number() });
  const { $schema: _draft, ...tagged } = z.toJSONSchema(z.union([guest, staff]), { io: "input" });
  test.each([
    jsonCodec(z.union([guest, staff])),
    jsonCodec(type({ kind: "'guest'" }).or({ kind: "'staff'", salary: "number" })),
    jsonSchemaCodec(tagged),
  ])("include the members of another alternative: %#", (codec) => {
    expect(sent(codec, { kind: "guest", salary: 1 })).toEqual({ kind: "guest" });
    expect(sent(codec, { kind: "staff", salary: 1 })).toEqual({ kind: "staff", salary: 1 });
  });

  test.each([
    jsonCodec(z.strictObject({ name: z.string() })),
    jsonCodec(type({ "+": "reject", name: "string" })),
    jsonSchemaCodec({ ...person, additionalProperties: false }),
  ])("are refused by a strict object: %#", (codec) => {
    expect(() => codec.encode({ name: "Aiko", salary: 4200 })).toThrow(CodecError);
  });

  test("do not include what a transform reads", () => {
    const schema = z
      .object({ f: z.number().optional(), id: z.number().default(Math.random) })
      .transform(({ f = 32, id }) => ({ c: fromFahrenheit(f), id }));
    const current = z.object({ c: z.number(), id: z.number() });
    const codec = jsonCodec(z.union([current, schema]));
    expect(sent(codec, { pin: 1, f: 50, salary: 4200 })).toEqual({ f: 50 });
  });

  test("are omitted where toWire has moved them", () => {
    const schema = z
      .object({ b: z.object({ name: z.string() }) })
      .transform(({ b }) => ({ boss: b }));
    const codec = jsonCodec(schema, { toWire: ({ boss }) => ({ b: boss }) });
    expect(sent(codec, { boss: { name: "Aiko", salary: 4200 } })).toEqual({ b: { name: "Aiko" } });
  });

  test("may be named __proto__", () => {
    const value = JSON.parse('{"name":"Aiko","__proto__":{"salary":4200}}');
    for (const codec of [jsonCodec(z.object({ name: z.string() })), jsonSchemaCodec(person)])
      expect(Buffer.from(codec.encode(value)).toString()).toBe('{"name":"Aiko"}');
  });

  describe("beside a getter", () => {
    class Tank {
      tenths = 115;
      get celsius() {
        return this.tenths / 10;
      }
    }
    const celsius = { type: "number", default: 20 };

    test.each([
      jsonCodec(z.array(z.object({ celsius: z.number().default(20) }))),
      jsonCodec(z.array(z.object({ celsius: z.number().default(20) })), { validate: "receive" }),
      jsonCodec(z.array(z.object({ celsius: z.number().optional() })), { stripUndeclared: true }),
      jsonCodec(v.array(v.object({ celsius: v.optional(v.number(), 20) }))),
      jsonCodec(type({ celsius: "number = 20" }).array()),
      jsonSchemaCodec({ type: "array", items: { type: "object", properties: { celsius } } }),
    ])("that is declared, the value is refused: %#", (codec) => {
      expect(() => codec.encode([new Tank()])).toThrow(/at \/0: property celsius is inherited/);
    });

    test("that is not declared, they are omitted", () => {
      const tank = Object.assign(new Tank(), { pin: 1 });
      expect(sent(jsonCodec(z.object({ tenths: z.number() })), tank)).toEqual({ tenths: 115 });
    });

    test("of the neuron's class, a schema without JSON Schema fills in no default", async () => {
      const schema = v.object({ tenths: v.number(), celsius: v.optional(v.number(), 20) });
      const neuron = new Neuron(Tank, "dev.brewery", jsonCodec(schema));
      const ganglion = new CustomGanglion({ send: () => {} });
      await expect(ganglion.transmit(neuron, new Tank())).rejects.toThrow(/celsius is inherited/);
      await ganglion.close();
    });
  });

  test("stripping needs a schema that shows its members, and refuses a cycle", () => {
    const options = { stripUndeclared: true };
    expect(() => jsonCodec(v.object({}), { ...options, validate: "none" })).toThrow(UsageError);
    const value = {};
    const codec = jsonSchemaCodec({ properties: { self: { $ref: "#" } } }, options);
    expect(() => codec.encode(Object.assign(value, { self: value }))).toThrow(CodecError);
  });
});

test("a toWire that renames a member must be the inverse too", () => {
  const schema = z.object({ tenths: z.number() }).transform((wire) => ({ c: wire.tenths / 10 }));
  const wrong = jsonCodec(schema, { toWire: ({ c }) => ({ tenths: c }) });
  expect(() => wrong.encode({ c: 11.5 })).toThrow(/would turn 11.5 into 1.15/);
  const rounding = jsonCodec(schema, { toWire: ({ c }) => ({ tenths: Math.round(c * 10) }) });
  expect(rounding.decode(rounding.encode({ c: 11.54 }))).toEqual({ c: 11.5 });
});

test("toWire may leave out a member that the schema generates", () => {
  let count = 0;
  const schema = z.object({ a: z.number() }).transform(({ a }) => ({ a, id: ++count }));
  const codec = jsonCodec(schema, { toWire: ({ a }) => ({ a }) });
  expect(codec.decode(codec.encode({ a: 1, id: 0 }))).toMatchObject({ a: 1 });
});

test("a tuple may gain its defaults", () => {
  const codec = jsonCodec(z.tuple([z.number(), z.number().default(0)]));
  expect(codec.decode(codec.encode([1] as never))).toEqual([1, 0]);
});

test("a one-way transform to another type takes its input, but not beside a conversion", () => {
  const at = z.string().transform((text) => new Date(text));
  const value = { at: new Date(0).toISOString(), c: 50 };
  expect(arrived(jsonCodec(z.object({ at, c: z.number() })), value)).toEqual({
    at: new Date(0),
    c: 50,
  });
  const converting = jsonCodec(z.object({ at, c: z.number().transform((f) => (f - 32) / 1.8) }));
  expect(() => converting.encode(value)).toThrow(/at \/c: .*toWire/);
});

describe.each([
  ["a default", { unit: z.string().default("C") }],
  ["a generated default", { id: z.number().default(Math.random) }],
  ["a z.codec", { at: time.optional() }],
])("beside %s", (_, more) => {
  const clamp = (n) => Math.max(1, Math.min(n, 20));
  test.each([
    ["rounding", z.number().transform(Math.round), 11.5],
    ["clamping from above", z.int().transform(clamp), 25],
    ["clamping from below", z.int().transform(clamp), 0],
    ["clamping after a z.codec", tenths.transform(clamp), 25],
    ["clamping in an array", z.array(z.number().overwrite(clamp)), [2, 25]],
    ["catch", z.enum(["open"]).catch("open"), "jammed"],
    ["truncation", z.string().transform((text) => text.slice(0, 2)), "jammed"],
  ])("%s is refused", (_name, c, value) => {
    const codec = jsonCodec(z.object({ c, ...more }));
    expect(() => codec.encode({ c: value })).toThrow(/at \/c.*would turn/);
  });
});

test.each([
  [1, 2, z.string(), 10],
  [1, 2, z.string().default("C"), 10],
  ["v1", "v2", z.string().default("C"), 10],
  [1, 2, z.string(), 50],
])("an upgrade from %s to %s may keep all members: %#", (from, to, unit, c) => {
  const convert = c === 50 ? fromFahrenheit : (same) => same;
  const old = z
    .object({ version: z.literal(from), c: z.number() })
    .transform((value) => ({ version: to, c: convert(value.c), unit: "C" }));
  const codec = jsonCodec(
    z.union([z.object({ version: z.literal(to), c: z.number(), unit }), old]),
  );
  expect(arrived(codec, { version: from, c })).toEqual({ version: to, c: 10, unit: "C" });
});
