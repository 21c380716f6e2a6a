import { expect, test } from "vitest";
import { incidentsOf } from "../../../test/support/pairs.ts";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { InprocGanglion } from "../../ganglion/inproc.ts";
import { UsageError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { Plexus } from "../plexus.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });

async function plexusWith(count) {
  const plexus = new Plexus();
  for (let index = 0; index < count; index++) await plexus.transmit(Door, { name: `${index}` });
  return plexus;
}

test("a listener that throws at once is reported", async () => {
  const hall = await plexusWith(1);
  const incidents = incidentsOf(hall);
  hall.state(Door).on("change", () => {
    throw new Error("no");
  });
  expect((await incidents.next("reactant-failed")).cause.message).toBe("no");
  expect(hall.statsOf(Door).failed).toBe(1);
  await hall.close();
});

test("a listener that transmits at once hears of each change once", async () => {
  const hall = await plexusWith(1);
  const log = [];
  const over = makeLatch();
  hall.state(Door).on("change", ({ key }) => {
    log.push(key);
    if (log.length < 4) void hall.transmit(Door, { name: `new ${log.length}` });
    else over.open();
  });
  await over.opened;
  await new Promise(setImmediate);
  expect(log).toEqual(["0", "new 1", "new 2", "new 3"]);
  await hall.close();
});

test("who goes through a closed state gets what it knows, and comes to an end", async () => {
  const hall = await plexusWith(2);
  const keysOf = async (state) => {
    const keys = [];
    for await (const { key } of state) keys.push(key);
    return keys;
  };
  const [closed, closedEarly, open] = [hall.state(Door), hall.state(Door), hall.state(Door)];
  closedEarly.close();
  await closed.ready;
  closed.close();
  expect(await keysOf(closed)).toEqual(["0", "1"]);
  expect(await keysOf(closedEarly)).toEqual(["0", "1"]);
  await hall.close();
  expect(await keysOf(open)).toEqual(["0", "1"]);
});

test("a slow reactant with a short queue gets all that is kept", async () => {
  const hall = await plexusWith(3_000);
  const got = new Set();
  const over = makeLatch();
  const slow = async ({ name }) => {
    await Promise.resolve();
    if (got.add(name).size === 3_000) over.open();
  };
  hall.react(Door, slow, { kept: true, queue: { limit: 10, policy: "error" } });
  await over.opened;
  expect(hall.statsOf(Door).dropped).toEqual({});
  await hall.close();
});

test("a subscription that has ended gets nothing that is kept", async () => {
  const hall = await plexusWith(1);
  hall.react(Door, () => {}, { kept: true }).unsubscribe();
  await hall.state(Door).ready;
  await new Promise(setImmediate);
  expect(hall.statsOf(Door)).toMatchObject({ delivered: 0, dropped: {} });
  await hall.close();
});

test("bytes that are transmitted raw need not be readable, unless their key is in them", async () => {
  const plexus = new Plexus();
  const Lamp = new Neuron("Lamp", home, jsonCodec(), { keep: true });
  const bytes = Buffer.from("no JSON");
  await plexus.transmitRaw(Lamp, bytes);
  await expect(plexus.transmitRaw(Door, bytes)).rejects.toThrow(/cannot be decoded/);
  await plexus.close();
});

test("two neurons of a topic that are kept in different ways are refused", async () => {
  const plexus = await plexusWith(1);
  const Other = new Neuron("Door", home, jsonCodec(), { keep: true });
  expect(() => plexus.state(Other)).toThrow(/two neurons/);
  // Another plexus may bring messages with such a neuron, so they are taken.
  await plexus.transmit(Other, { name: "x" });
  const Same = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
  const doors = plexus.state(Same);
  await doors.ready;
  expect([...doors.keys()]).toEqual(["0", "x"]);
  await plexus.close();
});

test("reactRaw refuses the option kept", () => {
  expect(() => new Plexus().reactRaw(Door, () => {}, { kept: true })).toThrow(/use react/);
});

test("a transport hears that a topic is not followed any more", async () => {
  const log = [];
  const ganglion = new InprocGanglion();
  const talk = { name: "a", peers: new Set(), isOpening: false, isShared: true, isHeld: false };
  const attend = (topic, wanted) => topic === Door.name && log.push(wanted);
  const attach = ganglion.attach.bind(ganglion);
  ganglion.attach = (junction) => ({
    ...attach(junction),
    talk: { ...talk, attend, say: () => undefined },
  });
  const plexus = new Plexus({ ganglia: [ganglion] });
  const [one, other] = [plexus.state(Door), plexus.state(Door)];
  await one.ready;
  one.close();
  expect(log).toEqual([true]);
  other.close();
  expect(log).toEqual([true, false]);
  await plexus.close();
});

test("a key that is no text, and options that are none, are refused", async () => {
  const plexus = await plexusWith(1);
  const doors = plexus.state(Door);
  const calls = [
    () => plexus.withdraw(Door, 0),
    () => doors.fresh(0),
    () => doors.entry(0),
    () => doors.all(0),
  ];
  for (const call of calls) expect(call).toThrow(/the key given to \w+ is 0; give a string/);
  const neuronWith = (options) => () => new Neuron("Lamp", home, jsonCodec(), options);
  for (const options of [null, 5, ({ name }) => name, { keep: "" }, { kept: true }]) {
    expect(neuronWith(options)).toThrow(UsageError);
  }
  await plexus.close();
});

test("a plexus may close right after a reactant wants what is kept", async () => {
  const hall = await plexusWith(1);
  const doors = hall.state(Door);
  await doors.ready;
  doors.close();
  const subscription = hall.react(Door, () => {}, { kept: true });
  const unhandled = [];
  const listen = (cause) => unhandled.push(cause);
  process.on("unhandledRejection", listen);
  await hall.close();
  await subscription.ended;
  await new Promise(setImmediate);
  process.off("unhandledRejection", listen);
  expect(unhandled).toEqual([]);
});

test.each([false, true])("a state has what comes before it is ready (%j)", async (reacts) => {
  const hall = new Plexus();
  if (reacts) hall.react(Door, () => {}, { kept: true });
  const state = hall.state(Door);
  const ganglion = new InprocGanglion();
  hall.infuse(ganglion);
  // Nobody keeps this.
  const Plain = new Neuron("Door", home, jsonCodec());
  await ganglion.transmit(Plain, { name: "front" });
  await state.ready;
  expect(state.entry("front")?.value).toEqual({ name: "front" });
  await hall.close();
});

test("what is withdrawn before ready is not in the state", async () => {
  const hall = await plexusWith(0);
  const state = hall.state(Door);
  await hall.transmit(Door, { name: "front" });
  hall.withdraw(Door, "front");
  await hall.transmit(Door, { name: "back" });
  await state.ready;
  expect([...state.keys()]).toEqual(["back"]);
  await hall.close();
});

test("a key has to be given exactly if there are keys", async () => {
  const hall = await plexusWith(1);
  expect(() => hall.withdraw(Door)).toThrow(/needs a key/);
  const Mode = new Neuron("Mode", home, jsonCodec(), { keep: true });
  expect(() => hall.withdraw(Mode, "front")).toThrow(/has one value and no keys/);
  expect(hall.withdraw(Mode)).toBe(false);
  const [doors, mode] = [hall.state(Door), hall.state(Mode)];
  await doors.ready;
  for (const call of ["fresh", "entry", "all"]) {
    expect(() => doors[call]()).toThrow(new RegExp(`^${call} needs a key`));
    expect(() => mode[call]("front")).toThrow(/has one value and no keys/);
  }
  expect([doors.entry("0")?.value, mode.entry()?.value, mode.all()]).toEqual([
    { name: "0" },
    undefined,
    [],
  ]);
  expect(hall.withdraw(Door, "0")).toBe(true);
  await hall.close();
});

test("withdraw checks its options, and ignores what forEach passes in their place", () => {
  const hall = new Plexus();
  const keys = ["front", "back"];
  for (const each of [keys, new Set(keys)]) {
    for (const name of keys) void hall.transmit(Door, { name });
    each.forEach(hall.withdraw.bind(hall, Door));
    expect(keys.map((key) => hall.markStale(Door, key))).toEqual([false, false]);
  }
  expect(() => hall.withdraw(Door, "front", { ownonly: true })).toThrow(/did you mean ownOnly/);
  expect(() => hall.withdraw(Door, "front", true)).toThrow(/an object with any of: ownOnly/);
});
