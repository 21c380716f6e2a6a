/** Kept values over a NATS server: they go past groups and streams, and whoever may not hear them works on. */
import { connect as connectBare } from "@nats-io/transport-node";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { until } from "../../../src/testing/until.ts";
import { openPair } from "../../support/joined.ts";
import { begin, connect, startServer } from "./server.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const Mode = new Neuron("Mode", home, jsonCodec(), { keep: true });
const front = { name: "front", isOpen: true };
const back = { name: "back", isOpen: true };

/** A plexus on the server, with all its incidents. */
const join = async (server, options) => {
  const { ganglion } = await connect(server, options);
  const plexus = new Plexus({ ganglia: [ganglion] });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  onTestFinished(() => plexus.close());
  return { plexus, ganglion, incidents };
};
const stream = { name: "HOME" };

/**
 * Opens a state, and waits until it is ready. A server does not list its clients, so `ready` takes 250 ms of
 * silence for the end of all snapshots. To keep a slow machine from being that silent, the clock runs at a
 * fiftieth of its speed until `size` values have arrived. A `ready` that does not wait still fails the caller.
 */
async function readyState(plexus, neuron, size) {
  const startMs = performance.now();
  const clock = vi.spyOn(systemClock, "nowMs");
  clock.mockImplementation(() => startMs + (performance.now() - startMs) / 50);
  const state = plexus.state(neuron);
  let isReady = false;
  const ready = state.ready.then(() => (isReady = true));
  await until("the values have arrived", () => isReady || state.size >= size);
  clock.mockRestore();
  await ready;
  return state;
}

describe.each([
  ["a plain server", {}],
  ["a prefix", { prefix: "plant7" }],
  ["a group, whose members all hear it", { group: "workers" }],
  ["a stream", { stream }],
])("with %s", (_, options) => {
  test("a newcomer has all values, and sees what becomes of them", async () => {
    const server = await startServer({ jetstream: true });
    const { plexus: hall, incidents } = await join(server, options);
    await hall.transmit(Door, front);
    await hall.transmit(Door, back);
    const panels = [await join(server, options), await join(server, options)];
    const states = [];
    for (const { plexus } of panels) {
      const doors = await readyState(plexus, Door, 2);
      states.push(doors);
      expect(await doors.ready).toEqual({ isComplete: false, missingCount: 0 });
      expect([doors.entry("front")?.value, doors.entry("back")?.value]).toEqual([front, back]);
    }
    hall.withdraw(Door, "front");
    for (const doors of states) await expect.poll(() => [...doors.keys()]).toEqual(["back"]);
    await hall.close();
    for (const doors of states) {
      await expect.poll(() => doors.entry("back")?.stale?.reason).toBe("closed");
    }
    expect([...incidents, ...panels.flatMap((panel) => panel.incidents)]).toEqual([]);
  });
});

test("a sender that is cut off becomes stale", async () => {
  const server = await startServer();
  const { plexus: hall, ganglion } = await join(server);
  await hall.transmit(Door, front);
  const doors = await readyState((await join(server)).plexus, Door, 1);
  expect(doors.entry("front")?.isStale).toBe(false);
  await ganglion.close();
  await expect.poll(() => doors.entry("front")?.isStale).toBe(true);
});

test("a state that is made before there is a connection has all values", async () => {
  const server = await startServer();
  const { plexus: hall } = await join(server);
  await hall.transmit(Door, front);
  const { ganglion } = begin({ servers: [server.address] });
  const panel = new Plexus({ ganglia: [ganglion] });
  const doors = await readyState(panel, Door, 1);
  expect(doors.entry("front")?.value).toEqual(front);
  await panel.close();
});

test("other programs see none of it, whatever pattern they react to", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: [server.address] });
  onTestFinished(() => bare.close());
  const subjects = [];
  bare.subscribe("dev.>", { callback: (_, { subject }) => subjects.push(subject) });
  await bare.flush();
  const { ganglion } = await connect(server);
  await ganglion.reactRaw(">", (_, { topic }) => void subjects.push(topic)).ready;
  const { plexus: hall } = await join(server);
  await hall.transmit(Door, front);
  const { plexus: panel } = await join(server);
  const doors = await readyState(panel, Door, 1);
  expect(doors.entry("front")?.value).toEqual(front);
  await hall.flush();
  await ganglion.flush();
  await bare.flush();
  expect(subjects).toEqual([Door.name, Door.name]);
});

test.each(["publish", "subscribe"])(
  "a user who may not %s there gets live values, and an incident names the subjects",
  async (act) => {
    const server = await startServer({
      configuration: `authorization: { users: [
      { user: guest, password: a, permissions: { ${act}: { allow: ["dev.>", "_INBOX.>"] } } }
      { user: owner, password: b }
    ] }`,
    });
    const hall = await join(server, { user: "owner", password: "b" });
    await hall.plexus.transmit(Door, front);
    const panel = await join(server, { user: "guest", password: "a" });
    const doors = panel.plexus.state(Door);
    expect(await doors.ready).toEqual({ isComplete: false, missingCount: 0 });
    expect(doors.size).toBe(0);
    await panel.ganglion.ready(Door);
    await hall.plexus.transmit(Door, back);
    await expect.poll(() => doors.entry("back")?.value).toEqual(back);
    expect(hall.incidents).toEqual([]);
    expect(panel.incidents).toEqual([expect.stringContaining(`${act} to $plexo.${Door.name}.*`)]);
  },
);

test("an incident says once that a value is too long to be told again, and the others are told", async () => {
  const server = await startServer({ configuration: "max_payload: 2000" });
  const hall = await join(server);
  // What is told names the topic, and an ordinary message does not.
  const Gate = new Neuron("Gate".repeat(20), home, jsonCodec(), { keep: ({ name }) => name });
  await hall.plexus.transmit(Gate, { name: "front", text: "x".repeat(1_900) });
  for (let index = 0; index < 100; index++) {
    await hall.plexus.transmit(Gate, { name: `${index}`, text: "x".repeat(100) });
  }
  for (let count = 0; count < 2; count++) {
    const gates = await readyState((await join(server)).plexus, Gate, 100);
    expect(await gates.ready).toEqual({ isComplete: false, missingCount: 0 });
    expect(gates.size).toBe(100);
  }
  expect(hall.incidents).toEqual([expect.stringContaining(`a kept value of ${Gate.name}`)]);
});

test("who may speak of one topic cannot speak of another one there", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: [server.address] });
  onTestFinished(() => bare.close());
  const { plexus: hall } = await join(server);
  await hall.transmit(Door, front);
  // Says what is said of the one under the name of the other.
  const Gate = new Neuron("Gate", home, jsonCodec(), { keep: ({ name }) => name });
  bare.subscribe(`$plexo.${Door.name}.>`, {
    callback: (_, { subject, data }) => bare.publish(subject.replace(Door.name, Gate.name), data),
  });
  await bare.flush();
  const { plexus: panel } = await join(server);
  const [opening, gates] = [readyState(panel, Door, 1), panel.state(Gate)];
  const [doors] = await Promise.all([opening, gates.ready]);
  expect([doors.size, gates.size]).toEqual([1, 0]);
});

describe("the last message in a stream", () => {
  test("serves when its sender has gone", async () => {
    const server = await startServer({ jetstream: true });
    const { plexus: hall } = await join(server, { stream });
    await hall.transmit(Mode, "day");
    await hall.transmit(Mode, "night");
    await hall.close({ lingerMs: 30_000 });
    const { plexus: panel } = await join(server, { stream });
    const mode = panel.state(Mode);
    await mode.ready;
    expect(mode.entry()).toMatchObject({ value: "night", isStale: true, isStored: true });
    const got = [];
    await panel.react(Mode, (value) => void got.push(value), { kept: true }).ready;
    const { plexus: next } = await join(server, { stream });
    await next.transmit(Mode, "day");
    await expect
      .poll(() => mode.entry())
      .toMatchObject({ value: "day", isStale: false, isStored: false });
    expect(mode.all()).toHaveLength(1);
    expect(got).toEqual(["day"]);
  });

  test.each([
    ["a reading", {}, {}, []],
    ["a reading within its limit", { staleAfterMs: 3_600_000 }, {}, []],
    ["a setting", { durable: true }, {}, ["night"]],
    ["a setting within its limit", { durable: true, staleAfterMs: 3_600_000 }, {}, ["night"]],
    ["a setting past its sender's limit", { durable: true, staleAfterMs: 1 }, {}, []],
    ["a setting past the handler's limit", { durable: true }, { staleAfterMs: 1 }, []],
  ])("reaches a handler only as a setting in force: %s", async (_, sent, own, expected) => {
    const modeWith = (options) => new Neuron("Mode", home, jsonCodec(), { keep: true, ...options });
    const server = await startServer({ jetstream: true });
    const { plexus: hall } = await join(server, { stream });
    await hall.transmit(modeWith(sent), "night");
    await hall.close({ lingerMs: 30_000 });
    const { plexus: panel } = await join(server, { stream });
    const Read = modeWith({ durable: sent.durable, ...own });
    const [got, mode] = [[], panel.state(Read)];
    await panel.react(Read, (value) => void got.push(value), { kept: true }).ready;
    await expect.poll(() => mode.entry()).toMatchObject({ value: "night", isStored: true });
    const { plexus: next } = await join(server, { stream });
    await next.transmit(modeWith({ durable: sent.durable }), "day");
    await expect.poll(() => got).toEqual([...expected, "day"]);
  });

  test("does not if its sender has withdrawn it, and lives", async () => {
    const server = await startServer({ jetstream: true });
    const { plexus: hall } = await join(server, { stream });
    await hall.transmit(Mode, "day");
    await hall.flush();
    hall.withdraw(Mode);
    const { plexus: panel } = await join(server, { stream });
    for (const plexus of [hall, panel]) {
      const mode = plexus.state(Mode);
      await mode.ready;
      expect(mode.size).toBe(0);
    }
  });
});

const others = {
  "a pair": openPair,
  "another server": async () => {
    const server = await startServer();
    return [(await connect(server)).ganglion, (await connect(server)).ganglion];
  },
};
test.each(Object.keys(others))("a bridge to %s brings all values", async (other) => {
  const server = await startServer();
  const [near, far] = await others[other]();
  const bridge = new Plexus({ ganglia: [(await connect(server)).ganglion, near] });
  const hall = new Plexus({ ganglia: [far] });
  onTestFinished(() => Promise.all([bridge.close(), hall.close()]));
  await bridge.adapt("dev.>");
  await hall.transmit(Door, front);
  await hall.flush();
  const { plexus: panel } = await join(server);
  const doors = await readyState(panel, Door, 1);
  expect(doors.entry("front")?.value).toEqual(front);
});
