/** Which value the console presents as current, and what it claims about it. */
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import {
  jsonSchemaOf,
  keptByTank,
  openHistory,
  startMs,
  topic,
} from "../../../../test/support/console/events.ts";

const lineOf = (queries, field, about = topic) =>
  queries.plot({ topic: about, field, bucketCount: 1000 }).lines[0];
const entriesOf = (queries, query = {}) => queries.values({ topic, limit: 9, ...query }).entries;
const keptOnce = { hasKeys: false, isDurable: false, keyCount: 1 };

test("the example is the value of the key that comes with it", () => {
  const { queries, send } = openHistory();
  for (const [ms, key] of ["kA", "kB", "kC"].entries()) send(ms, ms, { key });
  expect(queries.type({ topic, key: "kB" })).toMatchObject({ example: "1", exampleKey: "kB" });
  expect(queries.type({ topic })).toMatchObject({ example: "2", exampleKey: "kC" });
  expect(queries.type({ topic, key: "kD" }).example).toBeUndefined();
});

test("a schema whose example would be vast or too deep has none", () => {
  const exampleBy = (schema) => {
    const { queries, describe } = openHistory();
    describe(0, { schema });
    return queries.type({ topic }).example;
  };
  const referring = (count, length) =>
    jsonSchemaOf({
      type: "array",
      prefixItems: Array.from({ length: count }, () => ({ $ref: "#/$defs/a" })),
      $defs: { a: { default: "x".repeat(length) } },
    });
  expect(exampleBy(referring(2, 1))).toBe('["x","x"]');
  expect(exampleBy(referring(490, 10_000))?.length).toBeUndefined();
  const text = `{"default":${"[".repeat(20_000)}${"]".repeat(20_000)}}`;
  expect(exampleBy({ notation: "json-schema", text })).toBeUndefined();
});

test.each([
  ["lacks the field", { cone: { other: 1 } }],
  ["lacks its parent", { other: 1 }],
  ["has a number for its parent", { cone: 1 }],
  ["has an object for it", { cone: { celsius: {} } }],
  ["is huge", { cone: { celsius: 5 }, pad: "x".repeat(70_000) }],
])("a plot has a gap when the next message %s, also after it was stale", (_, next) => {
  const { queries, send, describe, status } = openHistory();
  describe(0, { kept: keptOnce });
  send(0, { cone: { celsius: 4 } });
  send(1000, next);
  expect(lineOf(queries, "cone.celsius")).toMatchObject({ values: [4, null], isHeld: false });
  status(2000, "silent");
  status(3000, "fresh");
  send(4000, { cone: { celsius: 6 } });
  expect(lineOf(queries, "cone.celsius")).toMatchObject({ values: [4, null, 6], isHeld: true });
});

test("a compressed payload that is large when unpacked is huge", async () => {
  const { history, queries, send } = openHistory();
  const codec = compressedCodec(jsonCodec(), "gzip");
  const about = { topic: `dev.Thing.${codec.name}` };
  send(0, codec.encode("x".repeat(70_000)), about);
  await history.settled();
  expect(entriesOf(queries, about)).toMatchObject([
    { content: { kind: "huge" }, text: expect.stringMatching(/^compressed, /) },
  ]);
  expect(queries.status({}).thinning.join()).toContain("are not plotted");
});

test("a message without a key gets that of its key field, and does not hide a stale sender", () => {
  const { queries, send, describe, status } = openHistory();
  describe(0, { kept: keptByTank });
  send(0, { tank: "A", celsius: 1 }, { key: "A" });
  send(1, { tank: "A", celsius: 2 }, { sender: "shell" });
  send(1, { tank: "B", celsius: 9 }, { sender: "shell" });
  expect(entriesOf(queries)).toMatchObject([{ key: "A", text: "2" }, { key: "B" }]);
  send(2, { tank: "A", celsius: 3 }, { key: "A" });
  status(3, "silent", { key: "A" });
  status(4, "closed", { sender: "shell" });
  expect(entriesOf(queries)).toMatchObject([
    { text: "3", stale: { reason: "silent" } },
    { text: "9", stale: { reason: "closed" } },
  ]);
});

test.each(["closed", "silent"])("of two programs with one name, one that is %s stays", (end) => {
  const { queries, send, status, program } = openHistory();
  for (const sender of ["a", "b"]) {
    program(0, sender, "shed", "joined");
    send(0, sender, { sender });
  }
  program(60_000, "a", "shed", end);
  status(60_000, end);
  expect(entriesOf(queries)).toMatchObject([{ text: "a", stale: { reason: end } }, { text: "b" }]);
  expect(queries.status({}).silentCount).toBe(end === "silent" ? 1 : 0);
  expect(queries.graph({ topic }).types[0].senders).toHaveLength(end === "silent" ? 2 : 1);
  program(61_000, "c", "shed", "joined");
  send(61_000, "c", { sender: "c" });
  expect(entriesOf(queries)).toMatchObject([{ text: "b" }, { text: "c" }]);
});

test("a snapshot has the age of its timestamp or none, and the position that its event reports", () => {
  const { queries, send, status } = openHistory();
  const sentAtMs = startMs - 3_600_000;
  send(0, 1, { key: "A" });
  send(1000, 2, { key: "A", sender: "b", role: "snapshot", sentAtMs, olderThan: "a" });
  send(2000, 3, { key: "A", sender: "c", role: "snapshot", olderThan: "b" });
  expect(entriesOf(queries)).toMatchObject([{ text: "1", timeMs: startMs }]);
  status(3000, "withdrawn", { key: "A" });
  expect(entriesOf(queries)).toMatchObject([{ text: "2", timeMs: sentAtMs }]);
  status(4000, "withdrawn", { key: "A", sender: "b" });
  expect(entriesOf(queries)).toMatchObject([{ text: "3", isAgeUnknown: true }]);
  expect(queries.plot({ topic, field: "", bucketCount: 1000 }).lines).toMatchObject([
    { label: "A · a", values: [1, null] },
    { label: "A · b", values: [2, null] },
    { label: "A · c", values: [3], isHeld: true },
  ]);
});

test("a corrected order holds from its event on, also in the events of the history", () => {
  const { history, queries, send, status } = openHistory();
  send(0, 4, { key: "A" });
  send(1000, 20, { key: "A", sender: "b" });
  status(2000, "fresh", { key: "A", sender: "b", olderThan: "a" });
  send(3000, 21, { key: "A", sender: "b", olderThan: "a" });
  send(4000, 22, { key: "A", sender: "b" });
  const copy = openHistory();
  for (const event of history.events(startMs, startMs + 4000)) copy.history.add(event);
  for (const each of [queries, copy.queries]) {
    const at = (ms) => entriesOf(each, { atMs: startMs + ms })[0].text;
    expect([1500, 2500, 3500, 4500].map(at)).toEqual(["20", "4", "4", "22"]);
  }
  const opening = [...history.events(startMs + 3500, startMs + 3500)];
  expect(opening.map(({ sender }) => sender)).toEqual(["b", "a"]);
});

test("the row of a type without keys has the newest value of all senders", () => {
  const { queries, send } = openHistory();
  send(0, 4, { role: "snapshot" });
  send(1, 20, { sender: "b", role: "snapshot", olderThan: "a" });
  expect(queries.rows({ rows: [{ topic }] })).toMatchObject([{ text: "4" }]);
});

test("a value whose status has been dropped from the history is not shown as fresh", () => {
  const { queries, send, status } = openHistory();
  send(0, 1, { key: "A" });
  for (let count = 1; count <= 300; count += 1) {
    status(10 * count, count % 2 === 1 ? "silent" : "fresh", { key: "A" });
  }
  const at = (ms) => entriesOf(queries, { atMs: startMs + ms }).map(({ stale }) => stale?.reason);
  expect([5, 15, 2995, 3000].map(at)).toEqual([[undefined], [], ["silent"], [undefined]]);
});

test("a rounded value comes with all its digits", () => {
  const { queries, send } = openHistory();
  send(0, { latitude: 52.5200081234 });
  expect(entriesOf(queries)).toMatchObject([{ text: "52.52", exactText: "52.5200081234" }]);
});

test("a withdrawn key is back when another sender sends it", () => {
  const { queries, send, status } = openHistory();
  const keys = () => entriesOf(queries).map(({ key }) => key);
  send(0, 1, { key: "A" });
  send(0, 2, { key: "B", sender: "b" });
  status(1000, "withdrawn", { key: "A" });
  expect(keys()).toEqual(["B"]);
  send(2000, 3, { key: "A", sender: "b" });
  expect(keys()).toEqual(["A", "B"]);
});

test("each field keeps its decimals on its card and at the end of its line", () => {
  const { queries, send } = openHistory();
  send(0, { celsius: 11.9, gravity: 1.051 }, { key: "A" });
  send(1_000, { celsius: 12, gravity: 1.05 }, { key: "A" });
  send(1_000, { celsius: 7 }, { key: "B" });
  const textsOf = (field) => entriesOf(queries, { field }).map(({ text }) => text);
  expect(textsOf(undefined)).toEqual(["12.0", "7"]);
  expect(textsOf("gravity")).toEqual(["1.050", "–"]);
  expect(textsOf("unknown")).toEqual(["–", "–"]);
  expect(lineOf(queries, "celsius").lastText).toBe("12.0");
  expect(lineOf(queries, "gravity").lastText).toBe("1.050");
});

test("a value that a stream redelivers after a newer one is listed, but is not current", () => {
  const { history, queries, send, status } = openHistory();
  const stored = (ms, sequence) => ({ key: "A", sequence, storedAtMs: startMs + ms });
  const currentAt = (ms) => entriesOf(queries, { atMs: startMs + ms })[0];
  send(0, 1, stored(0, 1));
  send(8000, 3, stored(8000, 3));
  send(30_000, 2, stored(1000, 2));
  expect(currentAt(30_000)).toMatchObject({ text: "3" });
  expect([...history.events(startMs, Infinity)]).toHaveLength(3);
  status(31_000, "silent", { key: "A" });
  const silent = currentAt(31_000);
  send(32_000, 2, stored(1000, 2));
  expect(currentAt(32_000)).toEqual(silent);
  // A sender that starts its numbers again is not held back.
  send(33_000, 4, stored(33_000, 1));
  expect([currentAt(30_000).text, currentAt(33_000).text]).toEqual(["3", "4"]);
});

test.each([
  ["a snapshot", { role: "snapshot" }, {}],
  ["a snapshot of a stream's sender", { role: "snapshot" }, { storedAtMs: startMs }],
  ["a message on a quicker path", {}, {}],
])("a backlog that %s has overtaken is listed, but is not current", (_, newer, older) => {
  const { history, queries, send } = openHistory({ isLive: true });
  send(1000, 3, { key: "A", sequence: 3, ...newer });
  for (const number of [1, 2]) {
    send(1000 + number, number, { key: "A", sequence: number, ...older });
    expect(entriesOf(queries)).toMatchObject([{ text: "3" }]);
  }
  expect([...history.events(startMs, Infinity)]).toHaveLength(3);
  send(2000, 4, { key: "A", sequence: 4, ...older });
  expect(entriesOf(queries)).toMatchObject([{ text: "4" }]);
});

test("an overtaken message does not bring a withdrawn key back", () => {
  const { queries, send, status } = openHistory({ isLive: true });
  send(0, 3, { key: "A", sequence: 3, role: "snapshot" });
  status(1, "withdrawn", { key: "A" });
  send(2, 1, { key: "A", sequence: 1 });
  expect(entriesOf(queries)).toEqual([]);
});

test("in a recording, a sleeper's latest reading is current, although an earlier one has a higher number", () => {
  const { queries, send } = openHistory();
  send(0, 1, { key: "A", sequence: 5 });
  send(1000, 2, { key: "A", sequence: 4 });
  expect(entriesOf(queries)).toMatchObject([{ text: "2" }]);
});
