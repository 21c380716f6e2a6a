import { expect, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { nextImmediate } from "../../../src/io/immediate.ts";
import { UsageError } from "../../../src/util/errors.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const Mode = new Neuron("Mode", home, jsonCodec(), { keep: true });

/** Resolves with the first snapshot that a listener gets, and that meets the condition. */
function untilSnapshot({ subscribe }, isMet) {
  return new Promise((resolve) => subscribe((snapshot) => isMet(snapshot) && resolve(snapshot)));
}

async function readyDoors() {
  const plexus = quietPlexus();
  const doors = plexus.state(Door);
  await doors.ready;
  return { plexus, doors };
}

test("a snapshot is the same object until something changes, also while the code loads", async () => {
  const plexus = quietPlexus();
  await plexus.transmit(Mode, { away: true });
  const mode = plexus.state(Mode);
  const { getSnapshot } = mode;
  const early = getSnapshot();
  expect([early.entry()?.value, early.isReady]).toEqual([{ away: true }, false]);
  expect(getSnapshot()).toBe(early);
  expect(mode.entry()).toBe(early.entry());

  const ready = await untilSnapshot(mode, ({ isReady }) => isReady);
  expect(ready.readiness).toBe(await mode.ready);
  expect(getSnapshot()).toBe(ready);
  expect(early.isReady).toBe(false);
  expect(() => ready.entry("key")).toThrow(UsageError);
  expect(() => ready.fresh("key")).toThrow(UsageError);
});

test("a change leaves old snapshots and other entries as they are", async () => {
  const { plexus, doors } = await readyDoors();
  for (const name of ["front", "back", "__proto__"]) await plexus.transmit(Door, { name });
  const before = doors.getSnapshot();
  await plexus.transmit(Door, { name: "back", isOpen: true });
  plexus.withdraw(Door, "__proto__");
  await untilSnapshot(doors, ({ entries }) => entries.length === 2);
  const after = doors.getSnapshot();
  expect(before.entries.map(({ key }) => key)).toEqual(["__proto__", "back", "front"]);
  expect([before.entry("back").value.isOpen, after.entry("back").value.isOpen]).toEqual([
    undefined,
    true,
  ]);
  expect(after.entry("front")).toBe(before.entry("front"));
  expect(doors.entry("front")).toBe(before.entry("front"));
  expect(() => after.entries.pop()).toThrow(TypeError);
});

test("a listener is called at once, then once for all changes of a tick, until it unsubscribes", async () => {
  const { plexus, doors } = await readyDoors();
  const sizes = [];
  const unsubscribe = doors.subscribe(({ entries }) => sizes.push(entries.length));
  expect(sizes).toEqual([0]);
  for (let index = 0; index < 500; index++) await plexus.transmit(Door, { name: `${index}` });
  await nextImmediate();
  expect(sizes).toEqual([0, 500]);
  await plexus.transmit(Door, { name: "late" });
  unsubscribe();
  await nextImmediate();
  expect(sizes).toEqual([0, 500]);
  expect(doors.getSnapshot().entries).toHaveLength(501);
});

test("a listener that unsubscribes while the code loads is not called again", async () => {
  const doors = quietPlexus().state(Door);
  const listener = vi.fn();
  doors.subscribe(listener)();
  await untilSnapshot(doors, ({ isReady }) => isReady);
  expect(listener).toHaveBeenCalledOnce();
});

test("no read of a state or a snapshot returns a stale value without its status", async () => {
  const { plexus, doors } = await readyDoors();
  await plexus.transmit(Door, { name: "front" });
  expect(doors.getSnapshot().fresh("front")).toEqual({ name: "front" });
  plexus.markStale(Door, "front");
  await untilSnapshot(doors, ({ entries }) => entries[0].isStale);
  for (const reader of [doors, doors.getSnapshot()]) {
    expect([reader.fresh("front"), reader.fresh("back")]).toEqual([undefined, undefined]);
    expect(reader.entry("front")).toMatchObject({ value: { name: "front" }, isStale: true });
    expect(() => reader.get("front")).toThrow(TypeError);
  }
});

test.each([
  ["a ready state", true, ({ doors }) => doors.close()],
  ["a loading state", false, ({ doors }) => doors.close()],
  ["the plexus of a ready state", true, ({ plexus }) => plexus.close()],
  ["the plexus of a loading state", false, ({ plexus }) => plexus.close()],
])("no value is fresh after %s has closed", async (_, isReady, close) => {
  const plexus = quietPlexus();
  await plexus.transmit(Door, { name: "front" });
  const doors = plexus.state(Door);
  if (isReady) await doors.ready;
  expect(doors.getSnapshot().fresh("front")).toEqual({ name: "front" });
  await close({ plexus, doors });
  const snapshot = doors.getSnapshot();
  expect([doors.fresh("front"), snapshot.fresh("front")]).toEqual([undefined, undefined]);
  const stale = { value: { name: "front" }, isStale: true, stale: { reason: "connection-lost" } };
  for (const entries of [[...doors.entries()], doors.all("front"), snapshot.entries])
    expect(entries).toMatchObject([stale]);
  expect(doors.getSnapshot()).toBe(snapshot);
});

test("listeners get the last change before a close", async () => {
  const { plexus, doors } = await readyDoors();
  let last;
  doors.subscribe((snapshot) => (last = snapshot));
  await plexus.transmit(Door, { name: "front" });
  doors.close();
  expect(last.entry("front")?.value).toEqual({ name: "front" });
});

test("a listener that throws is an incident, and stops no other", async () => {
  const { plexus, doors } = await readyDoors();
  const incidents = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  const cause = new Error("cannot render");
  doors.subscribe(({ entries }) => {
    if (entries.length > 0) throw cause;
  });
  await plexus.transmit(Door, { name: "front" });
  await untilSnapshot(doors, ({ entries }) => entries.length > 0);
  await expect.poll(() => incidents).toMatchObject([{ cause }]);
  expect(() => doors.subscribe("render")).toThrow(UsageError);
});

test("listeners learn a sender's name, and when its values become stale and fresh", async () => {
  const [hall, panel] = [quietPlexus({ name: "hall" }), quietPlexus()];
  const cable = await wire(hall, panel, "pair");
  const doors = panel.state(Door);
  await doors.ready;
  await hall.transmit(Door, { name: "front" });
  const named = await untilSnapshot(doors, (each) => each.entry("front")?.senderName === "hall");
  await untilStatus(doors, "front", "fresh");
  cable.cut();
  const stale = await untilSnapshot(doors, (each) => each.entry("front").isStale);
  expect(stale.entry("front").stale.reason).toBe("connection-lost");
  expect(named.entry("front").isStale).toBe(false);
  cable.restore();
  await untilSnapshot(doors, (each) => !each.entry("front").isStale);
});

test("a Network is a store, whose lists and elements keep their identity until they change", async () => {
  const plexus = quietPlexus({ name: "hall" });
  plexus.react(Door, () => {});
  const network = new Network(plexus);
  const early = network.getSnapshot();
  expect(early.isReady).toBe(false);
  expect(network.getSnapshot()).toBe(early);
  const before = await untilSnapshot(network, ({ isReady, types }) => isReady && types.length > 0);
  expect(before.nodes).toMatchObject([{ name: "hall" }]);

  plexus.react(Mode, () => {});
  const after = await untilSnapshot(network, ({ types }) => types.length === 2);
  expect(before.types).toHaveLength(1);
  expect(after.types[0]).toBe(before.types[0]);
  expect(network.nodes).toBe(after.nodes);
  expect(network.types).toBe(after.types);
  expect(network.getSnapshot()).toBe(after);
});
