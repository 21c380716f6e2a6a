import { bytesCodec } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { expect, test } from "vitest";
import {
  jsonSchemaOf,
  keptByTank,
  openHistory,
  startMs,
  topic,
} from "../../../../test/support/console/events.ts";

const rowOf = (queries, row = { topic }, atMs?: number) => queries.rows({ rows: [row], atMs })[0];
const linesOf = (queries, field, about = topic) =>
  queries.plot({ topic: about, field, bucketCount: 1000 }).lines;

test("a type is in the tree, described and plotted with its first message", () => {
  const { queries, send } = openHistory();
  const { version } = queries.tree({ search: "" });
  expect(queries.type({ topic })).toBeNull();
  send(0, { celsius: 11.4 });
  const tree = queries.tree({ search: "", version });
  expect(tree.types).toMatchObject([{ topic, namespace: "dev.cellar", name: "Temperature" }]);
  expect(queries.type({ topic })).toMatchObject({
    readability: "json",
    fields: [{ path: "celsius" }],
  });
  expect(linesOf(queries, "celsius")).toMatchObject([{ times: [startMs], values: [11.4] }]);
  send(1, { celsius: 11.5 });
  expect(queries.tree({ search: "", version: tree.version })).toBeNull();
});

test.each([
  [{ id: 7, seq: 1, sentAt: 5, when: startMs, heat: 1450.04 }, { text: "1,450.04" }],
  [
    { name: "Probe", min: 0, value: 9.81, unit: "°C" },
    { text: "9.81", unit: "°C" },
  ],
  [
    { seq: 1, isOpen: true },
    { text: "open", isStep: true },
  ],
  [{ id: 3, text: "Tank B above 19.5 °C" }, { text: "Tank B above 19.5 °C" }],
  [{ step: "mash out" }, { text: "mash out" }],
  [{ value: null, unit: "%" }, { text: "no value" }],
  [0.82, { text: "0.82" }],
  ["hello", { text: "hello" }],
  [[], { text: "[]" }],
])("the row of %j", (value, row) => {
  const { queries, send } = openHistory();
  send(0, value);
  expect(rowOf(queries)).toMatchObject(row);
});

test("units, descriptions and the order of states come from the schema of the messages", () => {
  const { queries, send } = openHistory();
  const celsius = {
    anyOf: [{ type: "number", unit: "°C" }, { type: "null" }],
    description: "Cone",
  };
  const properties = { mode: { enum: ["off", "cool", "heat"] }, cone: { $ref: "#/$defs/cone" } };
  const schema = jsonSchemaOf({ properties, $defs: { cone: { properties: { celsius } } } });
  send(0, { mode: "heat", load: 3, cone: { celsius: 4 } }, { schema });
  send(1, { mode: "off", load: 3, cone: { celsius: 5 } }, { schema });
  expect(queries.type({ topic }).fields).toEqual([
    { path: "cone.celsius", unit: "°C", description: "Cone" },
    { path: "load" },
    { path: "mode", states: ["off", "cool", "heat"] },
  ]);
  expect(linesOf(queries, "mode")[0].values).toEqual([2, 0]);
});

test("the sparkline of a sensor that reports each minute shows its last hour", () => {
  const { queries, send } = openHistory();
  for (let minute = 0; minute <= 180; minute++) send(minute * 60_000, minute);
  const { spark } = rowOf(queries);
  expect(new Set(spark).size).toBe(30);
  expect([Math.round(spark[0] / 10), spark.at(-1)]).toEqual([12, 180]);
});

test("special field names and malformed schemas are harmless", () => {
  const { queries, send, describe } = openHistory();
  describe(0, {
    schema: jsonSchemaOf({ $ref: "#", anyOf: [{ $ref: "#/__proto__" }], properties: 5 }),
  });
  send(0, Buffer.from('{"__proto__":{"polluted":1},"constructor":2}'), { key: "__proto__" });
  describe(1, { sender: "b", schema: { notation: "json-schema", text: "{" } });
  expect(queries.type({ topic }).fields).toEqual([
    { path: "constructor" },
    { path: "__proto__.polluted" },
  ]);
  expect(rowOf(queries, { topic, key: "__proto__" }).text).toBe("2");
  expect({}.polluted).toBeUndefined();
});

test("scrubbing shows values, staleness and keys as they were, and plots have the gaps", () => {
  const { queries, send, describe, status, program } = openHistory();
  program(0, "a", "shed", "running");
  describe(0, { kept: keptByTank });
  send(0, { tank: "A", percent: 70 }, { key: "A" });
  send(1000, { tank: "A", percent: 71 }, { key: "A" });
  send(1000, { tank: "B", percent: 5 }, { key: "B" });
  status(6000, "silent", { key: "A", sinceMs: startMs + 2000 });
  status(7000, "withdrawn", { key: "B" });
  status(9000, "fresh", { key: "A" });

  const countAt = (ms) => rowOf(queries, { topic }, startMs + ms).text;
  expect([500, 6500, 8000].map(countAt)).toEqual(["1 key", "2 keys", "1 key"]);
  const rowAt = (ms) => rowOf(queries, { topic, key: "A" }, startMs + ms);
  expect([500, 6500, 9000].map(rowAt)).toMatchObject([
    { text: "70", tone: "value" },
    { text: "71", tone: "stale" },
    { text: "71", tone: "value" },
  ]);
  expect(rowAt(6500).spark.at(-1)).toBeNull();
  const stale = { reason: "silent", sinceMs: startMs + 2000 };
  expect(queries.values({ topic, limit: 1, atMs: startMs + 6500 })).toMatchObject({
    entries: [{ key: "A", senderName: "shed", stale }],
    totalCount: 2,
  });
  expect(linesOf(queries, "percent")).toMatchObject([
    { label: "A", values: [70, 71, null, 71], isHeld: true },
    { label: "B", values: [5, null], isHeld: false },
  ]);
  const then = queries.plot({ topic, field: "percent", toMs: startMs + 6500, bucketCount: 100 });
  expect(then.lines[0]).toMatchObject({ isHeld: false, stale: { ...stale, senderName: "shed" } });
});

test("a first message that arrives without its key does not become a key of its own", () => {
  const { queries, send, describe } = openHistory();
  send(0, { tank: "A", celsius: 1 });
  describe(1, { kept: keptByTank });
  send(2, { tank: "A", celsius: 2 }, { key: "A" });
  expect(rowOf(queries).text).toBe("1 key");
  expect(queries.values({ topic, limit: 9 }).entries).toMatchObject([{ key: "A" }]);
  expect(linesOf(queries, "celsius")).toMatchObject([{ label: "A" }]);
  expect(queries.messages({ topic, limit: 9 }).messages).toHaveLength(2);

  send(3, { tank: "B", celsius: 3 }, { sender: undefined });
  send(4, { celsius: 4 }, { sender: "c" });
  expect(queries.type({ topic })).toMatchObject({ keys: ["A", "B"], keyCount: 2 });
  expect(linesOf(queries, "celsius").map(({ label }) => label)).toEqual(["c", "A", "B"]);
});

test("a pause far longer than usual is a gap, unless the value is kept", () => {
  const gapsOf = (kept) => {
    const { queries, send, describe } = openHistory();
    describe(0, { kept });
    for (const second of [0, 1, 2, 3, 4, 5, 8, 60, 61]) send(1000 * second, second);
    return linesOf(queries, "")[0].values;
  };
  expect(gapsOf(undefined)).toEqual([0, 1, 2, 3, 4, 5, 8, null, 60, 61]);
  expect(gapsOf({ ...keptByTank, hasKeys: false })).not.toContain(null);
});

test("the value of a restarted program replaces that of its predecessor", () => {
  const { queries, send, status, program } = openHistory();
  program(0, "a", "shed", "running");
  send(0, 1, { role: "snapshot" });
  send(0, 1, { topic: "dev.Keyed.json", key: "A" });
  program(1, "a", "shed", "silent");
  status(1, "silent");
  status(1, "silent", { topic: "dev.Keyed.json", key: "A" });
  expect(queries.status({})).toMatchObject({ programCount: 1, silentCount: 1 });
  program(2, "b", "shed", "joined");
  send(2, 2, { sender: "b" });
  send(2, 2, { topic: "dev.Keyed.json", key: "A", sender: "b" });
  status(3, "withdrawn", { topic: "dev.Keyed.json", key: "A", sender: "b" });
  expect(queries.values({ topic, limit: 9 }).entries).toMatchObject([{ text: "2" }]);
  expect(queries.values({ topic: "dev.Keyed.json", limit: 9 }).entries).toEqual([]);
  expect(queries.status({})).toMatchObject({ programCount: 1, silentCount: 0 });
});

const avroOf = (...fields) => avroCodec({ type: "record", name: "Reading", fields });
const protoText = '// Reading\nsyntax = "proto3";\n\nmessage Reading {\n  int64 level = 1;\n}\n';

test.each([
  ["msgpack", () => msgpackCodec(), { level: 7 }],
  ["cbor", () => cborCodec(), { level: 7 }],
  ["avro", () => avroOf({ name: "level", type: "long" }), { level: 7 }],
  ["protobuf", () => protobufCodec(messageSchema(protoText)), { $typeName: "Reading", level: 7n }],
  [
    "capnp",
    () => capnpCodec("struct Reading {  # 1 words, 0 pointers\n  level :Int32;  # from bit 0\n}"),
    { level: 7 },
  ],
  [
    "compressed json",
    () => compressedCodec(jsonCodec(), "gzip", { thresholdBytes: 0 }),
    { level: 7, pad: " ".repeat(900) },
  ],
])(
  "a %s message that precedes the loading of its codec is decoded later",
  async (_, codecOf, value) => {
    const { history, queries, send, status } = openHistory();
    const codec = codecOf();
    const about = { topic: `dev.Reading.${codec.name}` };
    send(0, codec.encode(value), { ...about, schema: codec.schema });
    status(1, "marked", about);
    await history.settled();
    expect(queries.type(about).readability).toBe("json");
    expect(linesOf(queries, "level", about.topic)[0].values).toEqual([7, null]);
    expect(rowOf(queries, about).text).toBe("7");
  },
);

test("each message is decoded by its own schema, and by no other", async () => {
  const { history, queries, send, describe } = openHistory();
  const about = { topic: "dev.Reading.avro", key: "A" };
  const [level, flow] = ["level", "flow"].map((name) => ({ name, type: "int" }));
  const [old, current] = [avroOf(level), avroOf(flow, level)];
  describe(0, { ...about, schema: old.schema });
  await history.settled();
  const payload = current.encode({ flow: 9, level: 1 });
  send(500, payload, { ...about, schemaId: "0123456789abcdef" });
  expect(queries.messages({ ...about, limit: 1 }).messages[0].content.why).toContain("schema");
  send(1000, payload, { ...about, sender: "b", schema: current.schema });
  send(2000, old.encode({ level: 2 }), about);
  await history.settled();
  expect(linesOf(queries, "level", about.topic).map(({ values }) => values)).toEqual([[1], [2]]);
  expect(queries.messages({ ...about, limit: 1 }).messages).toMatchObject([
    { content: { json: '{"level":2}' }, previousJson: '{"flow":9,"level":1}' },
  ]);
});

const why = (words) => ({ kind: "bytes", why: expect.stringContaining(words) });

test.each(
  [
    [
      "json_xchacha20-poly1305",
      new Uint8Array(2100),
      "encrypted",
      { kind: "bytes" },
      "encrypted, 2.1 kB",
    ],
    ["avro", Uint8Array.of(2), "no-schema", why("schema"), "no schema, 1 B"],
    [bytesCodec.name, Uint8Array.of(255), "unknown-codec", { ...why("bytes"), hex: "ff" }, "1 B"],
    ["json", Buffer.from("{"), "json", why("cannot be decoded"), "undecodable, 1 B"],
    ["json_gzip", Uint8Array.of(1, 2), "json", why("cannot be decoded"), "undecodable, 2 B"],
    ["json", "x".repeat(3e6), "json", { kind: "huge", start: `"${"x".repeat(1023)}` }, "3 MB"],
    [
      "json",
      Buffer.from("[9007199254740993]"),
      "json",
      { json: "[9007199254740993]" },
      "9.007e+15",
    ],
  ].map(([codec, payload, readability, content, text]) => ({
    codec,
    payload,
    readability,
    content,
    text,
  })),
)("a payload of $codec reads $text", async ({ codec, payload, readability, content, text }) => {
  const { history, queries, send } = openHistory();
  const about = { topic: `dev.Thing.${codec as string}` };
  send(0, payload, about);
  await history.settled();
  expect(queries.type(about).readability).toBe(readability);
  expect(queries.values({ ...about, limit: 1 }).entries).toMatchObject([{ content, text }]);
});

test("a schema that cannot be loaded is reported with the reason", async () => {
  const { history, queries, send, describe } = openHistory();
  const about = { topic: "dev.Thing.avro" };
  describe(0, { ...about, schema: { notation: "avro", text: "{" } });
  send(0, Uint8Array.of(2), about);
  await history.settled();
  expect(queries.type(about).readability).toBe("unknown-codec");
  expect(queries.values({ ...about, limit: 1 }).entries[0].content).toMatchObject(why("not JSON"));
});

test.each([
  ["temp", [undefined]],
  ["dev.>", [undefined, undefined]],
  ["dev.*.Alert", [undefined]],
  ["dev.*", []],
  ["north", ["key North"]],
  ["celsius", ["field celsius"]],
  ["severity", ["field severity"]],
  ["shed cels", ["program shed, field celsius"]],
  ["(", []],
])("the search for %s", (search, matches) => {
  const { queries, send, describe, program } = openHistory();
  program(0, "a", "shed", "running");
  send(0, { celsius: 1 }, { key: "North" });
  const schema = jsonSchemaOf({ properties: { severity: {} } });
  describe(0, { topic: "dev.office.Alert.json", sender: undefined, schema });
  expect(queries.tree({ search }).types.map(({ match }) => match)).toEqual(matches);
});

test("timeline, graph, status and code work from events alone", async () => {
  const { queries, send, describe, program, lose } = openHistory();
  program(0, "a", "shed", "running");
  describe(0, {
    schema: jsonSchemaOf({ type: "object", properties: { celsius: { type: "number" } } }),
  });
  for (let ms = 0; ms < 10_000; ms += 100) send(ms, { celsius: 1 });
  lose(10_000, 2);
  lose(10_001, 1);
  program(20_000, "a", "shed", "silent");
  expect(queries.status({})).toMatchObject({
    isRecording: true,
    nowMs: startMs + 20_000,
    lostCount: 3,
  });
  expect(queries.timeline({ bucketCount: 4 })).toMatchObject({
    counts: [50, 50, 0, 0],
    marks: [{ text: "3 messages lost" }, { text: "shed fell silent", isWarning: true }],
  });
  expect(queries.graph({ atMs: startMs + 7000 }).types[0].senders).toEqual([
    { program: "a", perSecond: 10, state: "ok" },
  ]);
  expect(queries.graph({ topic })).toMatchObject({
    programs: [{ name: "shed", silentSinceMs: startMs + 20_000 }],
    types: [{ senders: [{ state: "silent" }] }],
  });
  expect(await queries.why({ topic })).toEqual([]);
  expect(await queries.code({})).toContain("celsius");
});
