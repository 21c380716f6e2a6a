import { expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { InprocGanglion } from "../../../src/ganglion/inproc.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { until } from "../../../src/testing/until.ts";
import { freePort } from "../../support/free-port.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const home = new Namespace("dev.home");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
test("a state that is made later has the last value of each key", async () => {
  const hall = openPlexus();
  await hall.transmit(Door, { name: "front", isOpen: true });
  await hall.transmit(Door, { name: "back", isOpen: true });
  await hall.transmit(Door, { name: "front", isOpen: false });
  const doors = hall.state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(doors.entry("front")?.value).toEqual({ name: "front", isOpen: false });
  expect([...doors.keys()].sort()).toEqual(["back", "front"]);
});

test("a plexus inside another one and an in-process ganglion know the same", async () => {
  const ganglion = new InprocGanglion();
  const inner = openPlexus();
  const outer = openPlexus({ ganglia: [inner, ganglion] });
  await inner.transmit(Door, { name: "inner", isOpen: true });
  await ganglion.transmit(Door, { name: "ganglion", isOpen: true });
  await outer.transmit(Door, { name: "outer", isOpen: true });
  for (const each of [inner, outer]) {
    const doors = each.state(Door);
    expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
    expect([...doors.keys()].sort()).toEqual(["ganglion", "inner", "outer"]);
    expect(outer.withdraw(Door, "outer")).toBe(true);
    await expect.poll(() => [...doors.keys()].sort()).toEqual(["ganglion", "inner"]);
    await outer.transmit(Door, { name: "outer", isOpen: true });
    await expect.poll(() => doors.size).toBe(3);
  }
});

test("a reactant with kept gets each value once, and then the new ones", async () => {
  const hall = openPlexus();
  await hall.transmit(Door, { name: "front", isOpen: true });
  await hall.transmit(Door, { name: "back", isOpen: true });
  const log = [];
  hall.react(Door, ({ name, isOpen }) => void log.push([name, isOpen]), { kept: true });
  await expect.poll(() => log.length).toBe(2);
  await hall.transmit(Door, { name: "front", isOpen: false });
  expect(log).toEqual([
    ["front", true],
    ["back", true],
    ["front", false],
  ]);
});

const cases = {
  pair: openPair,
  pubsub: async () => {
    const server = await openGanglion("pubsub://127.0.0.1:0");
    await server.opened;
    return [server, await openGanglion(`pubsub://?peers=127.0.0.1:${server.address.port}`)];
  },
  multicast: async () => {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    return await Promise.all([openGanglion(url), openGanglion(url)]);
  },
};
test.each(Object.keys(cases))("over %s", async (kind) => {
  const [near, far] = await cases[kind]();
  const hall = openPlexus({ ganglia: [near] });
  for (let index = 0; index < 1_000; index++) {
    await hall.transmit(Door, { name: `${index}`, text: "x".repeat(100) });
  }
  const panel = openPlexus({ ganglia: [far] });
  const doors = panel.state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(doors.size).toBe(1_000);
  await hall.transmit(Door, { name: "front", isOpen: true });
  await until("it has come", () => doors.entry("front")?.value.isOpen);
  hall.withdraw(Door, "front");
  await until("it is withdrawn", () => doors.entry("front") === undefined);
  await hall.close();
  await until("the rest is stale", () => doors.entry("7")?.isStale);
});
