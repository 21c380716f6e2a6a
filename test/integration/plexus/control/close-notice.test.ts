import { describe, expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { PairGanglion } from "../../../../src/ganglion/pair/index.ts";
import { Monitor } from "../../../../src/inspect/monitor/monitor.ts";
import { Network } from "../../../../src/inspect/network/network.ts";
import { sendCloseNotices } from "../../../../src/plexus/control/close-notice.ts";
import { Plexus } from "../../../../src/plexus/plexus.ts";
import { until } from "../../../../src/testing/until.ts";
import { MulticastNodes } from "../../../support/multicast-nodes.ts";

const Door = new Neuron("Door", new Namespace("dev.home"), jsonCodec(), {
  keep: ({ name }) => name,
});

/** Each gives the follower's end, and a way to open the other one. */
const transports = {
  async pair() {
    const near = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 } });
    await near.opened;
    return [near, () => new PairGanglion({ connect: near.address })];
  },
  async multicast() {
    const nodes = await MulticastNodes.create();
    return [await nodes.open(), () => nodes.open()];
  },
};

/** Each gives the plexus that sends, and the one that is closed. */
const shapes = {
  "inside of the plexus with the transport"(ganglion) {
    const inner = new Plexus();
    return [inner, new Plexus({ ganglia: [ganglion, inner] })];
  },
  "around the plexus with the transport"(ganglion) {
    const outer = new Plexus({ ganglia: [new Plexus({ ganglia: [ganglion] })] });
    return [outer, outer];
  },
};

describe.each(Object.keys(transports))("over %s", (transport) => {
  test.each(Object.keys(shapes))("the last words of a new sender %s are heard", async (shape) => {
    const [near, openFar] = await transports[transport]();
    const panel = new Plexus({ ganglia: [near] });
    onTestFinished(() => panel.close());
    const doors = panel.state(Door);
    await doors.ready;
    const [sender, top] = shapes[shape](await openFar());
    await top.ready(Door);
    for (const name of ["back", "front"]) await sender.transmit(Door, { name });
    sender.withdraw(Door, "back");
    await top.close();
    await until("it is stale", () => doors.entry("front")?.isStale === true);
    expect([...doors.keys()]).toEqual(["front"]);
  });
});

test("a new sender waits for a transport that another plexus opens, but not for ever", async () => {
  const log = [];
  const sender = {
    isNewSender: true,
    isOpening: false,
    sendCloseNotice: () => log.push("goodbye"),
  };
  const bridge = { isNewSender: false, isOpening: true, sendCloseNotice: () => {} };
  const said = sendCloseNotices([sender, bridge], Number.POSITIVE_INFINITY);
  expect(log).toEqual([]);
  await said;
  expect(log).toEqual(["goodbye"]);
});

test.each(Object.keys(transports))(
  "over %s, a monitor sees a nested plexus without kept values close",
  async (transport) => {
    const [near, openFar] = await transports[transport]();
    const panel = new Plexus({ ganglia: [near] });
    onTestFinished(() => panel.close());
    const events = [];
    const monitor = new Monitor(panel, { onEvent: (event) => void events.push(event) });
    onTestFinished(() => monitor.close());
    const statusesOf = (name) =>
      events.flatMap((each) => (each.kind === "program" && each.name === name ? each.status : []));
    const inner = new Plexus({ name: "inner" });
    const outer = new Plexus({ name: "outer", ganglia: [await openFar(), inner] });
    const haveCount = (count) => () =>
      ["inner", "outer"].every((name) => statusesOf(name).length === count);
    await until("both have appeared", haveCount(1));
    await outer.close();
    await until("both have gone", haveCount(2));
    expect([statusesOf("outer")[1], statusesOf("inner")[1]]).toEqual(["closed", "closed"]);
  },
);

test("an observed nested plexus closes under fake timers", async () => {
  const inner = new Plexus({ name: "inner" });
  const outer = new Plexus({ ganglia: [inner] });
  const network = new Network(outer);
  await until("it is observed", () => network.nodes.some(({ name }) => name === "inner"));
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await expect(outer.close()).resolves.toBeUndefined();
});
