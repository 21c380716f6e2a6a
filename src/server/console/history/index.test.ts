// @module-tag long
import { expect, test } from "vitest";
import {
  jsonSchemaOf,
  keptByTank,
  openHistory,
  startMs,
  topic,
} from "../../../../test/support/console/events.ts";
import { History } from "./index.ts";

const bytesMax = 2 ** 21;
const slow = "dev.cellar.Slow.json";

test("a fast type stays within the budget, keeps its spike, and evicts nothing of a slow one", () => {
  const { history, queries, send } = openHistory({ bytesMax });
  let mostBytes = 0;
  for (let ms = 0; ms < 100_000; ms += 1) {
    send(ms, { celsius: ms === 777 ? 500 : ms % 10 });
    if (ms % 1000 === 0) send(ms, { bar: ms }, { topic: slow });
    mostBytes = Math.max(mostBytes, history.bytes);
  }
  expect(mostBytes).toBeLessThanOrEqual(bytesMax);
  const kept = queries.messages({ topic: slow, limit: 1000 });
  expect([kept.messages.length, kept.droppedCount]).toEqual([100, 0]);
  expect(queries.plot({ topic: slow, field: "bar", bucketCount: 1000 }).pointCount).toBe(100);
  expect(queries.messages({ topic, limit: 1 }).droppedCount).toBeGreaterThan(50_000);
  const [line] = queries.plot({ topic, field: "celsius", bucketCount: 100 }).lines;
  expect(line.times[line.values.indexOf(500)]).toBe(startMs + 777);
  expect(queries.rows({ rows: [{ topic }], atMs: startMs + 777 })[0].text).toBe("500");
  expect(queries.status({}).thinning).toEqual([
    expect.stringContaining(`dropped to save memory (${topic})`),
    expect.stringContaining("minima and maxima"),
  ]);
});

test("values that arrive out of order stay within the budget, and behind the newest", () => {
  const { history, queries, send } = openHistory({ bytesMax });
  send(0, 4, { key: "A" });
  for (let count = 1; count <= 20_000; count += 1) {
    send(count, 20, { key: "A", sender: count % 2 === 0 ? "b" : "c", olderThan: "a" });
  }
  expect(history.bytes).toBeLessThanOrEqual(bytesMax);
  expect(queries.values({ topic, limit: 1 }).entries).toMatchObject([{ text: "4" }]);
});

test("a slow key keeps its value beside a fast key", () => {
  const { queries, send } = openHistory({ bytesMax });
  send(0, { tank: "A", celsius: 4 }, { key: "A" });
  for (let ms = 1; ms < 30_000; ms += 1) send(ms, { tank: "B", celsius: ms }, { key: "B" });
  const content = { json: '{"tank":"A","celsius":4}' };
  expect(queries.values({ topic, key: "A", limit: 5 }).entries).toMatchObject([{ content }]);
  expect(queries.messages({ topic, key: "A", limit: 5 }).messages).toMatchObject([{ content }]);
});

test.each([
  ["keys", (index) => [{ celsius: 1 }, { key: `key ${index}` }], "were forgotten"],
  ["senders", (index) => [{ celsius: 1 }, { sender: `sender ${index}` }], "were forgotten"],
  ["types", (index) => [{ celsius: 1 }, { topic: `dev.T${index}.json` }], "too many types"],
  ["fields", (index) => [{ [`field${index}`]: 1 }, {}], "fields of a type"],
  ["levels", () => [{ a: { b: { c: { d: { e: { f: 1 } } } } } }, {}], "levels of nesting"],
  ["bytes", (index) => [new Uint8Array(100_000), { key: `${index % 50}` }], "very large"],
])("ever more %s stay within the budget, and the status says so", (_, messageOf, words) => {
  const { history, queries, send } = openHistory({ bytesMax });
  for (let index = 0; index < 3_000; index += 1) send(index, ...messageOf(index));
  expect(history.bytes).toBeLessThanOrEqual(bytesMax);
  expect(queries.status({}).thinning.join()).toContain(words);
});

test("payloads are copied", () => {
  const { queries, send } = openHistory();
  const payload = Buffer.from("12");
  send(0, payload);
  payload.fill(0);
  expect(queries.values({ topic, limit: 1 }).entries[0].content.json).toBe("12");
});

test("a budget that is too small is refused", () => {
  expect(() => new History({ bytesMax: 1000 })).toThrow("at least 1048576");
  expect(() => new History({ bytesMax: Number.NaN })).toThrow("at least 1048576");
});

function briefly({ kind, timeMs, key, name, status, role, topic: about }) {
  return [timeMs - startMs, kind, name ?? key ?? about, status ?? role]
    .filter((each) => each !== undefined)
    .join(" ");
}

test("the events of a span begin with its programs, types and kept values", () => {
  const { history, queries, send, describe, status, program, lose } = openHistory();
  program(0, "a", "cellar", "joined");
  program(0, "b", "visitor", "joined");
  describe(1, { kept: keptByTank, schema: jsonSchemaOf({ type: "object" }) });
  for (const tank of ["A", "B", "C"]) send(2, { tank, celsius: 1 }, { key: tank });
  send(3, 1, { topic: slow });
  status(4, "marked", { key: "B", sinceMs: startMs + 3 });
  status(5, "withdrawn", { key: "C" });
  program(6, "b", "visitor", "closed");
  send(10, { tank: "A", celsius: 2 }, { key: "A" });
  status(10, "expired", { key: "A" });
  send(11, 2, { topic: slow });
  lose(12, 3);
  send(20, { tank: "B", celsius: 3 }, { key: "B" });
  send(21, { tank: "B", celsius: 4 }, { key: "B" });

  const events = [...history.events(startMs + 10, startMs + 20)];
  expect(events.map(briefly)).toEqual([
    "10 program cellar running",
    `10 type ${topic}`,
    "10 message A snapshot",
    "10 message B snapshot",
    "10 status B marked",
    "10 message A message",
    "10 status A expired",
    `11 message ${slow} message`,
    `12 loss ${topic}`,
    "20 message B message",
  ]);
  const copy = openHistory();
  for (const event of events) copy.history.add(event);
  const query = { topic, limit: 10, atMs: startMs + 20 };
  expect(copy.queries.values(query)).toEqual(queries.values(query));
});

test("events are not affected by what arrives while they are read, and report what was dropped", () => {
  const { history, send } = openHistory({ bytesMax });
  const topics = Array.from({ length: 7 }, (_, index) => `dev.T${index}.json`);
  const sendOne = (ms) => send(ms, ms, { topic: topics[(ms * ms) % 7], sequence: ms });
  for (let ms = 0; ms < 1000; ms += 1) sendOne(ms);
  const events = history.events(0, Infinity);
  for (let ms = 1000; ms < 50_000; ms += 1) sendOne(ms);
  expect(Array.from(events, ({ sequence }) => sequence)).toEqual([...new Array(1000).keys()]);

  const later = [...history.events(0, Infinity)];
  const count = later.reduce((sum, each) => sum + (each.count ?? 1), 0);
  expect(later[0]).toMatchObject({ kind: "loss", reason: "history-limit" });
  expect(Math.abs(count - 50_000)).toBeLessThan(50);
});

test("the senders of stored messages count towards the budget", () => {
  const { queries, send } = openHistory({ bytesMax });
  for (let index = 0; index < bytesMax / 2_000; index += 1)
    send(index, { celsius: 1 }, { key: "A", sender: `run ${index}` });
  expect(queries.status({}).thinning.join()).toContain("The oldest messages");
});

test("events keep their fields, also when they move to the start of a span", () => {
  const { history } = openHistory();
  const schema = jsonSchemaOf({ type: "number" });
  const about = { topic, sender: "a", timeMs: startMs };
  const program = {
    kind: "program",
    timeMs: startMs,
    id: "a",
    name: "probe",
    host: "pi",
    status: "running",
  };
  const type = { ...about, kind: "type", schema, kept: keptByTank };
  const value = {
    ...about,
    kind: "message",
    role: "message",
    key: "A",
    payload: Uint8Array.of(52),
    schema,
    sequence: 7,
    sentAtMs: startMs - 5,
    ageMs: 3,
  };
  const status = {
    ...about,
    kind: "status",
    key: "A",
    status: "silent",
    timeMs: startMs + 20,
    sinceMs: startMs + 10,
  };
  const events = [program, type, value, status];
  for (const event of events) history.add(event);
  const timeMs = startMs + 30;
  expect([...history.events(startMs, timeMs)]).toEqual(events);
  const snapshot = { ...value, role: "snapshot", ageMs: undefined };
  expect([...history.events(timeMs, timeMs)]).toEqual(
    [program, type, snapshot, status].map((event) => ({ ...event, timeMs })),
  );
});
