/** Ordinary changes of a type, and what each version makes of a value of the other. */
import type { Codec } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import * as z from "zod";
import { harmlessJsonChanges } from "./harmless-json-changes.ts";

/** Every version has the field `tank`, which is the key, and is "A" in each value. */
export interface Version {
  /** Returns a new codec each time, as each program has its own. */
  readonly codec: () => Codec<unknown>;
  readonly value: object;
}

type Outcome =
  /** The reader gets these fields, and reports nothing. */
  | { readonly kind: "right"; readonly fields: object }
  /** The reader's codec refuses the value. */
  | { readonly kind: "refused" }
  | { readonly kind: "mismatch" | "doubtful"; readonly path: string };

type Change = readonly [
  name: string,
  older: Version,
  newer: Version,
  backward: Outcome,
  /** Default: as `backward`. */
  forward?: Outcome,
];

const right = (fields: object): Outcome => ({ kind: "right", fields: { tank: "A", ...fields } });
const refused: Outcome = { kind: "refused" };
const mismatch = (path: string): Outcome => ({ kind: "mismatch", path });
const doubtful = (path: string): Outcome => ({ kind: "doubtful", path });

function version(codec: Version["codec"], fields: object): Version {
  return { codec, value: { tank: "A", ...fields } };
}

const withTank = (shape: z.ZodRawShape) => z.object({ tank: z.string(), ...shape });
const json = (shape: z.ZodRawShape, fields: object): Version =>
  version(() => jsonCodec(withTank(shape)), fields);
const msgpack = (shape: z.ZodRawShape, fields: object): Version =>
  version(() => msgpackCodec(withTank(shape)), fields);
const cbor = (shape: z.ZodRawShape, fields: object): Version =>
  version(() => cborCodec(withTank(shape)), fields);
const gzip = ({ codec, value }: Version): Version =>
  version(() => compressedCodec(codec(), "gzip", { thresholdBytes: 0 }), value);

function protobuf(lines: string, fields: object, others = ""): Version {
  const body = `string tank = 1; ${lines}`.replaceAll("; ", ";\n");
  const text = `// a.R\nsyntax = "proto3";\npackage a;\nmessage R {\n${body}\n}\n${others}`;
  return version(() => protobufCodec(messageSchema(text)), { $typeName: "a.R", ...fields });
}

function avro(others: readonly object[], fields: object): Version {
  const schema = {
    type: "record",
    name: "R",
    fields: [{ name: "tank", type: "string" }, ...others],
  };
  return version(() => avroCodec(schema), fields);
}

function capnp(lines: readonly string[], fields: object): Version {
  const head = `struct R {  # ${lines.length} words, 1 pointers`;
  const text = [head, "tank :Text;  # pointer 0", ...lines, "}"].join("\n");
  return version(() => capnpCodec(text), fields);
}

const number = z.number();
const inUnit = (unit: string): z.ZodNumber => z.number().meta({ unit });
const sensors = (pressureUnit: string): z.ZodType =>
  z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("heat"), value: inUnit("°C") }),
    z.object({ kind: z.literal("pressure"), value: inUnit(pressureUnit) }),
  ]);
const inFahrenheit = withTank({ fahrenheit: inUnit("°F") });
const upgrading = z.union([
  withTank({ celsius: inUnit("°C") }),
  inFahrenheit.transform(({ tank, fahrenheit }) => ({
    tank,
    celsius: (Number(fahrenheit) - 32) / 1.8,
  })),
]);
const phases = (...more: string[]): string =>
  `enum Phase {\n${["IDLE", ...more].map((name, at) => `${name} = ${at};\n`).join("")}}`;
const double = (name: string, more?: object): object => ({ name, type: "double", ...more });
const symbols = (...more: string[]): object => ({
  name: "phase",
  type: { type: "enum", name: "Phase", symbols: ["idle", ...more] },
});
const time = (logicalType: string): object => ({ name: "at", type: { type: "long", logicalType } });
const float64 = (name: string, word: number): string =>
  `${name} :Float64;  # from bit ${word * 64}`;

// biome-ignore format: a change is easier to compare with the others in few lines
const changes: readonly Change[] = [
  ["JSON: a new optional field",
    json({ level: number }, { level: 1 }), json({ level: number, ph: number.optional() }, { level: 2, ph: 4 }),
    right({ level: 1 }), right({ level: 2 })],
  ["JSON: a new field with a default",
    json({}, {}), json({ target: number.default(12) }, { target: 4 }),
    right({ target: 12 }), right({})],
  ["JSON: a new required field",
    json({}, {}), json({ level: number }, { level: 2 }),
    refused, right({})],
  ["JSON: a removed required field",
    json({ level: number }, { level: 1 }), json({}, {}),
    right({}), refused],
  ["JSON: a wider range",
    json({ level: number.max(10) }, { level: 1 }), json({ level: number.max(99) }, { level: 50 }),
    right({ level: 1 }), refused],
  ["JSON: a description and a first unit",
    json({ level: number }, { level: 1 }), json({ level: inUnit("l").describe("net") }, { level: 1 }),
    right({ level: 1 })],
  ["JSON: reordered members",
    json({ low: number, high: number }, { low: 1, high: 2 }), json({ high: number, low: number }, { high: 2, low: 1 }),
    right({ low: 1, high: 2 })],
  ["JSON: C becomes °C",
    json({ heat: inUnit("C") }, { heat: 20 }), json({ heat: inUnit("°C") }, { heat: 20 }),
    right({ heat: 20 })],
  ["JSON: °F becomes °C",
    json({ heat: inUnit("°F") }, { heat: 68 }), json({ heat: inUnit("°C") }, { heat: 20 }),
    mismatch("/heat")],
  ["JSON: another unit in an array",
    json({ doses: z.array(inUnit("ml")) }, { doses: [500] }), json({ doses: z.array(inUnit("l")) }, { doses: [0.5] }),
    mismatch("/doses")],
  ["JSON: another unit in one variant",
    json({ sensor: sensors("bar") }, { sensor: { kind: "pressure", value: 1 } }),
    json({ sensor: sensors("kPa") }, { sensor: { kind: "pressure", value: 100 } }),
    mismatch("/sensor/value")],
  ["JSON: an unknown unit",
    json({ sugar: inUnit("°P") }, { sugar: 12 }), json({ sugar: inUnit("SG") }, { sugar: 1.048 }),
    doubtful("/sugar")],
  ["JSON: another default",
    json({ target: number.default(12) }, {}), json({ target: number.default(4) }, {}),
    doubtful("/target")],
  ["JSON: a renamed optional field",
    json({ low: number.optional() }, { low: 1 }), json({ least: number.optional() }, { least: 1 }),
    doubtful("/low"), doubtful("/least")],
  ["JSON: a field moves into an object",
    json({ low: number.optional() }, { low: 1 }),
    json({ band: z.object({ low: number }).optional() }, { band: { low: 1 } }),
    doubtful("/low"), doubtful("/band/low")],
  ["JSON: a field with a default gets another name and type",
    json({ on: z.boolean().default(false) }, { on: true }), json({ mode: z.enum(["on", "off"]).default("off") }, { mode: "on" }),
    doubtful("/on"), doubtful("/mode")],
  ["JSON: a field with a default moves, and gets another name",
    json({ most: number.default(30) }, { most: 20 }),
    json({ band: z.object({ high: number }).default({ high: 30 }) }, { band: { high: 20 } }),
    doubtful("/most"), doubtful("/band")],
  ["JSON: a field with a default moves into an array",
    json({ heat: number.default(4) }, { heat: 20 }),
    json({ probes: z.array(z.object({ heat: number })).default([]) }, { probes: [{ heat: 20 }] }),
    doubtful("/heat"), doubtful("/probes")],
  ["JSON: a field with a default stays beside its successor",
    json({ heat: number.default(4) }, { heat: 20 }), json({ heat: number.optional(), celsius: number.optional() }, { celsius: 20 }),
    right({ heat: 20 }), doubtful("/celsius")],
  ["JSON: an optional field becomes a list",
    json({ hop: z.string().optional() }, { hop: "Saaz" }), json({ hops: z.array(z.string()).optional() }, { hops: ["Saaz"] }),
    doubtful("/hop"), doubtful("/hops")],
  ["JSON: an optional field goes, and an unrelated one comes",
    json({ note: z.string().optional() }, { note: "a" }), json({ hops: z.array(z.string()).optional() }, { hops: [] }),
    right({})],
  ["JSON: an optional field gets a default",
    json({ target: number.optional() }, {}), json({ target: number.default(12) }, { target: 4 }),
    right({ target: 12 }), right({ target: 4 })],
  ["JSON: a new field beside one with a default",
    json({ target: number.default(12) }, { target: 1 }), json({ target: number.default(12), ph: number.optional() }, { target: 4, ph: 4 }),
    right({ target: 1 }), right({ target: 4 })],
  ["JSON: a unit moves into a field",
    json({ heat: inUnit("°C") }, { heat: 20 }), json({ heat: number, unit: z.enum(["°C", "°F"]).default("°C") }, { heat: 68, unit: "°F" }),
    right({ heat: 20, unit: "°C" }), doubtful("/heat")],
  ["JSON: a unit moves into a field with another default",
    json({ heat: inUnit("°C") }, { heat: 20 }), json({ heat: number, heatUnit: z.string().default("°F") }, { heat: 68, heatUnit: "°F" }),
    doubtful("/heat")],
  ["JSON: a renamed value of an enum with a fallback",
    json({ phase: z.enum(["idle", "heat"]).catch("idle") }, { phase: "heat" }),
    json({ phase: z.enum(["idle", "heating"]).catch("idle") }, { phase: "heating" }),
    doubtful("/phase")],
  ["JSON: a number becomes a text",
    json({ batch: number }, { batch: 7 }), json({ batch: z.string() }, { batch: "7" }),
    refused],
  ["JSON: a new enum value",
    json({ phase: z.enum(["idle", "hot"]) }, { phase: "hot" }),
    json({ phase: z.enum(["idle", "hot", "cool"]) }, { phase: "cool" }),
    right({ phase: "hot" }), refused],
  ["JSON: a new value of an enum with a fallback",
    json({ phase: z.enum(["idle", "other"]).catch("other") }, { phase: "idle" }),
    json({ phase: z.enum(["idle", "other", "cool"]).catch("other") }, { phase: "cool" }),
    right({ phase: "idle" }), right({ phase: "other" })],
  ["JSON: a wider range of a number with a fallback",
    json({ level: number.max(10).catch(0) }, { level: 1 }), json({ level: number.max(99).catch(0) }, { level: 50 }),
    right({ level: 1 }), doubtful("/level")],
  ["JSON: a time may have an offset",
    json({ at: z.iso.datetime() }, { at: "2026-01-01T12:00:00Z" }),
    json({ at: z.iso.datetime({ offset: true }) }, { at: "2026-01-01T13:00:00+01:00" }),
    right({ at: "2026-01-01T12:00:00Z" }), refused],
  ["JSON: a union also reads the old shape",
    version(() => jsonCodec(inFahrenheit), { fahrenheit: 50 }), version(() => jsonCodec(upgrading), { celsius: 10 }),
    right({ celsius: 10 }), refused],
  ...harmlessJsonChanges.map(([name, older, newer, field]): Change =>
    [`JSON: ${name}`, json({ field: older }, { field }), json({ field: newer }, { field }), right({ field })]),
  ["compressed JSON: another unit",
    gzip(json({ mass: inUnit("g") }, { mass: 500 })), gzip(json({ mass: inUnit("kg") }, { mass: 0.5 })),
    mismatch("/mass")],

  ["MessagePack: a new optional date",
    msgpack({ level: number }, { level: 1 }), msgpack({ level: number, at: z.date().optional() }, { level: 1, at: new Date(0) }),
    right({ level: 1 })],
  ["MessagePack: a field may be null",
    msgpack({ level: number }, { level: 1 }), msgpack({ level: number.nullable() }, { level: null }),
    right({ level: 1 }), refused],
  ["MessagePack: l/min becomes l/h",
    msgpack({ flow: inUnit("l/min") }, { flow: 1 }), msgpack({ flow: inUnit("L/h") }, { flow: 60 }),
    mismatch("/flow")],
  ["MessagePack: mbar becomes hPa",
    msgpack({ air: inUnit("mbar") }, { air: 990 }), msgpack({ air: inUnit("hPa") }, { air: 990 }),
    right({ air: 990 })],
  ["MessagePack: a renamed required field",
    msgpack({ low: number }, { low: 1 }), msgpack({ least: number }, { least: 1 }),
    doubtful("/low"), doubtful("/least")],
  ["CBOR: another unit in a record",
    cbor({ times: z.record(z.string(), inUnit("s")) }, { times: { boil: 2 } }),
    cbor({ times: z.record(z.string(), inUnit("ms")) }, { times: { boil: 2000 } }),
    mismatch("/times/*")],

  ["Protocol Buffers: a new field",
    protobuf("double actual = 2;", { actual: 20 }), protobuf("double actual = 2; double target = 3;", { actual: 20, target: 4 }),
    right({ actual: 20 })],
  ["Protocol Buffers: reordered lines",
    protobuf("double actual = 2; double target = 3;", { actual: 20, target: 4 }),
    protobuf("double target = 3; double actual = 2;", { actual: 20, target: 4 }),
    right({ actual: 20, target: 4 })],
  ["Protocol Buffers: swapped numbers",
    protobuf("double actual = 2; double target = 3;", { actual: 20, target: 4 }),
    protobuf("double actual = 3; double target = 2;", { actual: 20, target: 4 }),
    mismatch("/actual")],
  ["Protocol Buffers: a renamed field",
    protobuf("double heat = 2;", { heat: 20 }), protobuf("double celsius = 2;", { celsius: 20 }),
    doubtful("/heat"), doubtful("/celsius")],
  ["Protocol Buffers: float becomes double",
    protobuf("float heat = 2;", { heat: 20.5 }), protobuf("double heat = 2;", { heat: 20.5 }),
    mismatch("/heat")],
  ["Protocol Buffers: int32 becomes sint32",
    protobuf("int32 heat = 2;", { heat: 20 }), protobuf("sint32 heat = 2;", { heat: 20 }),
    mismatch("/heat")],
  ["Protocol Buffers: int32 becomes int64",
    protobuf("int32 count = 2;", { count: 7 }), protobuf("int64 count = 2;", { count: 2n ** 40n }),
    right({ count: 7n }), mismatch("/count")],
  ["Protocol Buffers: a field is replaced under the next number",
    protobuf("int32 tenths = 2;", { tenths: 200 }), protobuf("double celsius = 3;", { celsius: 20 }),
    doubtful("/tenths"), doubtful("/celsius")],
  ["Protocol Buffers: a field moves into a message",
    protobuf("string site = 2;", { site: "a" }),
    protobuf("a.Place place = 3;", { place: { $typeName: "a.Place", site: "a" } }, "message Place {\nstring site = 1;\n}"),
    doubtful("/site"), doubtful("/place/site")],
  ["Protocol Buffers: a field becomes repeated",
    protobuf("string tag = 2;", { tag: "a" }), protobuf("repeated string tag = 2;", { tag: ["a", "b"] }),
    right({ tag: ["a"] }), mismatch("/tag")],
  ["Protocol Buffers: a new last enum value",
    protobuf("a.Phase phase = 2;", { phase: 1 }, phases("HOT")), protobuf("a.Phase phase = 2;", { phase: 2 }, phases("HOT", "COOL")),
    right({ phase: 1 }), right({ phase: 2 })],
  ["Protocol Buffers: a new enum value in the middle",
    protobuf("a.Phase phase = 2;", { phase: 1 }, phases("HOT")), protobuf("a.Phase phase = 2;", { phase: 2 }, phases("COOL", "HOT")),
    mismatch("/phase")],

  ["Avro: a new field with a default",
    avro([double("level")], { level: 1 }), avro([double("ph", { default: 7 }), double("level")], { ph: 4, level: 2 }),
    right({ level: 1, ph: 7 }), right({ level: 2 })],
  ["Avro: a new field without a default",
    avro([], {}), avro([double("level")], { level: 2 }),
    refused, right({})],
  ["Avro: reordered fields",
    avro([double("low"), double("high")], { low: 1, high: 2 }), avro([double("high"), double("low")], { low: 1, high: 2 }),
    right({ low: 1, high: 2 })],
  ["Avro: int becomes double",
    avro([{ name: "level", type: "int" }], { level: 1 }), avro([double("level")], { level: 1.5 }),
    right({ level: 1 }), refused],
  ["Avro: a rename with an alias",
    avro([double("low")], { low: 1 }), avro([double("least", { aliases: ["low"] })], { least: 1 }),
    right({ least: 1 }), refused],
  ["Avro: a renamed field with a default",
    avro([double("low", { default: 0 })], { low: 1 }), avro([double("least", { default: 0 })], { least: 1 }),
    doubtful("/low"), doubtful("/least")],
  ["Avro: a field moves into a record",
    avro([double("low", { default: 0 })], { low: 1 }),
    avro([{ name: "band", type: ["null", { type: "record", name: "Band", fields: [double("low")] }], default: null }], { band: { low: 1 } }),
    doubtful("/low"), doubtful("/band/low")],
  ["Avro: a field with a default gets another name and type",
    avro([{ name: "on", type: "boolean", default: false }], { on: true }), avro([double("power", { default: 0 })], { power: 1 }),
    doubtful("/on"), doubtful("/power")],
  ["Avro: another unit",
    avro([double("heat", { unit: "°F" })], { heat: 68 }), avro([double("heat", { unit: "°C" })], { heat: 20 }),
    mismatch("/heat")],
  ["Avro: milliseconds become microseconds",
    avro([time("timestamp-millis")], { at: 1 }), avro([time("timestamp-micros")], { at: 1000 }),
    mismatch("/at")],
  ["Avro: a new enum symbol",
    avro([symbols("hot")], { phase: "hot" }), avro([symbols("cool", "hot")], { phase: "cool" }),
    right({ phase: "hot" }), refused],
  ["compressed Avro: a new field with a default",
    gzip(avro([], {})), gzip(avro([{ name: "note", type: "string", default: "" }], { note: "a".repeat(200) })),
    right({ note: "" }), right({})],

  ["Cap'n Proto: a new field",
    capnp([float64("actual", 0)], { actual: 20 }), capnp([float64("actual", 0), float64("target", 1)], { actual: 20, target: 4 }),
    right({ actual: 20 })],
  ["Cap'n Proto: a new field in front",
    capnp([float64("actual", 0)], { actual: 20 }), capnp([float64("target", 0), float64("actual", 1)], { actual: 20, target: 4 }),
    mismatch("/actual")],
  ["Cap'n Proto: Float32 becomes Int32",
    capnp(["heat :Float32;  # from bit 0"], { heat: 20 }), capnp(["heat :Int32;  # from bit 0"], { heat: 20 }),
    mismatch("/heat")],
  ["Cap'n Proto: a renamed field",
    capnp([float64("heat", 0)], { heat: 20 }), capnp([float64("celsius", 0)], { celsius: 20 }),
    doubtful("/heat"), doubtful("/celsius")],
  ["Cap'n Proto: another default",
    capnp(["count :Int32 = 1;  # from bit 0"], { count: 20 }), capnp(["count :Int32 = 2;  # from bit 0"], { count: 20 }),
    mismatch("/count")],
];

/** One direction of a change. */
export interface Meeting {
  readonly title: string;
  /** A type name, which both directions of a change share. */
  readonly typeName: string;
  readonly direction: "backward" | "forward";
  readonly reader: Version;
  readonly writer: Version;
  readonly outcome: Outcome;
}

export const meetings: readonly Meeting[] = changes.flatMap(
  ([name, older, newer, backward, forward = backward], index): Meeting[] => [
    {
      title: `${name}, new reads old`,
      typeName: `Change${index}`,
      direction: "backward",
      reader: newer,
      writer: older,
      outcome: backward,
    },
    {
      title: `${name}, old reads new`,
      typeName: `Change${index}`,
      direction: "forward",
      reader: older,
      writer: newer,
      outcome: forward,
    },
  ],
);
