/** A value that has waited on its way is not fresh, and a wrong clock is no delay. */
import { describe, expect, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { memoryStore } from "../../../test/support/memory-store.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const Level = new Neuron("Level", new Namespace("dev.brewery"), jsonCodec(), {
  keep: "tank",
  durable: true,
});
const hourMs = 3_600_000;

/** A tank behind a bridge, whose link to a panel has a queue. The panel's clock is `aheadMs` ahead. */
async function scene(start = {}, stateOptions = {}) {
  const link = { queue: [], isHeld: false, delayMs: 0, aheadMs: 0, ...start };
  const [tank, bridge, panel] = [{ store: memoryStore() }, {}, {}].map(quietPlexus);
  const near = new CustomGanglion({ send: (bytes) => void far.receive(bytes) });
  const far = new CustomGanglion({
    send: (bytes) => void link.queue.push({ bytes, atMs: performance.now() }),
  });
  link.deliver = () => {
    vi.setSystemTime(Date.now() + link.aheadMs);
    void near.receive(link.queue.shift().bytes);
    vi.setSystemTime(Date.now() - link.aheadMs);
  };
  const isDue = () => !link.isHeld && link.queue[0]?.atMs + link.delayMs <= performance.now();
  setInterval(() => {
    while (isDue()) link.deliver();
  }, 100);
  bridge.infuse(far);
  panel.infuse(near);
  void bridge.adapt(Level);
  const cable = await wire(tank, bridge);
  await tank.transmit(Level, { tank: "A", litres: 1 });
  const state = panel.state(Level, stateOptions);
  const changes = [];
  state.on("change", ({ value, stale }) => {
    changes.push(`${value?.litres} ${stale?.reason ?? "fresh"}`);
  });
  await sleep(5_000);
  const set = (litres, key = "A") => tank.transmit(Level, { tank: key, litres });
  /** Lets heartbeats pass the value, as a sender's full queue does. @returns What sends it on. */
  const setQueued = async (litres, key = "A") => {
    link.isHeld = true;
    await set(litres, key);
    await sleep(10);
    const at = link.queue.findIndex(({ bytes }) => Buffer.from(bytes).includes('"litres"'));
    const [message] = link.queue.splice(at, 1);
    link.isHeld = false;
    return async () => {
      link.queue.unshift(message);
      link.deliver();
      await sleep(10);
    };
  };
  return { link, cable, state, changes, set, setQueued };
}

async function slowDown(link, toMs) {
  for (; link.delayMs < toMs; link.delayMs += 500) await sleep(1_000);
}

describe.each([0, hourMs, -hourMs])("with clocks that differ by %i ms", (aheadMs) => {
  test("a growing backlog makes values stale until it has gone", async () => {
    const { link, changes } = await scene({ aheadMs });
    await slowDown(link, 2_000);
    expect(changes).toEqual(["1 fresh"]);
    await slowDown(link, 8_000);
    await sleep(12_000);
    expect(changes).toEqual(["1 fresh", "1 delayed"]);
    link.delayMs = 0;
    await sleep(2_000);
    expect(changes).toEqual(["1 fresh", "1 delayed", "1 fresh"]);
  });

  test("a backlog does not revive a publisher that has died", async () => {
    const { link, cable, changes, set } = await scene({ aheadMs });
    link.isHeld = true;
    await set(2);
    await sleep(3_000);
    cable.cut();
    await sleep(20_000);
    for (; link.queue.length > 0; await sleep(100)) link.deliver();
    expect(changes).toEqual(["1 fresh", "1 silent", "2 silent"]);
  });

  test.each([0, 300, 600])("the time in the sender's queue counts, %i ms later", async (ms) => {
    const { state, changes, setQueued } = await scene({ aheadMs }, { staleAfterMs: 400 });
    await sleep(ms);
    const release = await setQueued(2);
    await sleep(600);
    await release();
    expect(state.entry("A")).toMatchObject({ value: { litres: 2 }, stale: { reason: "expired" } });
    // The link's own delay of up to 100 ms does not count.
    expect(state.entry("A").ageMs).toSatisfy((ageMs) => ageMs >= 500 && ageMs <= 620);
    expect(changes).not.toContain("2 fresh");
  });
});

test("a value does not age because its sender's clock is set back", async () => {
  const { state, set } = await scene({}, { staleAfterMs: 60_000 });
  vi.setSystemTime(Date.now() - hourMs);
  await set(2, "B");
  await sleep(200);
  expect(state.fresh("B")?.litres).toBe(2);
});

test("a value does not age because its sender's clock has stood still", async () => {
  const { link, state, set } = await scene({}, { staleAfterMs: 30_000 });
  link.isHeld = true;
  const stoppedAtMs = Date.now();
  await sleep(60_000);
  link.queue.length = 0;
  vi.setSystemTime(stoppedAtMs + 1_000);
  await set(2, "B");
  await sleep(1);
  link.queue = link.queue.filter(({ bytes }) => Buffer.from(bytes).includes('"litres"'));
  link.isHeld = false;
  await sleep(200);
  expect(state.entry("B").ageMs).toBeLessThan(1_000);
});

test("a queued value does not age because its sender's clock is set forward", async () => {
  const { state, setQueued } = await scene({}, { staleAfterMs: 60_000 });
  const release = await setQueued(2);
  vi.setSystemTime(Date.now() + hourMs);
  await sleep(1_200);
  await release();
  expect(state.fresh("A")?.litres).toBe(2);
});

test("a step of a clock makes nothing stale", async () => {
  const { link, changes } = await scene();
  for (const aheadMs of [hourMs, -hourMs, 5_000]) {
    link.aheadMs = aheadMs;
    await sleep(6_000);
  }
  expect(changes).toEqual(["1 fresh"]);
});

test("the time in a backlog counts for staleAfterMs", async () => {
  const { link, state, changes, set } = await scene({}, { staleAfterMs: 15_000 });
  link.isHeld = true;
  await set(2);
  await sleep(20_000);
  link.isHeld = false;
  await sleep(3_000);
  expect(state.entry("A")).toMatchObject({ value: { litres: 2 }, stale: { reason: "expired" } });
  expect(state.entry("A").ageMs).toBeGreaterThan(22_000);
  expect(changes).not.toContain("2 fresh");
});

test("a subscriber that joins during a backlog notices it", async () => {
  const { changes } = await scene({ delayMs: 8_000 });
  await sleep(20_000);
  expect(changes.at(-1)).toBe("1 delayed");
});
