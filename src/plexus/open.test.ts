import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { memoryStore } from "../../test/support/memory-store.ts";
import { sleep, useSimulatedHost } from "../../test/support/simulated/host.ts";
import { jsonCodec } from "../codec/json.ts";
import { Namespace } from "../core/namespace.ts";
import { durableNeurons, Neuron } from "../core/neuron.ts";
import { openGanglion } from "./open-ganglion.ts";
import { Plexus } from "./plexus.ts";

useSimulatedHost();

const [first, second] = ["pair://127.0.0.1:5001", "pair://127.0.0.1:5002"];

async function open(url, options?) {
  const plexus = await Plexus.open(url, options);
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  return plexus;
}

test("a plexus joins all its URLs, and a string names the same namespace", async () => {
  const Short = new Neuron("Note", "dev.brewery", jsonCodec());
  const Long = new Neuron("Note", new Namespace("dev", "brewery"), jsonCodec());
  const hub = await open([`${first}?bind`, `${second}?bind`], { name: "hub" });
  const received: string[] = [];
  for (const url of [first, second]) (await open(url)).react(Long, () => received.push(url));
  await hub.transmit(Short, 1);
  await sleep(1_000);
  expect(received.sort()).toEqual([first, second]);
  expect([hub.name, Short.namespace]).toEqual(["hub", Long.namespace]);
});

test.for([
  ["a port is in use", [`${first}?bind`], {}, /in use/],
  ["a URL is malformed", ["pear://"], {}, /not the URL/],
  ["an option is invalid", [], { visibility: "none" }, /visibility/],
] as const)(
  "if %s, it closes what it has opened, and nothing else",
  async ([, more, options, error]) => {
    const ganglia = [await openGanglion(`${second}?bind`)];
    await expect(open([`${first}?bind`, ...more], { ...options, ganglia })).rejects.toThrow(error);
    await open(`${first}?bind`, { ganglia });
    await expect(open(`${second}?bind`)).rejects.toThrow(/in use/);
  },
);

test.for([[undefined], [[]], [[first, 5]], [{ ganglia: [] }]])("%j is no URL", async ([url]) => {
  await expect(Plexus.open(url)).rejects.toThrow("the URL given to Plexus.open");
});

test("a listener that is added next gets the incidents of the store", async () => {
  const upTo = (max) =>
    new Neuron("SetPoint", "dev", jsonCodec(z.number().max(max)), { keep: true, durable: true });
  const store = memoryStore();
  const old = new Plexus({ store });
  await old.transmit(upTo(99), 40);
  await old.close();
  durableNeurons.clear();
  upTo(30);
  const plexus = await Plexus.open(`${first}?bind`, { store });
  const messages = [];
  plexus.on("incident", ({ message }) => messages.push(message));
  await sleep(0);
  await plexus.close();
  expect(messages).toEqual([expect.stringContaining("does not fit its neuron")]);
});
