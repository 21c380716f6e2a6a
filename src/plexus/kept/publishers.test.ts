// @module-tag long
/** Which value counts when several programs publish one key, restart, or have wrong clocks. */
import fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { Conflicts } from "../../../src/protocol/kept/conflicts.ts";
import { memoryStore } from "../../../test/support/memory-store.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const brewery = new Namespace("dev.brewery");
const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(), { keep: "tank", durable: true });
const Level = new Neuron("Level", brewery, jsonCodec(), { keep: "tank" });
const Mode = new Neuron("Mode", brewery, jsonCodec(), { keep: true });
const hourMs = 3_600_000;

function withClock(offsetMs, action) {
  vi.setSystemTime(Date.now() + offsetMs);
  try {
    return action();
  } finally {
    vi.setSystemTime(Date.now() - offsetMs);
  }
}

/** Programs around one bridge. */
function network(neuron = SetPoint) {
  const hub = quietPlexus();
  void hub.adapt(neuron);
  const join = async (plexus) => {
    const cable = await wire(hub, plexus);
    await sleep(100);
    return cable;
  };
  const controller = ({
    offsetMs = 0,
    reads = false,
    store = memoryStore(),
    settleMs = 2_000,
  } = {}) => {
    const it = {
      start: async () => {
        it.plexus = withClock(offsetMs, () => quietPlexus({ store }));
        if (reads) it.state = it.plexus.state(neuron);
        it.cable = await join(it.plexus);
        await sleep(settleMs);
        return it;
      },
      set: async (celsius, tank = "A", waitMs = 2_000) => {
        await withClock(offsetMs, () => it.plexus.transmit(neuron, { tank, celsius }));
        await sleep(waitMs);
      },
      stop: () => it.plexus.close().then(() => sleep(100)),
      crash: () => (it.cable.cut(), it.stop()),
    };
    return it.start();
  };
  const panel = async () => {
    const plexus = quietPlexus();
    await join(plexus);
    const [state, handled, changes] = [plexus.state(neuron), [], []];
    plexus.react(neuron, ({ celsius }) => void handled.push(celsius), { kept: true });
    state.on("change", ({ value, isStale }) => isStale || changes.push(value?.celsius));
    await state.ready;
    await sleep(100);
    const shown = (tank = "A") => shownIn(state, neuron.hasKeys ? tank : undefined);
    return { plexus, shown, handled, changes, close: () => plexus.close() };
  };
  return { controller, panel };
}

function shownIn(state, key) {
  const entry = state.entry(key);
  return entry && `${entry.value.celsius} ${entry.stale?.reason ?? "fresh"}`;
}

function handledBy(plexus, neuron, busyMs = 0) {
  const handled = [];
  const handle = async ({ celsius }) => {
    handled.push(celsius);
    if (busyMs > 0) await sleep(busyMs);
  };
  plexus.react(neuron, handle, { kept: true });
  return handled;
}

describe("a durable value", () => {
  test("does not replace a newer one when its sender restarts", async () => {
    const { controller, panel } = network();
    const [a, b, early] = [await controller(), await controller(), await panel()];
    await a.set(20);
    await a.stop();
    await b.set(4);
    await a.start();
    const late = await panel();
    expect([early.shown(), late.shown()]).toEqual(["4 fresh", "4 fresh"]);
    expect([early.handled, late.handled.at(-1)]).toEqual([[20, 4], 4]);
    expect(early.changes.slice(1)).not.toContain(20);
  });

  test.each(["older", "newer"])(
    "stays right if the sender of the %s restarts first",
    async (first) => {
      const { controller, panel } = network();
      const [a, b, early] = [await controller(), await controller(), await panel()];
      await a.set(20);
      await b.set(4);
      await b.stop();
      expect(early.shown()).toBe("4 closed");
      await a.stop();
      await (first === "older" ? a : b).start();
      expect(early.shown()).toBe(first === "older" ? "4 closed" : "4 fresh");
      await (first === "older" ? b : a).start();
      expect([early.shown(), (await panel()).shown()]).toEqual(["4 fresh", "4 fresh"]);
      expect(early.handled).toEqual([20, 4]);
    },
  );

  test("is stale for everybody once its sender has seen a newer one, also after a restart", async () => {
    const { controller, panel } = network();
    const [a, b] = [await controller({ reads: true }), await controller()];
    await a.set(20);
    await b.set(4);
    await b.stop();
    expect((await panel()).shown()).toBe("20 replaced");
    await a.stop();
    await a.start();
    const late = await panel();
    expect([shownIn(a.state, "A"), late.shown(), late.handled]).toEqual([
      "20 replaced",
      "20 replaced",
      [],
    ]);
    await a.set(21);
    expect(late.shown()).toBe("21 fresh");
  });

  test("is fresh again when the newer one is withdrawn, unless its sender has marked it", async () => {
    const { controller, panel } = network();
    const [a, b, early] = [await controller({ reads: true }), await controller(), await panel()];
    for (const tank of ["A", "B"]) {
      await a.set(20, tank);
      await b.set(4, tank);
    }
    a.plexus.markStale(SetPoint, "B");
    for (const tank of ["A", "B"]) b.plexus.withdraw(SetPoint, tank);
    await sleep(2_000);
    const late = await panel();
    expect([early.shown("A"), early.shown("B")]).toEqual(["20 fresh", "20 replaced"]);
    expect([late.shown("A"), late.shown("B")]).toEqual(["20 fresh", "20 marked"]);
  });

  describe.each([
    ["with keys", SetPoint, ["A"]],
    ["without keys", new Neuron("Limit", brewery, jsonCodec(), { keep: true, durable: true }), []],
  ])("of a type %s", (_, neuron, key) => {
    test.each([
      { reads: false, waitMs: 2_000 },
      { reads: true, waitMs: 2_000 },
      { reads: true, waitMs: 0 },
    ])(
      "returns to a handler with kept: true after a withdrawal (%j)",
      async ({ reads, waitMs }) => {
        const { controller, panel } = network(neuron);
        const [a, b, early] = [await controller({ reads }), await controller(), await panel()];
        await a.set(20);
        for (const celsius of [4, 5]) {
          void b.plexus.transmit(neuron, { tank: "A", celsius });
          if (waitMs > 0) await sleep(waitMs);
          b.plexus.withdraw(neuron, ...key);
          await sleep(2_000);
        }
        expect([early.shown(), early.handled]).toEqual(["20 fresh", [20, 4, 20, 5, 20]]);
      },
    );

    test("returns to a handler in the plexus that has sent it", async () => {
      const { controller } = network(neuron);
      const [a, b, handled] = [await controller(), await controller(), []];
      a.plexus.react(neuron, ({ celsius }) => void handled.push(celsius), { kept: true });
      await a.set(20);
      await b.set(4);
      b.plexus.withdraw(neuron, ...key);
      await sleep(2_000);
      expect(handled).toEqual([20, 4, 20]);
    });

    test("does not return to that handler from a sender that has gone unnoticed", async () => {
      const { controller, panel } = network(neuron);
      const [a, b, early] = [await controller(), await controller(), await panel()];
      await a.set(20);
      a.cable.stall();
      await b.set(4, "A", 100);
      b.plexus.withdraw(neuron, ...key);
      await sleep(10_000);
      expect([early.shown(), early.handled]).toEqual([undefined, [20, 4]]);
    });
  });

  test.each([false, true])(
    "stays stale if the newer one is missing after a restart (its sender reads: %s)",
    async (reads) => {
      const { controller, panel } = network();
      const store = memoryStore();
      const [a, b, early] = [
        await controller({ reads }),
        await controller({ store }),
        await panel(),
      ];
      await b.set(1, "B");
      const backup = store.copy();
      await a.set(20);
      await b.set(4);
      await b.stop();
      await controller({ store: backup });
      expect([early.shown(), early.handled]).toEqual(["20 replaced", [1, 20, 4]]);
    },
  );

  test("does not replace a newer one because its snapshot has waited", async () => {
    const [a, b] = [0, 1].map(() => quietPlexus({ store: memoryStore() }));
    const held = [];
    let isHeld = false;
    const ends = [
      new CustomGanglion({ send: (bytes) => void ends[1].receive(bytes) }),
      new CustomGanglion({
        send: (bytes) => void (isHeld ? held.push(bytes) : ends[0].receive(bytes)),
      }),
    ];
    a.infuse(ends[0]);
    b.infuse(ends[1]);
    await b.transmit(SetPoint, { tank: "A", celsius: 30 });
    await sleep(2_000);
    isHeld = true;
    const state = a.state(SetPoint);
    await sleep(2_000);
    await a.transmit(SetPoint, { tank: "A", celsius: 7 });
    await sleep(20_000);
    for (const bytes of held.splice(0)) await ends[0].receive(bytes);
    await sleep(10_000);
    expect(shownIn(state, "A")).toBe("7 fresh");
  });

  test("wins after restarts despite a slow clock, if its sender has seen the older one", async () => {
    const { controller, panel } = network();
    const [a, b] = [await controller(), await controller({ offsetMs: -hourMs, reads: true })];
    await a.set(20);
    await b.set(4);
    for (const each of [a, b]) await each.stop().then(each.start);
    expect((await panel()).shown()).toBe("4 fresh");
  });

  test("turns stale when its sender crashes, even if another has a copy of its store", async () => {
    const { controller, panel } = network();
    const store = memoryStore();
    const image = await controller({ store });
    await image.set(1, "test");
    await image.stop();
    const [b, a] = [await controller({ store: store.copy() }), await image.start()];
    await a.set(12, "A");
    const { shown } = await panel();
    await a.crash();
    await b.stop().then(b.start);
    expect(shown("A")).toBe("12 connection-lost");
  });
});

describe.each([SetPoint, Level, Mode])("with $typeName", (neuron) => {
  test.each([-hourMs, -3_000, 0, hourMs])(
    "the later value wins with a clock %i ms off",
    async (offsetMs) => {
      const { controller, panel } = network(neuron);
      const [a, b, early] = [await controller(), await controller({ offsetMs }), await panel()];
      for (const celsius of [1, 2, 3, 4]) {
        await (celsius % 2 === 1 ? a : b).set(celsius);
        const late = await panel();
        expect([early.shown(), late.shown()]).toEqual([`${celsius} fresh`, `${celsius} fresh`]);
        expect(late.handled.at(-1)).toBe(celsius);
        await late.close();
      }
      expect(early.handled).toEqual([1, 2, 3, 4]);
    },
  );

  test("a message that has waited on its way does not replace a later one", async () => {
    const { controller, panel } = network(neuron);
    const [a, b, early] = [await controller(), await controller(), await panel()];
    await a.set(1);
    a.cable.cut();
    await sleep(100);
    await a.set(2, "A", 1_000);
    await b.set(3, "A", 1_000);
    a.cable.restore();
    await sleep(3_000);
    expect([early.shown(), (await panel()).shown()]).toEqual(["3 fresh", "3 fresh"]);
    expect(early.changes).not.toContain(2);
    expect(early.handled.at(-1)).toBe(3);
  });

  test("subscribers agree on values that were sent at the same time", async () => {
    const { controller, panel } = network(neuron);
    const [a, b] = [await controller({ reads: true }), await controller({ reads: true })];
    await Promise.all([a.set(1), b.set(2)]);
    const key = neuron.hasKeys ? "A" : undefined;
    const all = [shownIn(a.state, key), shownIn(b.state, key), (await panel()).shown()];
    expect(all).toEqual(["2 fresh", "2 fresh", "2 fresh"]);
  });
});

describe("a handler with kept", () => {
  test("does not get the newer of two durable values again after a restart", async () => {
    const { controller, panel } = network();
    const [a, b, late] = [await controller(), await controller(), await panel()];
    await a.set(20);
    await b.set(4);
    const handled = handledBy(late.plexus, SetPoint);
    await sleep(100);
    await b.stop().then(b.start);
    expect(handled).toEqual([4]);
  });

  test("gets the values that were waiting for it while their sender restarted", async () => {
    const { controller, panel } = network();
    const [a, { plexus }] = [await controller(), await panel()];
    for (const [index, tank] of ["A", "B", "C"].entries()) await a.set(index, tank);
    const handled = handledBy(plexus, SetPoint, 5_000);
    await sleep(100);
    await a.stop().then(a.start);
    await sleep(20_000);
    expect(handled).toEqual([0, 1, 2]);
  });

  test("ends with the newer value when its sender is back", async () => {
    const { controller, panel } = network(Level);
    const [a, b, { plexus, shown }] = [await controller(), await controller(), await panel()];
    await a.set(20);
    await b.set(4);
    const handled = handledBy(plexus, Level);
    await sleep(100);
    b.cable.cut();
    await sleep(5_000);
    b.cable.restore();
    await sleep(5_000);
    expect([shown(), handled]).toEqual(["4 fresh", [4, 20, 4]]);
  });

  test("ends with the newer value of a type without keys when the older is fresh again", async () => {
    const { controller, panel } = network(Mode);
    const [a, b, { plexus }] = [await controller(), await controller(), await panel()];
    await a.set(20);
    await b.set(4);
    a.cable.cut();
    await sleep(5_000);
    const handled = handledBy(plexus, Mode);
    await sleep(100);
    a.cable.restore();
    await sleep(5_000);
    expect(handled).toEqual([4, 20, 4]);
  });

  test("gets no value again because of a stale one", async () => {
    const { controller, panel } = network(Mode);
    const [a, b] = [await controller(), await controller()];
    await a.set(20);
    await b.set(4);
    a.plexus.markStale(Mode);
    a.cable.cut();
    const late = await panel();
    a.cable.restore();
    await sleep(12_000);
    expect(late.handled).toEqual([4]);
  });
});

test("a burst from a sender with a slow clock does not scan the keys for each message", async () => {
  const { controller, panel } = network(Level);
  const [a, b, early] = [
    await controller(),
    await controller({ offsetMs: -hourMs }),
    await panel(),
  ];
  const tanks = Array.from({ length: 200 }, (_, index) => `${index}`);
  await Promise.all(tanks.map((tank) => a.set(20, tank)));
  const scans = vi.spyOn(Conflicts.prototype, "disputedOf");
  onTestFinished(() => scans.mockRestore());
  await Promise.all(tanks.map((tank) => b.set(4, tank)));
  expect(early.shown("199")).toBe("4 fresh");
  expect(scans.mock.calls.length).toBeLessThan(50);
});

test("a value that a broker replays does not replace one that was sent as a message", async () => {
  const { controller, panel } = network(Level);
  const [a, b, early] = [await controller(), await controller(), await panel()];
  await a.set(20);
  b.plexus.senderFor(undefined).keepStored(Level, { tank: "A", celsius: 5 }, { isStale: false });
  await sleep(3_000);
  expect([early.shown(), (await panel()).shown(), early.handled]).toEqual([
    "20 fresh",
    "20 fresh",
    [20],
  ]);
});

test("a value that is not durable gives way to a fresh one when its sender has gone", async () => {
  const { controller, panel } = network(Level);
  const [a, b, early] = [await controller(), await controller(), await panel()];
  await a.set(20);
  await b.set(4);
  await b.stop();
  expect([early.shown(), (await panel()).shown()]).toEqual(["20 fresh", "20 fresh"]);
});

test("whatever controllers do, a running panel shows no other than the last value as fresh", {
  tags: "long",
}, async () => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.constantFrom("set", "set", "stop", "crash")), {
    minLength: 6,
    maxLength: 12,
  });
  const reading = fc.array(fc.boolean(), { minLength: 3, maxLength: 3 });
  const property = fc.asyncProperty(reading, steps, async (reads, actions) => {
    const { controller, panel } = network();
    const [all, down, early] = [[], new Set(), await panel()];
    for (const each of reads) all.push(await controller({ reads: each }));
    let last = 0;
    await all[0].set(last);
    for (const [index, action] of actions) {
      const it = all[index];
      if (down.delete(it)) await it.start();
      else if (action === "set") await it.set(++last);
      else await it[action]().then(() => down.add(it));
      expect(early.shown()).toMatch(new RegExp(`^${last} `));
    }
    for (const it of down) await it.start();
    const late = await panel();
    expect([early.shown(), late.shown()]).toEqual([`${last} fresh`, `${last} fresh`]);
    expect(early.handled).toEqual(Array.from({ length: last + 1 }, (_, index) => index));
    await Promise.all([early.close(), late.close(), ...all.map((it) => it.stop())]);
  });
  await fc.assert(property, { numRuns: 10 });
});

test.each([
  ["gets the last setting", SetPoint, [1, 2, 4]],
  ["gets no dropped command", Level, [1, 2]],
])("a handler whose queue drops messages %s", async (_, neuron, expected) => {
  const plexus = quietPlexus({ store: memoryStore() });
  const handled = [];
  const handle = ({ celsius }) => (handled.push(celsius), sleep(100));
  plexus.react(neuron, handle, { kept: true, queue: { limit: 1, policy: "drop-newest" } });
  await plexus.state(neuron).ready;
  for (const celsius of [1, 2, 3, 4]) await plexus.transmit(neuron, { tank: "A", celsius });
  await sleep(1_000);
  expect(handled).toEqual(expected);
});

test("a handler does not get the state's value of a message that its codec has refused", async () => {
  const { controller, panel } = network(Level);
  const [sender, { plexus, shown }, handled] = [await controller(), await panel(), []];
  const cool = jsonCodec(z.object({ tank: z.string(), celsius: z.number().max(30) }));
  const Cool = new Neuron("Level", brewery, cool, { keep: "tank" });
  plexus.react(Cool, ({ celsius }) => void handled.push(celsius), { kept: true });
  await sender.set(20);
  await sender.set(95);
  expect([shown(), handled]).toEqual(["95 fresh", [20]]);
});

test("a handler whose neuron has other keys than the state gets each message once", async () => {
  const plexus = quietPlexus();
  const ByDegree = new Neuron("Level", brewery, jsonCodec(), { keep: "celsius" });
  const handled = [];
  await plexus.state(Level).ready;
  plexus.react(ByDegree, ({ celsius }) => void handled.push(celsius), { kept: true });
  await sleep(100);
  for (const celsius of [1, 2]) await plexus.transmit(Level, { tank: "A", celsius });
  await sleep(1_000);
  expect(handled).toEqual([1, 2]);
});

describe("the value of a sender that has crashed unnoticed", () => {
  test.each([
    ["a reading that its successor has sent", Level, (it) => it.set(4, "A", 100)],
    ["a setting that its successor has sent", SetPoint, (it) => it.set(4, "A", 100)],
    ["a setting that its successor has restored", SetPoint, () => {}],
  ])("is not fresh after the withdrawal of %s", async (_, neuron, act) => {
    const { controller, panel } = network(neuron);
    const store = memoryStore();
    const [crashed, early] = [await controller({ store }), await panel()];
    await crashed.set(20);
    crashed.cable.stall();
    const successor = await controller({ store: store.copy(), settleMs: 100 });
    await act(successor);
    const count = early.changes.length;
    successor.plexus.withdraw(neuron, "A");
    await sleep(100);
    expect(early.shown()).toBe("20 replaced");
    await sleep(10_000);
    expect([early.shown(), early.changes.slice(count)]).toEqual([undefined, [undefined]]);
  });

  test("is not fresh after a withdrawal if only its snapshot has arrived", async () => {
    const { controller, panel } = network(Level);
    const [crashed, successor] = [await controller(), await controller()];
    await crashed.set(20);
    const late = await panel();
    crashed.cable.stall();
    await successor.set(4, "A", 100);
    successor.plexus.withdraw(Level, "A");
    await sleep(100);
    expect(late.shown()).toBe("20 replaced");
  });
});

test("a running sender's reading stays fresh when another withdraws a newer one", async () => {
  const { controller, panel } = network(Level);
  const [a, b, early] = [await controller(), await controller(), await panel()];
  await a.set(20);
  await b.set(4);
  b.plexus.withdraw(Level, "A");
  await sleep(10);
  expect(early.shown()).toBe("20 fresh");
});

test("another sender's reading stays fresh when a subscriber withdraws its own at once", async () => {
  const { controller } = network(Level);
  const [a, b] = [await controller(), await controller({ reads: true })];
  await a.set(20);
  await b.set(4, "A", 0);
  b.plexus.withdraw(Level, "A");
  expect(shownIn(b.state, "A")).toBe("20 fresh");
});
