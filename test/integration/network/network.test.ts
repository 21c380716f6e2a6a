import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { encryptedCodec } from "../../../src/codec/encrypted.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { freePort } from "../../support/free-port.ts";
import { openPlexus as openLoudPlexus, openPair } from "../../support/joined.ts";

/** Its peers close before it, and get types that they do not react to. */
function openPlexus(options) {
  const plexus = openLoudPlexus(options);
  plexus.on("incident", () => {});
  return plexus;
}

const brewery = new Namespace("dev.brewery");
const Temperature = new Neuron("Temperature", brewery, jsonCodec());
test("over two bridges, who looks sees everybody, and what they send and listen to", async () => {
  const [[a, b], [c, d], [e, f]] = [await openPair(), await openPair(), await openPair()];
  const cellar = openPlexus({ name: "cellar", ganglia: [a] });
  openPlexus({ name: "hall", ganglia: [b, c] });
  openPlexus({ name: "attic", ganglia: [d, e] });
  const office = openPlexus({ name: "office", ganglia: [f] });
  office.react(Temperature, () => {});
  await cellar.ready(Temperature);
  await cellar.transmit(Temperature, { celsius: 11 });

  const network = new Network(office);
  expect(await network.ready).toEqual({ isComplete: true, missingCount: 0 });
  const names = network.nodes.map(({ name }) => name);
  expect(names).toEqual(["attic", "cellar", "hall", "office"]);
  const idOf = (name) => network.nodes.find((each) => each.name === name).id;
  const type = network.type(Temperature.name);
  expect(type.senders).toMatchObject([{ node: idOf("cellar"), sentCount: 1 }]);
  expect(type.listeners).toMatchObject([{ node: idOf("office"), reactantCount: 1 }]);

  const Pressure = new Neuron("Pressure", brewery, jsonCodec());
  cellar.react(Pressure, () => {});
  await untilChanged(network, () => network.type(Pressure.name) !== undefined);
  expect(network.types.map(({ topic }) => topic)).toEqual([Pressure.name, Temperature.name]);
});

test("whoever makes its plexus after its ganglion has connected is seen, and keeps values", async () => {
  const [near, far] = await openPair();
  await far.ready(Temperature);
  const cellar = openPlexus({ name: "cellar", ganglia: [near] });
  const office = openPlexus({ name: "office", ganglia: [far] });
  const network = new Network(office);
  await untilChanged(network, () => network.nodes.length === 2);
  expect(near.segment).toBe(`plexus ${office.nodeId}`);
  const Door = new Neuron("Door", brewery, jsonCodec(), { keep: true });
  await cellar.transmit(Door, "open");
  const state = office.state(Door);
  await untilChanged(state, () => state.entry()?.value === "open");
  network.close();
});

test("through a bridge, ready waits for multicast peers that have not been observed before", async () => {
  const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const [near, far] = await openPair();
  const [one, other] = await Promise.all([openGanglion(url), openGanglion(url)]);
  const hall = openPlexus({ name: "hall", ganglia: [far, one] });
  openPlexus({ name: "office", ganglia: [other] }).react(Temperature, () => {});
  await one.ready(Temperature);
  // Lets the bridge join the control group, so that it is not opening when the observer comes.
  await hall.state(new Neuron("Door", brewery, jsonCodec(), { keep: true })).ready;
  const network = new Network(openPlexus({ name: "cellar", ganglia: [near] }));
  const { isComplete } = await network.ready;
  // On a slow machine it may give up, but then it says so.
  expect(network.nodes.length === 3 || !isComplete).toBe(true);
});

test("a plexus that closes is gone, with its types", async () => {
  const [near, far] = await openPair();
  const cellar = openPlexus({ name: "cellar", ganglia: [near] });
  const office = openPlexus({ name: "office", ganglia: [far] });
  cellar.react(Temperature, () => {});
  const network = new Network(office);
  await network.ready;
  expect(network.types).toHaveLength(1);
  await cellar.close();
  await untilChanged(network, () => network.types.length === 0 && network.nodes.length === 1);
  expect(network.nodes[0].name).toBe("office");
  network.close();
});

test("filters hold for what is said about a type, also on its way", async () => {
  const [[a, b], [c, d]] = [await openPair({ ignored: [Temperature] }), await openPair()];
  const cellar = openPlexus({ name: "cellar", ganglia: [a] });
  openPlexus({ name: "hall", ganglia: [b, c] });
  const office = openPlexus({ name: "office", ganglia: [d] });
  cellar.react(Temperature, () => {});
  cellar.react(new Neuron("Pressure", brewery, jsonCodec()), () => {});
  const network = new Network(office);
  await network.ready;
  expect(network.nodes).toHaveLength(3);
  expect(network.types.map(({ topic }) => topic)).toEqual(["dev.brewery.Pressure.json"]);
  network.close();
});

test("a transport with relevant learns only of its bridge, and of the programs that use its topics", async () => {
  const [[a, b], [c, d]] = [await openPair(), await openPair()];
  const limited = await openGanglion("pair://127.0.0.1:0?bind", { relevant: [Temperature] });
  const cellar = openPlexus({ name: "cellar", ganglia: [a] });
  const attic = openPlexus({ name: "attic", ganglia: [c] });
  const hall = openPlexus({ name: "hall", ganglia: [b, d, limited] });
  const office = openPlexus({
    name: "office",
    ganglia: [await openGanglion(limited.name.replace("?bind", ""))],
  });
  cellar.react(Temperature, () => {});
  // Its description has several parts.
  for (let index = 0; index < 120; index++)
    for (const plexus of [cellar, attic])
      plexus.react(new Neuron(`Secret${index}`, brewery, jsonCodec()), () => {});
  for (const { internals } of [cellar, hall])
    internals.host.report({ kind: "connection-lost", message: "10.0.0.7 is gone", ganglion: "a" });
  const [outside, inside] = [new Network(office), new Network(hall)];
  const names = () => outside.nodes.map(({ name }) => name);
  await Promise.all([outside.ready, inside.ready]);
  await expect.poll(names).toEqual(["cellar", "hall", "office"]);
  expect([inside.nodes.length, inside.troubles().length]).toEqual([4, 2]);
  expect(outside.troubles()).toEqual([]);
  // A request without a responder changes nothing else in the description of a program.
  const Asking = new Question(Temperature, new Neuron("Reply", brewery, jsonCodec()));
  await expect(attic.ask(Asking, 1, { timeoutMs: 100 })).rejects.toMatchObject({
    name: "NoAnswerError",
  });
  await expect.poll(names).toContain("attic");
});

const reading = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value) => ({ value }),
    jsonSchema: { input: () => ({ type: "object" }), output: () => ({ type: "object" }) },
  },
};

test("schemas are told, but none of encrypted types, nor if they are withheld", async () => {
  const key = { id: 1, key: new Uint8Array(32).fill(7) };
  const Open = new Neuron("Open", brewery, jsonCodec(reading));
  const Secret = new Neuron("Secret", brewery, encryptedCodec(jsonCodec(reading), [key]));
  for (const [visibility, notation] of [
    ["full", "json-schema"],
    ["no-schemas", undefined],
  ]) {
    const [near, far] = await openPair();
    const cellar = openPlexus({ ganglia: [near], visibility });
    for (const neuron of [Open, Secret]) cellar.react(neuron, () => {});
    const network = new Network(openPlexus({ ganglia: [far] }));
    await network.ready;
    expect(network.type(Open.name).schema?.notation).toBe(notation);
    expect(network.type(Secret.name).schema).toBeUndefined();
    network.close();
  }
});

test("a hidden plexus says nothing of itself, and is no reason to wait", async () => {
  const [near, far] = await openPair();
  openPlexus({ ganglia: [near], visibility: "hidden" }).react(Temperature, () => {});
  const network = new Network(openPlexus({ name: "office", ganglia: [far] }));
  expect(await network.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(network.nodes.map(({ name }) => name)).toEqual(["office"]);
  expect(network.types).toEqual([]);
  network.close();
  expect(() => openPlexus({ visibility: "dim" })).toThrow(/visibility is "dim"; give one of: full/);
});

test("rates are told while messages are sent", async () => {
  const [near, far] = await openPair();
  const cellar = openPlexus({ ganglia: [near] });
  const office = openPlexus({ ganglia: [far] });
  office.react(Temperature, () => {});
  await cellar.ready(Temperature);
  const network = new Network(office);
  await network.ready;
  const timer = setInterval(() => void cellar.transmit(Temperature, {}), 20);
  onTestFinished(() => clearInterval(timer));
  await untilChanged(network, () => network.type(Temperature.name)?.perSecond > 5);
  const { lastSent, senders } = network.type(Temperature.name);
  expect(lastSent).toBeInstanceOf(Date);
  expect(senders[0].sentCount).toBeGreaterThan(1);
  network.close();
});

test("a type that goes is reported once, though its schema goes, too", async () => {
  const [near, far] = await openPair();
  const cellar = openPlexus({ name: "cellar", ganglia: [near] });
  const office = openPlexus({ name: "office", ganglia: [far] });
  cellar.react(new Neuron("Level", brewery, jsonCodec(z.number())), () => {});
  const network = new Network(office);
  const topic = "dev.brewery.Level.json";
  await untilChanged(network, () => network.type(topic)?.schema !== undefined);
  const gone = [];
  network.on("change", (change) => {
    if (change.topic === topic && change.type === undefined) gone.push(topic);
  });
  await cellar.close();
  await untilChanged(network, () => network.nodes.length === 1);
  await new Promise(setImmediate);
  expect(gone).toEqual([topic]);
});
