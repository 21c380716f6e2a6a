/** Values of different senders, keys or units share no line or label, except for the senders of a durable value. */
import { expect, test } from "vitest";
import {
  jsonSchemaOf,
  keptByTank,
  openHistory,
  startMs,
  topic,
} from "../../../../test/support/console/events.ts";
import { limits } from "../history/limits.ts";
import { Context } from "./context.ts";
import { plotSteps } from "./plot.ts";

const schemaIn = (unit) => jsonSchemaOf({ properties: { degrees: { type: "number", unit } } });
const plotOf = (queries, query = {}) =>
  queries.plot({ topic, field: "degrees", bucketCount: 5000, ...query });
const linesOf = (queries, query = {}) =>
  plotOf(queries, query).lines.map(({ label, unit, values }) => [label, unit, values]);
const cardsOf = (queries, query = {}) =>
  queries
    .values({ topic, limit: 9, ...query })
    .entries.map(({ name, text, unit }) => [name, text, unit].filter(Boolean).join(" "));

test("each value has the unit of its own sender, or none", () => {
  const { queries, send, describe } = openHistory();
  describe(0, { schema: schemaIn("°C"), kept: keptByTank });
  send(1, { tank: "A", degrees: 20 }, { key: "A" });
  send(2, { tank: "B", degrees: 68 }, { key: "B", sender: "b", schema: schemaIn("°F") });
  describe(3, { sender: "b", schema: schemaIn("°F"), kept: keptByTank });
  send(4, { tank: "C", degrees: 293 }, { key: "C", sender: "c" });
  expect(cardsOf(queries)).toEqual(["20 °C", "68 °F", "293"]);
  expect(queries.rows({ rows: [{ topic, key: "A" }] })).toMatchObject([{ unit: "°C" }]);
  expect(linesOf(queries)).toEqual([
    ["A", "°C", [20]],
    ["B", "°F", [68]],
    ["C", undefined, [293]],
  ]);
  expect(plotOf(queries).field.unit).toBeUndefined();
  expect(plotOf(queries, { key: "B" }).field.unit).toBe("°F");
  expect(queries.type({ topic }).fields).toEqual([{ path: "degrees" }]);
});

test.each([
  ["a restart", "b", (unit) => [{ schema: schemaIn(unit) }, {}]],
  ["a new schema", "a", (unit) => [{ schema: schemaIn(unit) }, {}]],
  ["a member called unit", "a", (unit) => [{}, { unit }]],
])("old values keep their unit when %s changes it", (_, sender, inUnit) => {
  const { queries, send, describe, program, status } = openHistory();
  program(0, "a", "probe", "joined");
  describe(0, { ...inUnit("°C")[0], kept: keptByTank });
  send(1000, { degrees: 20, ...inUnit("°C")[1] }, { key: "A" });
  if (sender === "b") status(2000, "closed", { key: "A" });
  program(2000, "b", "probe", "joined");
  describe(2000, { ...inUnit("°F")[0], kept: keptByTank, sender });
  send(3000, { degrees: 68, ...inUnit("°F")[1] }, { key: "A", sender });
  expect(linesOf(queries)).toEqual([
    ["A · °C", "°C", [20, null]],
    ["A · °F", "°F", [68]],
  ]);
  expect([cardsOf(queries, { atMs: startMs + 1500 }), cardsOf(queries)]).toEqual([
    ["20 °C"],
    ["68 °F"],
  ]);
});

test("a sender that alternates between two units has one line for each", () => {
  const { history, queries, send } = openHistory();
  const versions = [schemaIn("°C"), schemaIn("°F")];
  for (const [ms, degrees] of [20, 68, 21, 70].entries()) {
    send(1_000 * ms, { degrees }, { schema: versions[ms % 2] });
  }
  expect(linesOf(queries).map(([, unit, values]) => [unit, values])).toEqual([
    ["°C", [20, 21]],
    ["°F", [68, 70]],
  ]);
  expect(cardsOf(queries, { atMs: startMs + 2_500 })).toEqual(["21 °C"]);
  const replayed = [...history.events(0, Infinity)].map(({ schema }) => schema);
  expect(replayed).toEqual([...versions, ...versions]);
});

test("a program that restarts continues its line, however often, and a second copy has its own", () => {
  const { history, queries, send, describe, program } = openHistory();
  const run = (index, isClosed) => {
    const [ms, sender] = [60_000 * index, `run ${index}`];
    program(ms, sender, "cron", "joined");
    send(
      ms,
      { degrees: index, tank: index % 2 === 0 ? "A" : "B" },
      { sender, schema: schemaIn("°C") },
    );
    describe(ms + 1, { sender, schema: schemaIn("°C") });
    if (isClosed) program(ms + 2, sender, "cron", "closed");
  };
  for (let index = 0; index < 400; index += 1) run(index, true);
  const all = [...new Array(400).keys()];
  expect(linesOf(queries)).toEqual([["cron", "°C", all]]);
  expect(linesOf(queries, { by: "tank" })[1]).toEqual([
    "B",
    "°C",
    all.filter((each) => each % 2 === 1),
  ]);
  expect(history.types.get(topic).plots.tracks.get(undefined).length).toBeLessThanOrEqual(17);
  run(400, false);
  run(401, false);
  expect(plotOf(queries).lines.map(({ label, values }) => [label, values.at(-1)])).toEqual([
    ["cron · 1", 400],
    ["cron · 2", 401],
  ]);
});

test("a text field that varies within a line is offered, and splits lines and cards", () => {
  const { queries, send } = openHistory();
  for (let ms = 0; ms < 100; ms += 1) {
    send(ms, { site: "north", id: `a${ms}`, tank: "A", degrees: 11.4 });
    send(ms, { site: "north", id: `b${ms}`, tank: "B", degrees: 19.8 });
  }
  expect(plotOf(queries)).toMatchObject({ splitFields: ["tank"], lineCount: 1 });
  expect(plotOf(queries, { by: "tank" }).splitFields).toEqual(["tank"]);
  expect(linesOf(queries, { by: "tank" })).toEqual([
    ["A", undefined, new Array(100).fill(11.4)],
    ["B", undefined, new Array(100).fill(19.8)],
  ]);
  for (const atMs of [undefined, startMs + 50.5]) {
    expect(cardsOf(queries, { by: "tank", atMs })).toEqual(["A 11.4", "B 19.8"]);
  }
  for (const by of ["id", "unknown"]) expect(plotOf(queries, { by }).pointCount).toBe(200);
});

test("a kept value is not held across the part of a log that is still loading", () => {
  const contexts = [0, 3_600_000].map((ms) => {
    const { history, describe, send } = openHistory();
    describe(ms, { kept: keptByTank });
    send(ms, { tank: "A", celsius: ms === 0 ? 4 : 20 }, { key: "A" });
    return new Context(history, undefined, undefined);
  });
  const span = { fromMs: startMs, toMs: startMs + 3_600_000, widthMs: 1000 };
  const steps = plotSteps(contexts, { topic, field: "celsius", bucketCount: 9 }, span);
  let step = steps.next();
  while (!step.done) step = steps.next();
  expect(step.value.lines).toMatchObject([{ values: [4, null, 20] }]);
});

test("the senders of a durable value share one line, with the value in force", () => {
  const { queries, send, describe, program, status } = openHistory();
  const key = "A";
  program(0, "a", "thermostat", "joined");
  describe(0, { kept: { ...keptByTank, isDurable: true } });
  send(1000, { degrees: 18 }, { key });
  send(2000, { degrees: 2 }, { key, sender: "store" });
  status(3000, "closed", { key });
  program(3000, "a", "thermostat", "closed");
  program(4000, "b", "thermostat", "joined");
  send(4000, { degrees: 18 }, { key, sender: "b", role: "snapshot", olderThan: "store" });
  status(5000, "replaced", { key, sender: "b" });
  expect(plotOf(queries).lines).toMatchObject([{ label: "A", values: [18, 2], isHeld: true }]);
  status(5999, "replaced", { key, sender: "store" });
  send(6000, { degrees: 18 }, { key, sender: "b" });
  status(7000, "silent", { key, sender: "b" });
  expect(plotOf(queries).lines).toMatchObject([
    { values: [18, 2, 18, null], stale: { reason: "silent" } },
  ]);
});

test("a sensor that connects for each reading has one line, and nothing is reported as thinned", () => {
  const { history, queries, send, program, status } = openHistory();
  for (let index = 0; index < 2_100; index += 1) {
    const [ms, sender] = [1_000 * index, `run ${index}`];
    program(ms, sender, "cron", "joined");
    send(ms, { degrees: index }, { sender, key: "A" });
    status(ms + 5, "closed", { sender, key: "A" });
    program(ms + 5, sender, "cron", "closed");
  }
  expect(plotOf(queries)).toMatchObject({ lineCount: 1, pointCount: 2_100 });
  expect(history.thinning.sentences()).toEqual([]);
});

test.each([true, false])("1,000 devices each have a line (keys: %s)", (hasKeys) => {
  const { history, queries, send, program } = openHistory();
  for (let index = 0; index < 1_000; index += 1) {
    const sender = `device ${index}`;
    program(index, sender, sender, "joined");
    send(index, { degrees: index }, { sender, key: hasKeys ? sender : undefined });
  }
  expect(plotOf(queries).lineCount).toBe(1_000);
  expect(history.thinning.sentences()).toEqual([]);
});

test.each([
  ["no gap if its queue continues at the usual time", 3_000, [1, 2, 3]],
  ["a gap if its queue has dropped a reading", 4_000, [1, 2, null, 3]],
])("a client's outage leaves %s", (_, sentMs, values) => {
  const { queries, send, status } = openHistory();
  const key = "A";
  send(1_000, { degrees: 1 }, { key, sequence: 0 });
  send(2_000, { degrees: 2 }, { key, sequence: 1 });
  status(2_100, "connection-lost", { key });
  send(9_000, { degrees: 2 }, { key, sequence: 3, role: "snapshot" });
  send(9_000, { degrees: 3 }, { key, sequence: 4, ageMs: 9_000 - sentMs });
  expect(plotOf(queries).lines).toMatchObject([{ values }]);
});

test("a sender that the history has forgotten continues its own value", () => {
  const { queries, send, describe, status } = openHistory();
  describe(0, { schema: schemaIn("°C"), kept: keptByTank });
  send(1, { degrees: 20 }, { key: "A" });
  for (let index = 0; index < limits.sendersMax; index++)
    describe(2, { sender: `device ${index}`, kept: keptByTank });
  send(3, { degrees: 21 }, { key: "A" });
  status(4, "closed", { key: "A" });
  expect(cardsOf(queries)).toEqual(["21 °C"]);
  expect(linesOf(queries)).toHaveLength(1);
});

test.each([
  ["its queue has the next reading", 30_000, true, [1, 2, 3]],
  ["a reading is missing", 40_000, true, [1, 2, null, 3]],
  ["it had no queue", 30_000, undefined, [1, 2, null, 3]],
])("a client's line across a restart of its server, if %s", (_, nextMs, isBackdated, values) => {
  const { queries, send, describe, program, status } = openHistory();
  program(0, "a", "probe", "running");
  describe(0, { kept: keptByTank });
  for (const degrees of [1, 2]) send(10_000 * degrees, { tank: "A", degrees }, { key: "A" });
  program(21_000, "a", "probe", "closed");
  status(21_000, "closed", { key: "A" });
  program(nextMs, "b", "probe", "running", { isOwnClient: true, isBackdated });
  send(nextMs, { tank: "A", degrees: 3 }, { key: "A", sender: "b" });
  expect(linesOf(queries)).toEqual([["A", undefined, values]]);
});
