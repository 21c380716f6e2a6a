import { describe, expect, test } from "vitest";
import { SubscriberView } from "./subscriber-view.ts";

const arrival = (sender, sequence, more = {}) => ({
  key: "a",
  value: `${sender}${sequence}`,
  sender,
  sequence,
  isStale: false,
  ...more,
});

const viewOf = (valuesMax = 10) => new SubscriberView(valuesMax, () => {});
const valuesOf = (view, key = "a") => view.all(key).map(({ value }) => value);

test("an older value never replaces a newer one of its sender", () => {
  const view = viewOf();
  expect(view.put(arrival("x", 2))).toBe("taken");
  expect(view.put(arrival("x", 1))).toBe("old");
  expect(view.put(arrival("x", 2))).toBe("old");
  expect(valuesOf(view)).toEqual(["x2"]);
});

test("the value of each sender is there, the last one last", () => {
  const view = viewOf();
  for (const sender of ["x", "y", "x"]) view.put(arrival(sender, view.all("a").length));
  expect(valuesOf(view)).toEqual(["y1", "x2"]);
  view.setStale("x", true);
  expect(view.current("a").value).toBe("y1");
});

test("a living value replaces stale ones of its key, whose sender may come back", () => {
  const view = viewOf();
  view.put(arrival("x", 1));
  view.setStale("x", true);
  view.put(arrival("y", 1));
  expect(valuesOf(view)).toEqual(["y1"]);
  expect(view.wasEvicted("x")).toBe(true);
  expect(view.put(arrival("x", 1))).toBe("taken");
});

test("a value that was withdrawn does not come back when it is told late", () => {
  const view = viewOf();
  view.put(arrival("x", 1));
  view.withdraw("x", 1);
  expect(view.put(arrival("x", 1))).toBe("old");
  expect(view.keyCount).toBe(0);
});

test.each([
  // The successor y of a crashed program deletes the key.
  ["put x, put y, withdraw y, stale x", []],
  ["put x, put y, stale x, withdraw y", []],
  // x has replaced the value of y, or is still running after the withdrawal.
  ["put y, put x, withdraw y, stale x", ["x1"]],
  ["put y, put x, stale x, withdraw y", ["x1"]],
  ["put x, put y, withdraw y, heartbeat x, stale x", ["x1"]],
])(
  "a withdrawal removes another sender's value only if that may be a predecessor: %s",
  (steps, left) => {
    const view = viewOf();
    const actions = {
      put: (sender) => view.put(arrival(sender, 1)),
      withdraw: (sender) => view.withdraw(sender, 1),
      stale: (sender) => view.setStale(sender, true),
      heartbeat: (sender) => view.conflicts.heartbeatReceived(sender),
    };
    for (const [action, sender] of steps.split(", ").map((step) => step.split(" "))) {
      actions[action](sender);
    }
    expect(valuesOf(view)).toEqual(left);
  },
);

test("nothing is kept in mind of a sender that is forgotten", () => {
  const view = viewOf();
  view.put(arrival("x", 1));
  view.withdraw("x", 1);
  view.forget("x");
  expect(view.put(arrival("x", 1))).toBe("taken");
});

test("what a sender no longer keeps is removed, except what is newer than its list", () => {
  const view = viewOf();
  for (const sequence of [1, 2, 3]) view.put(arrival("x", sequence, { key: `${sequence}` }));
  view.prune("x", [2], 2);
  expect([...view.keys]).toEqual(["2", "3"]);
});

test("a full view gives up what has been stale for longest, and nothing else", () => {
  const view = viewOf(2);
  view.put(arrival("x", 1, { key: "1" }));
  view.put(arrival("y", 1, { key: "2" }));
  expect(view.put(arrival("z", 1, { key: "3" }))).toBe("full");
  view.setStale("y", true);
  expect(view.put(arrival("z", 1, { key: "3" }))).toBe("taken");
  expect([...view.keys]).toEqual(["1", "3"]);
});

test("a durable value is fresh again when a restarted sender withdraws the newer one", () => {
  const view = viewOf();
  const durable = (version, durableId) => ({ details: { isDurable: true, version, durableId } });
  view.put(arrival("other", 1, durable(1)));
  view.put(arrival("crashed", 1, durable(2)));
  view.put(arrival("restarted", 0, durable(2, "crashed.1")));
  view.setStale("crashed", true);
  view.conflicts.evictSender("crashed", "restarted");
  view.withdraw("restarted", 0);
  expect(view.current("a")).toMatchObject({ value: "other1", isStale: false });
});

describe("after a sender has restarted and refused its durable value", () => {
  const durable = (version, durableId) => ({ details: { isDurable: true, version, durableId } });
  const shown = (view) =>
    `${view.current("a").value} ${view.current("a").stale?.reason ?? "fresh"}`;

  function viewWith(...others) {
    const view = viewOf();
    view.put(arrival("scheduler", 1, durable(20)));
    view.setStale("scheduler", true);
    for (const each of others) view.put(each);
    view.conflicts.evictSender("scheduler", "successor", ["a"]);
    return view;
  }

  test("an older value stays stale through a restart of its own sender", () => {
    const view = viewWith(arrival("panel", 1, durable(10)));
    expect(shown(view)).toBe("panel1 replaced");
    view.setStale("panel", true);
    view.put(arrival("restarted", 0, durable(10, "panel.1")));
    expect(shown(view)).toBe("restarted0 replaced");
  });

  test("an older value is stale when its sender reconnects, and its next value is fresh", () => {
    const view = viewWith();
    expect(view.current("a")).toBeUndefined();
    view.put(arrival("panel", 1, durable(10)));
    expect(shown(view)).toBe("panel1 replaced");
    view.put(arrival("panel", 2, durable(30)));
    expect(shown(view)).toBe("panel2 fresh");
  });

  test.each([
    ["restores", durable(20, "scheduler.1")],
    ["replaces", durable(30)],
  ])("an older value can be resent once a later run %s and withdraws it", (_, details) => {
    const view = viewWith(arrival("panel", 1, durable(10)));
    view.put(arrival("later", 0, details));
    expect(shown(view)).toBe("later0 fresh");
    view.withdraw("later", 0);
    expect(shown(view)).toBe("panel1 replaced");
    view.put(arrival("panel", 2, durable(10, "panel.1")));
    expect(shown(view)).toBe("panel2 fresh");
  });

  test("the earlier value in its own store is fresh, but not another sender's", () => {
    const restored = arrival("successor", 0, durable(10, "scheduler.0"));
    expect(shown(viewWith(restored))).toBe("successor0 fresh");
    expect(shown(viewWith(restored, arrival("panel", 1, durable(15))))).toBe("panel1 replaced");
  });
});

test("an older value takes over from a stale one only after a heartbeat of its sender", () => {
  let nowMs = 0;
  const view = new SubscriberView<number>(10, () => {}, { nowMs: () => nowMs });
  const put = (sender: string, value: number) =>
    view.put({
      key: "A",
      value,
      sender,
      sequence: 0,
      isStale: false,
      details: { keptAtMs: nowMs },
    });
  put("crashed", 1);
  view.conflicts.heartbeatReceived("crashed");
  nowMs = 1_000;
  put("successor", 2);
  view.setStale("successor", true, "closed");
  expect(view.all("A").map(({ isStale }) => isStale)).toEqual([true, true]);
  view.conflicts.heartbeatReceived("crashed");
  expect(view.all("A").map(({ isStale }) => isStale)).toEqual([false, true]);
});

test("a live value stays fresh when a retained message is withdrawn", () => {
  const view = viewOf();
  view.put(arrival("live", 0));
  view.conflicts.heartbeatReceived("live");
  view.put(arrival("adapter", 0, { details: { isStored: true } }));
  view.withdraw("adapter", 0);
  expect(view.current("a")).toMatchObject({ value: "live0", isStale: false });
});

/** A value from a snapshot. Its version is its sender's clock, in microseconds. */
const aged = (clockMs, keptAtMs) => ({
  details: { version: clockMs * 1_000, keptAtMs, age: "exact" },
});
/** A value from a message, which proves no age. */
const live = (clockMs, keptAtMs) => ({ details: { version: clockMs * 1_000, keptAtMs } });

test("ages overrule the senders' ids between equal versions", () => {
  const view = viewOf();
  view.put(arrival("y", 0, aged(3_600_000, 1_000)));
  view.put(arrival("x", 0, live(3_600_000, 30_000)));
  expect(view.conflicts.disputedOf("x")).toEqual([0]);
  view.measured({ sender: "x", sequence: 0 }, 30_000, 30_000);
  expect(view.current("a").value).toBe("x0");
});

test.each([
  ["corrected", (view) => view.measured({ sender: "x", sequence: 0 }, 1_000, 1_000)],
  ["withdrawn", (view) => view.withdraw("x", 0)],
])("the newest value is current once a value with a wrong age is %s", (_, repair) => {
  const view = viewOf();
  view.put(arrival("z", 0, aged(3_000, 3_000)));
  // Its snapshot has waited, so it seems to be the last, and the next value is placed behind it.
  view.put(arrival("x", 0, aged(1_000, 5_000)));
  view.put(arrival("y", 0, live(2_000, 6_000)));
  repair(view);
  expect(view.current("a").value).toBe("z0");
});

test("snapshots that have waited together count as one measurement of an age", () => {
  const view = viewOf();
  view.put(arrival("y", 0, aged(2_000, 2_000)));
  view.put(arrival("x", 0, aged(1_000, 5_000)));
  const disputedAfterBurst = () => {
    view.conflicts.agesRequested("x");
    for (let left = 5; left > 0; left--) view.measured({ sender: "x", sequence: 0 }, 5_000, 5_000);
    return view.conflicts.disputedOf("x");
  };
  expect(Array.from({ length: 3 }, disputedAfterBurst)).toEqual([[0], [0], []]);
});

test("a value from a delayed snapshot is disputed when a newer unreadable one arrives", () => {
  const view = viewOf();
  view.put(arrival("x", 0, aged(1_000, 5_000)));
  view.conflicts.putUnusable("a", arrival("y", 0, aged(2_000, 2_000)));
  expect(view.conflicts.disputedOf("x")).toEqual([0]);
  view.measured({ sender: "x", sequence: 0 }, 1_000, 1_000);
  expect(view.current("a").stale.reason).toBe("unreadable");
});

test("an older unreadable value from a delayed snapshot makes a value stale only until its age is known", () => {
  const view = viewOf();
  view.put(arrival("x", 0, aged(2_000, 2_000)));
  view.conflicts.putUnusable("a", arrival("y", 0, aged(1_000, 5_000)));
  expect(view.conflicts.disputedOf("y")).toEqual([0]);
  view.measured({ sender: "y", sequence: 0 }, 1_000, 1_000);
  expect(view.current("a").isStale).toBe(false);
  expect(view.conflicts.disputedOf("y")).toEqual([]);
});

test("a newer unreadable value from a slow clock makes a value stale once its age is known", () => {
  const view = viewOf();
  view.put(arrival("x", 0, live(3_600_000, 1_000)));
  view.conflicts.putUnusable("a", arrival("y", 0, live(2_000, 2_000)));
  view.measured({ sender: "y", sequence: 0 }, 2_000, 2_000);
  expect(view.current("a").stale.reason).toBe("unreadable");
  view.prune("y", [], 1);
  expect(view.conflicts.disputedOf("y")).toEqual([]);
});

test("a value that a later unreadable one of its sender has overtaken is old, and its age is not requested", () => {
  const view = viewOf();
  view.put(arrival("x", 0, live(3_600_000, 1_000)));
  view.conflicts.putUnusable("a", arrival("y", 1, live(2_001, 2_001)));
  expect(view.put(arrival("y", 0, live(2_000, 2_002)))).toBe("old");
  expect(view.conflicts.disputedOf("y")).toEqual([1]);
});

test("the age of an overtaken unreadable value is not requested", () => {
  const view = viewOf();
  view.put(arrival("x", 0, live(3_600_000, 1_000)));
  view.conflicts.putUnusable("a", arrival("y", 1, live(2_001, 2_001)));
  view.conflicts.putUnusable("a", arrival("y", 0, live(2_000, 2_002)));
  expect(view.conflicts.disputedOf("y")).toEqual([1]);
});

test("a change is reported when an unreadable value replaces one that is already stale", () => {
  const changes = [];
  let wallClockMs = 1_000;
  const view = new SubscriberView(10, (key) => changes.push(key), {
    wallClockMs: () => wallClockMs,
  });
  view.put(arrival("x", 0, live(1_000, 1_000)));
  view.mark("x", 0, 0);
  wallClockMs = 2_000;
  view.conflicts.putUnusable("a", arrival("y", 0, live(2_000, 2_000)));
  expect(changes).toHaveLength(3);
});

test("an unreadable value overrules a higher version only as far as its age is proven", () => {
  const view = viewOf();
  view.put(arrival("x", 0, aged(2_000, 2_000)));
  const details = { ...aged(1_000, 5_000).details, provenMs: 900 };
  view.conflicts.putUnusable("a", arrival("y", 0, { details }));
  view.measured({ sender: "y", sequence: 0 }, 5_000, 900);
  expect(view.conflicts.needsProof("y")).toBe(true);
  view.setStale("y", true);
  expect(view.current("a").isStale).toBe(false);
});

test("a sender's description stays fresh when a program with a later one closes", () => {
  const view = new SubscriberView(10, () => {}, { valuesCompete: false });
  for (const [index, sender] of ["sender", "visitor"].entries()) {
    const details = { keptAtMs: 1_000 * index };
    view.put({ key: "A", value: index, sender, sequence: 0, isStale: false, details });
  }
  view.setStale("visitor", true, "closed");
  expect(view.all("A").map(({ isStale }) => isStale)).toEqual([false, true]);
});

test("a durable value is not replaced by itself, as served from a copy of its store", () => {
  const view = viewOf();
  view.conflicts.heartbeatReceived("original");
  for (const [index, sender] of ["original", "copy"].entries()) {
    const details = { keptAtMs: 1_000 + index, version: 7, isDurable: true, durableId: "first.3" };
    view.put({ key: "A", value: 12, sender, sequence: 0, isStale: false, details });
  }
  expect(view.all("A").map((each) => view.conflicts.isReplaced(each))).toEqual([false, false]);
  view.setStale("copy", true, "closed");
  expect(view.current("A")).toMatchObject({ sender: "original", isStale: false });
});

test("the descriptions of 1,000 programs are not compared with each other", () => {
  const view = new SubscriberView(10_000, () => {}, { valuesCompete: false });
  let readCount = 0;
  for (let index = 0; index < 1_000; index++) {
    const sender = `${index}`;
    view.put(arrival(sender, 0));
    const held = view.find("a", sender);
    const { details, doubts, keptAtMs } = held;
    for (const [name, value] of Object.entries({ details, doubts, keptAtMs })) {
      Object.defineProperty(held, name, { get: () => (readCount++, value), set: () => {} });
    }
    view.measured({ sender, sequence: 0 }, 0, 0);
  }
  expect(view.all("a")).toHaveLength(1_000);
  expect(readCount).toBeLessThan(10_000);
});

test("a new description removes the stale ones of its key", () => {
  const view = new SubscriberView(10, () => {}, { valuesCompete: false });
  for (const sender of ["gone", "running"]) view.put(arrival(sender, 0));
  view.setStale("gone", true, "closed");
  view.put(arrival("new", 0));
  expect(valuesOf(view)).toEqual(["running0", "new0"]);
});

test("the copy of an older value does not take the age of its writer's later value", () => {
  const view = viewOf();
  const put = (sender, sequence, value, keptAtMs, durableId?: string) => {
    const version = value * 1_000_000;
    const details = { version, keptAtMs, durableId, isDurable: true, age: "exact" } as const;
    view.put({ key: "a", value, sender, sequence, isStale: false, details });
  };
  put("writer", 1, 21, 21_000);
  put("replica", 0, 20, 20_000, "writer.0");
  // After an override, the writer publishes its value again, with a rounded age.
  put("writer", 3, 21, 20_999.5, "writer.1");
  expect(view.current("a")).toMatchObject({ value: 21, isStale: false });
});

test("after thousands of updates, a sender's values are found by their last numbers only", () => {
  const view = viewOf();
  view.put(arrival("x", 0, { key: "quiet" }));
  for (let sequence = 1; sequence <= 2_000; sequence += 1) {
    view.put(arrival("x", sequence));
    expect([...view.values()].map(({ value }) => value)).toEqual(["x0", `x${sequence}`]);
  }
  expect([1_999, 2_000, 0].map((each) => view.withdraw("x", each))).toEqual([false, true, true]);
});

test("removing a sender with thousands of values removes them all", () => {
  const view = viewOf(3_000);
  for (let sequence = 0; sequence < 3_000; sequence += 1)
    view.put(arrival("x", sequence, { key: `key ${sequence}` }));
  view.prune("x", [7], 3_000);
  expect([[...view.keys], view.valuesOf("x").length]).toEqual([["key 7"], 1]);
});

test.each([
  [false, false, "full"],
  [false, true, "taken"],
  [true, false, "full"],
])("a value (stale: %s) is replaced (stale: %s); a further key is then %s", (was, is, result) => {
  const view = viewOf(1);
  view.put(arrival("x", 1, { isStale: was }));
  view.put(arrival("x", 2, { isStale: is }));
  expect([valuesOf(view), view.current("a").isStale]).toEqual([["x2"], is]);
  expect(view.put(arrival("y", 1, { key: "b" }))).toBe(result);
});

test("handlers learn that a value is durable, although its key does not change", () => {
  const confirmed = [];
  const view = new SubscriberView(10, () => {}, { confirmed: (key) => confirmed.push(key) });
  view.put(arrival("x", 1));
  view.conflicts.setDurable("x");
  expect(confirmed).toEqual(["a"]);
});
