/** When a kept value becomes stale, and what its entry says about that. */
import { describe, expect, test, vi } from "vitest";
import { bytesCodec } from "../../../src/codec/bytes.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { openPair } from "../../../test/support/joined.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, untilStatus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const home = new Namespace("dev.home");
const keep = ({ name }) => name;
const Door = new Neuron("Door", home, jsonCodec(), { keep });
const rawCodec = { ...bytesCodec, name: "json" };

/** A withdrawal travels in a heartbeat, which gives the subscriber the sender's route and name. */
async function untilHeartbeat(hall, doors) {
  await hall.transmit(Door, { name: "probe" });
  await untilStatus(doors, "probe", "fresh");
  hall.withdraw(Door, "probe");
  await untilChanged(doors, () => doors.entry("probe") === undefined);
}

async function hallAndPanel(transport, hallOptions = { name: "hall" }) {
  const [hall, panel] = [quietPlexus(hallOptions), quietPlexus()];
  const cable = await wire(hall, panel, transport);
  await panel.state(Door).ready;
  await hall.ready(Door);
  await hall.transmit(Door, { name: "front" });
  const doors = panel.state(Door);
  await untilStatus(doors, "front", "fresh");
  await untilHeartbeat(hall, doors);
  return { hall, panel, cable, doors };
}

describe.each(["pair", "pubsub"])("over %s", (transport) => {
  test("a closed sender's value has the reason, the time and the sender's name", async () => {
    const { hall, doors } = await hallAndPanel(transport);
    expect(doors.entry("front")).toMatchObject({ senderName: "hall", isStale: false });
    const before = Date.now();
    await hall.close();
    await untilStatus(doors, "front", "closed");
    const { stale, senderName, isStale } = doors.entry("front");
    expect([senderName, isStale]).toEqual(["hall", true]);
    expect(stale.since.getTime()).toBeGreaterThanOrEqual(before);
    expect(stale.since.getTime()).toBeLessThanOrEqual(Date.now());
  });

  test("a lost connection makes values stale, and a new one fresh", async () => {
    const { cable, doors } = await hallAndPanel(transport);
    for (let round = 0; round < 2; round++) {
      cable.cut();
      await untilStatus(doors, "front", "connection-lost");
      expect(doors.entry("front").senderName).toBe("hall");
      cable.restore();
      await untilStatus(doors, "front", "fresh");
    }
  });

  test("a tool without the type gets the keys, from snapshots and from messages", async () => {
    const [hall, tool] = [quietPlexus(), quietPlexus()];
    await wire(hall, tool, transport);
    await hall.transmit(Door, { name: "Tür 1" });
    const raw = new Neuron("Door", home, rawCodec, { keep: () => "none", usesSentKeys: true });
    const state = tool.state(raw);
    await untilStatus(state, "Tür 1", "fresh");
    await state.ready;
    await hall.transmit(Door, { name: "back" });
    await hall.transmit(Door, { name: "x".repeat(257) });
    await untilStatus(state, "none", "fresh");
    expect([...state.keys()]).toEqual(["Tür 1", "back", "none"]);
  });
});

test("a bridge reports a lost connection to the subscribers behind it", async () => {
  const [hall, near, far, panel] = Array.from({ length: 4 }, () => quietPlexus());
  const cable = await wire(hall, near);
  await wire(near, far);
  await wire(far, panel);
  await hall.transmit(Door, { name: "front" });
  const doors = panel.state(Door);
  await untilStatus(doors, "front", "fresh");
  await untilHeartbeat(hall, doors);
  cable.cut();
  await untilChanged(doors, () => doors.entry("front").isStale);
  expect(doors.entry("front").stale.reason).toBe("connection-lost");
});

test("a hidden sender sends no name, and an unnamed one that of its program", async () => {
  const hidden = await hallAndPanel("pair", { name: "hall", visibility: "hidden" });
  expect(hidden.doors.entry("front")).not.toHaveProperty("senderName");
  const unnamed = await hallAndPanel("pair", {});
  expect(unnamed.doors.entry("front").senderName).toContain(String(process.pid));
});

test("the key of an encrypted type is not sent", async () => {
  const Secret = new Neuron("Secret", home, { ...jsonCodec(), isSecret: true }, { keep });
  const plexus = quietPlexus();
  const keys = [];
  for (const neuron of [Secret, Door]) {
    plexus.react(neuron, (_, impulse) => void keys.push(impulse.key));
    await plexus.transmit(neuron, { name: "front" });
  }
  expect(keys).toEqual([undefined, "front"]);
});

test("a marked value is no message, and a late handler gets only fresh values", async () => {
  const { hall, panel, doors } = await hallAndPanel("pair");
  const [plain, kept] = [[], []];
  await panel.react(Door, ({ name }) => void plain.push(name)).ready;
  expect(hall.markStale(Door, "cellar")).toBe(false);
  expect(hall.markStale(Door, "front")).toBe(true);
  await untilStatus(doors, "front", "marked");
  panel.react(Door, ({ name }) => void kept.push(name), { kept: true });
  await hall.transmit(Door, { name: "back" });
  await expect.poll(() => kept).toEqual(["back"]);
  expect(plain.filter((name) => name === "back")).toEqual(["back"]);
  await hall.close();
  await untilStatus(doors, "back", "closed");
  expect(doors.entry("front").stale.reason).toBe("marked");
});

test("a late subscriber learns from the sender that a value has expired, and when", async () => {
  const Brief = new Neuron("Door", home, jsonCodec(), { keep, staleAfterMs: 20 });
  const [hall, panel] = [quietPlexus(), quietPlexus()];
  await hall.transmit(Brief, { name: "front" });
  await untilStatus(hall.state(Brief), "front", "expired");
  await wire(hall, panel);
  const doors = panel.state(Door);
  const first = await doors[Symbol.asyncIterator]().next();
  expect(first.value.stale.reason).toBe("expired");
});

test("each key expires by its own last update", async () => {
  const Level = new Neuron("Level", home, jsonCodec(), { keep, staleAfterMs: 60_000 });
  const plexus = quietPlexus();
  const levels = plexus.state(Level);
  await levels.ready;
  const startMs = Date.now();
  const changes = [];
  levels.on("change", ({ key, stale }) =>
    changes.push([key, stale && stale.since.getTime() - startMs]),
  );
  await plexus.transmit(Level, { name: "A" });
  await plexus.transmit(Level, { name: "B" });
  await sleep(50_000);
  await plexus.transmit(Level, { name: "B" });
  await sleep(70_000);
  await plexus.transmit(Level, { name: "A" });
  const fresh = (key) => [key, undefined];
  expect(changes).toEqual([
    fresh("A"),
    fresh("B"),
    fresh("B"),
    ["A", 60_000],
    ["B", 110_000],
    fresh("A"),
  ]);
});

test("a local state holds what was transmitted, not the sender's object", async () => {
  const hall = quietPlexus();
  const doors = hall.state(Door);
  await doors.ready;
  const door = { name: "front", isOpen: true };
  await hall.transmit(Door, door);
  await hall.transmit(Door, Object.assign(door, { name: "back", isOpen: false }));
  expect(doors.entry("front")?.value).toEqual({ name: "front", isOpen: true });
});

test.each([
  [{ durable: true }, /durable of Neuron applies to kept values; add keep/],
  [{ keep: false, staleAfterMs: 5 }, /staleAfterMs of Neuron applies to kept values/],
  [{ keep: true, staleAfterMs: 0 }, /staleAfterMs is 0; give a whole number from 1/],
])("a neuron refuses %o", (options, message) => {
  expect(() => new Neuron("Door", home, jsonCodec(), options)).toThrow(message);
});

test("a message that has waited in the queue of a pair expires by its true age", async () => {
  const Brief = new Neuron("Door", home, jsonCodec(), { keep, staleAfterMs: 600_000 });
  const [hall, panel] = [quietPlexus(), quietPlexus()];
  const [near, far] = await openPair();
  hall.infuse(near);
  const doors = panel.state(Brief);
  await doors.ready;
  // The message is sent eleven minutes ago, by the clock that measures ages.
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() - 660_000);
  const sent = hall.transmit(Brief, { name: "front" });
  clock.mockRestore();
  panel.infuse(far);
  await sent;
  await untilStatus(doors, "front", "expired");
  expect(doors.entry("front").stale.since.getTime()).toBeLessThan(Date.now() - 50_000);
});

test("a tool's neuron in the sending plexus does not decide the keys", async () => {
  const plexus = quietPlexus();
  const raw = new Neuron("Door", home, rawCodec, { keep: () => "none", usesSentKeys: true });
  const state = plexus.state(raw);
  await state.ready;
  await plexus.transmit(Door, { name: "front" });
  expect([...state.keys()]).toEqual(["front"]);
});
