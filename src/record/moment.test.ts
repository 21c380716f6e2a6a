// @module-tag long
import { expect, test } from "vitest";
import { goldenEvents } from "../../test/support/record/golden-events.ts";
import { message, reading } from "../../test/support/recording-files.ts";
import { Moment } from "./moment.ts";

function after(...events) {
  const moment = new Moment();
  for (const event of events) moment.add(event);
  return moment.events(0);
}

const kept = { hasKeys: false, isDurable: false, keyCount: 1 };
const type = (fields) => ({ kind: "type", timeMs: 0, topic: reading, sender: "a1", ...fields });
const status = (name) => ({ kind: "status", topic: reading, key: "A", sender: "a1", status: name });
const program = (name) => ({ kind: "program", id: "a1", name: "p", host: "h", status: name });
const sequences = (events) => events.flatMap(({ sequence }) => sequence ?? []);

test("a value without a key is kept if its type is, even if the type comes later", () => {
  expect(sequences(after(message(1), message(2), type({ kept })))).toEqual([2]);
  expect(sequences(after(message(1), type({}), message(2)))).toEqual([]);
  expect(sequences(after(type({ kept }), message(1, { role: "request" })))).toEqual([]);
});

test("values are copies, from the oldest to the newest", () => {
  const events = [message(1, { key: "A" }), message(2, { key: "B" }), message(300, { key: "A" })];
  const moment = new Moment();
  for (const event of events) moment.add(event);
  events[2].payload.fill(0);
  const found = moment.events(0);
  moment.add(message(400, { key: "A" }));
  expect(found.map(({ payload }) => payload)).toEqual([message(2).payload, message(300).payload]);
});

test("a value is fresh again by a status or a new value, and a successor replaces a stale one", () => {
  const stale = [message(1, { key: "A" }), status("silent")];
  expect(after(...stale)).toMatchObject([{ sequence: 1 }, { status: "silent" }]);
  expect(after(...stale, status("fresh"))).toMatchObject([{ sequence: 1 }]);
  expect(after(...stale, status("withdrawn"))).toEqual([]);
  expect(after(...stale, message(2, { key: "A" }))).toMatchObject([{ sequence: 2 }]);
  expect(after(...stale, message(2, { key: "A", sender: "b2" }))).toMatchObject([{ sender: "b2" }]);
});

test("a program that has gone without a kept value is forgotten, with its types", () => {
  expect(after(program("joined"), message(1), type({}), program("closed"))).toEqual([]);
});

test("the events of a moment restore the same moment", () => {
  const events = after(...goldenEvents);
  expect(events).toHaveLength(5);
  expect(after(...events)).toEqual(events);
});

test("kept values beyond the limit are counted", () => {
  const moment = new Moment();
  const event = message(1);
  for (let key = 0; key < 200_003; key += 1) moment.add({ ...event, key: String(key) });
  expect(moment.events(0).at(-1)).toMatchObject({ reason: "state-full", count: 3 });
});
