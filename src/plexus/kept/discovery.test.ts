// @module-tag long
/** What a new node concludes from its list of peers, on networks that delay or lose multicast. */
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { TestShell } from "../../../test/support/cli/shell.ts";
import { Count, Door, home } from "../../../test/support/monitor/observed.ts";
import { Relay } from "../../../test/support/relay.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

const host = useSimulatedHost();
const Stock = new Question(Count, new Neuron("Level", home, jsonCodec()));
const addresses = { eth0: "127.0.0.1", eth1: "127.0.0.2", wlan0: "127.0.0.3" };

beforeEach(() => {
  const entries = Object.entries(addresses).map(([name, address]) => {
    const info = { address, netmask: "255.0.0.0", cidr: `${address}/8`, family: "IPv4" };
    return [name, [{ ...info, internal: false }]];
  });
  const spy = vi.spyOn(os, "networkInterfaces").mockReturnValue(Object.fromEntries(entries));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
});

/** Like an access point, releases the multicast between interfaces once in each period. */
function holdMulticast(periodMs: number, loss = 0): void {
  let seed = 1;
  host.udp.carry = (_from, _to, deliver) => {
    seed = (seed * 48_271) % 2_147_483_647;
    if (seed / 2_147_483_647 >= loss) setTimeout(deliver, periodMs - (Date.now() % periodMs));
  };
}

const urlAt = (name: string) => `multicast://?interface=${name}`;

async function open(at: string, options = {}) {
  return quietPlexus({ ganglia: [await openGanglion(urlAt(at))], ...options });
}

/** A publisher and responder that has long been running, beside a program on the other host. */
async function startCellar() {
  const cellar = await open("eth0", { name: "cellar" });
  cellar.answer(Stock, () => "cellar");
  await cellar.transmit(Door, "open");
  const neighbour = await open("eth1", { name: "neighbour" });
  await sleep(5_000);
  return { cellar, neighbour };
}

describe.each([100, 300, 1_000])("with multicast held for %i ms", (periodMs) => {
  beforeEach(() => holdMulticast(periodMs));

  test("a state has the value, or is not complete", async () => {
    await startCellar();
    for (let start = 0; start < 3; start += 1) {
      await sleep(periodMs / 3);
      const reader = await open("eth1");
      const state = reader.state(Door);
      const { isComplete } = await state.ready;
      expect({ isComplete, size: state.size }).not.toEqual({ isComplete: true, size: 0 });
      await reader.close();
    }
  });

  test("ask and askAll wait for a responder that is discovered late", async () => {
    const { neighbour } = await startCellar();
    neighbour.answer(new Question(Door, Count), () => 0);
    const options = { timeoutMs: 20_000 };
    expect(await (await open("eth1")).ask(Stock, 1, options)).toBe("cellar");
    neighbour.answer(Stock, () => "neighbour");
    const values: unknown[] = [];
    for await (const { value } of (await open("eth1")).askAll(Stock, 1, options))
      values.push(value);
    expect(values).toEqual(["neighbour", "cellar"]);
  });

  test("plexo nodes lists a program that has to be asked to join the control group", async () => {
    await open("eth0", { name: "idle" });
    await startCellar();
    const { stdout, stderr } = await new TestShell().run("nodes", "--json", "--via", urlAt("eth1"));
    expect(stdout.match(/(?<="name":")\w+/g)).toEqual(["cellar", "idle", "neighbour"]);
    expect(stderr).toBe("");
  });
});

test("with loss too, ask does not fail before the responder is known", async () => {
  holdMulticast(300, 0.2);
  const { neighbour } = await startCellar();
  neighbour.state(Door);
  for (let start = 0; start < 4; start += 1) {
    const requester = await open("eth1");
    expect(await requester.ask(Stock, 1, { timeoutMs: 20_000 })).toBe("cellar");
    await requester.close();
  }
});

test("a bridge that has just started passes its doubt on", async () => {
  holdMulticast(1_000);
  await startCellar();
  const client = quietPlexus();
  const bridge = await open("eth1");
  await wire(bridge, client);
  await bridge.adapt(">");
  const reply = client.ask(Stock, 1, { timeoutMs: 20_000 });
  expect(await client.state(Door).ready).toEqual({ isComplete: false, missingCount: 0 });
  expect(await reply).toBe("cellar");
});

test("on an interface with a wireless name, a state waits for the discovery", async () => {
  holdMulticast(300);
  await startCellar();
  const state = (await open("wlan0")).state(Door);
  expect(await state.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(state.size).toBe(1);
});

test("on a fast network, a peer confirms the list, and a node that is alone does not wait", async () => {
  const start = async () => {
    const startedMs = Date.now();
    const plexus = await open("eth1");
    const { isComplete } = await plexus.state(Door).ready;
    expect(Date.now() - startedMs).toBeLessThan(350);
    return { plexus, isComplete };
  };
  const first = await start();
  expect(first.isComplete).toBe(false);
  await sleep(3_500);
  expect((await new Network(first.plexus).ready).isComplete).toBe(true);
  await open("eth0", { visibility: "hidden" });
  const second = await start();
  expect(second.isComplete).toBe(true);
  const startedMs = Date.now();
  expect((await new Network(second.plexus).ready).isComplete).toBe(true);
  await expect(second.plexus.ask(Stock, 1)).rejects.toMatchObject({ reason: "nobody" });
  expect(Date.now() - startedMs).toBeLessThan(600);
});

test.each(["pair://", "pubsub://?peers="])(
  "%s: an address that fails without refusing makes a state incomplete, also behind a bridge",
  async (scheme) => {
    // Without a target, the relay closes each connection.
    const relay = await Relay.open();
    onTestFinished(() => relay.close());
    const { host: name, port } = relay.address;
    const bridge = quietPlexus({ ganglia: [await openGanglion(`${scheme}${name}:${port}`)] });
    const client = quietPlexus();
    await wire(bridge, client);
    expect((await bridge.state(Door).ready).isComplete).toBe(false);
    expect((await client.state(Door).ready).isComplete).toBe(false);
  },
);

test("a pair that listens is not complete before its peer has connected", async () => {
  const plexus = quietPlexus({ ganglia: [await openGanglion("pair://127.0.0.1:0?bind")] });
  expect((await plexus.state(Door).ready).isComplete).toBe(false);
});
