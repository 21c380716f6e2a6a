/** What the members of a mesh see while connections between them are missing, return or stall. */
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { MeshGanglion } from "plexo/mesh";
import { Network } from "plexo/network";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { Count, Door, home } from "../../../test/support/monitor/observed.ts";
import { Relay } from "../../../test/support/relay.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";

useSimulatedHost();
const host = "127.0.0.1";
const Who = new Question(Count, new Neuron("Name", home, jsonCodec<string>()));

/** A firewall refuses all connections to these members, so they can only dial out. */
const firewalled = [7001, 7002];
beforeEach(() => {
  const { connect } = net;
  const filtered = (to: net.TcpNetConnectOpts) =>
    connect(firewalled.includes(to.port) ? { ...to, port: 1 } : to);
  Object.assign(net, { connect: filtered });
  syncBuiltinESMExports();
});

function member(name: string, port: number, seedPort?: number) {
  const peers = seedPort === undefined ? [] : [{ host, port: seedPort }];
  const mesh = new MeshGanglion({ interface: host, discovery: false, port, peers });
  const plexus = quietPlexus({ name, ganglia: [mesh] });
  plexus.answer(Who, () => name);
  const counts: unknown[] = [];
  plexus.react(Count, (count) => void counts.push(count));
  const askAll = async () => {
    const names: string[] = [];
    for await (const { value, error } of plexus.askAll(Who, 0)) names.push(value ?? String(error));
    return names.sort();
  };
  return { mesh, plexus, counts, askAll };
}

/** A hub, and a laptop whose only connection passes through a relay. */
async function hubAndLaptop() {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const target = { host, port: 7000 };
  relay.target = target;
  const [hub, laptop] = [member("hub", 7000), member("laptop", 7001, relay.address.port)];
  await sleep(3_000);
  return { hub, laptop, relay, target };
}

test.for([2_000, 4_300, 9_600, 45_000])(
  "askAll includes a member that has just reconnected after %i ms",
  async (outageMs) => {
    const { hub, laptop, relay, target } = await hubAndLaptop();
    const askBoth = () => Promise.all([hub.askAll(), laptop.askAll()]);
    const all = ["hub", "laptop"];
    expect(await askBoth()).toEqual([all, all]);
    await sleep(400);
    relay.target = undefined;
    relay.cut();
    await sleep(outageMs);
    expect(await askBoth()).toEqual([["hub"], ["laptop"]]);
    relay.target = target;
    await hub.mesh.ready(Count);
    expect(await askBoth()).toEqual([all, all]);
  },
);

test("an offer that was made during a short outage arrives with the reconnect", async () => {
  const { hub, laptop, relay } = await hubAndLaptop();
  const Late = new Question(new Neuron("Late", home, jsonCodec()), Who.answered);
  hub.plexus.answer(Late, () => "hub");
  await hub.askAll();
  relay.target = undefined;
  relay.cut();
  laptop.plexus.answer(Late, () => "laptop");
  await sleep(50);
  relay.target = { host, port: 7000 };
  await hub.mesh.ready(Count);
  await sleep(10);
  const names: string[] = [];
  for await (const { value } of hub.plexus.askAll(Late, 0)) names.push(String(value));
  expect(names.sort()).toEqual(["hub", "laptop"]);
});

test("only descriptions pass through a third member", async () => {
  const hub = member("hub", 7000);
  const [left, right] = [member("left", 7001, 7000), member("right", 7002, 7000)];
  hub.plexus.state(Door);
  await left.plexus.transmit(Door, "open");
  await sleep(3_000);
  const state = right.plexus.state(Door);
  const network = new Network(right.plexus);
  await left.plexus.transmit(Count, 7);
  await sleep(15_000);
  expect([hub.counts, right.counts]).toEqual([[7], []]);
  expect([(await state.ready).isComplete, state.entry()]).toEqual([false, undefined]);
  expect(await hub.askAll()).toEqual(["hub", "left", "right"]);
  expect(await right.askAll()).toEqual(["hub", "right"]);
  expect(network.nodes.map(({ name }) => name).sort()).toEqual(["hub", "left", "right"]);
});

test("flush waits for a stalled member until its loss is counted, and delays no other", async () => {
  const { hub, relay } = await hubAndLaptop();
  const other = member("other", 7002, 7000);
  await hub.mesh.ready(Count, { receivers: 2 });
  relay.target = undefined;
  relay.stall();
  await hub.plexus.transmit(Count, 1);
  const dropped = hub.plexus.flush().then(() => hub.mesh.stats().dropped);
  await hub.plexus.transmit(Count, 2);
  await sleep(10);
  expect(other.counts).toEqual([1, 2]);
  expect(await dropped).toMatchObject({ unconfirmed: 2 });
});
