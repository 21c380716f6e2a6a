import { expect, test } from "vitest";
import { KeptFilter } from "./kept-filter.ts";

const about = { timeMs: 0, topic: "dev.Door.json", sender: "9f86d081884c7d65", sequence: 3 };
const message = { ...about, kind: "message", key: "front" };
const status = { ...about, kind: "status", key: "front" };

function passed(...events) {
  const filter = new KeptFilter();
  return events.flatMap((event) => filter.pass(event));
}

test("a message that came without its key is neither repeated nor withdrawn", () => {
  const keyless = { ...message, key: undefined };
  const withdrawal = { ...status, key: undefined, status: "withdrawn", isSuperseded: true };
  expect(passed(keyless, { ...message, role: "snapshot" }, withdrawal)).toEqual([keyless]);
});

test("a stale snapshot gets no second notice, and later ones have no id until the next message", () => {
  const stale = { ...message, stale: { reason: "silent", sinceMs: 0 } };
  const [silent, fresh] = ["silent", "fresh"].map((each) => ({ ...status, status: each }));
  const next = { ...message, sequence: 4 };
  const shown = [stale, { ...fresh, sequence: undefined }, next, silent];
  expect(passed(stale, silent, fresh, next, silent)).toEqual(shown);
});

test("the end of a predecessor is shown only when its successor ends too", () => {
  const closed = { ...status, status: "closed", isSuperseded: true };
  const withdrawn = { ...status, timeMs: 9, sender: "0000000000000002", status: "withdrawn" };
  expect(passed(message, closed)).toEqual([message]);
  expect(passed(message, closed, withdrawn)).toEqual([
    message,
    { ...closed, timeMs: 9 },
    withdrawn,
  ]);
  const fresh = { ...status, status: "fresh" };
  expect(passed(message, closed, fresh, withdrawn)).toEqual([message, withdrawn]);
});

test("a value that returns is printed again only if its end was shown", () => {
  const superseded = { ...status, status: "withdrawn", isSuperseded: true };
  const withdrawn = { ...status, sender: "0000000000000002", status: "withdrawn" };
  const snapshot = { ...message, role: "snapshot" };
  const events = [message, superseded, withdrawn, snapshot];
  expect(passed(...events)).toEqual(events);
  expect(passed(message, superseded, snapshot, withdrawn)).toEqual([message, withdrawn]);
});

test("the value of a silent sender is printed again if it returns after a new sender has ended it", () => {
  const successor = { ...message, sender: "0000000000000002" };
  const events = [
    message,
    { ...status, status: "silent" },
    successor,
    { ...message, role: "snapshot" },
  ];
  expect(passed(...events)).toEqual(events);
});
