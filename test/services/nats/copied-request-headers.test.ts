/** Python services copy the headers of a request into their reply, and into an event. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { endWithUs } from "../../support/end-with-us.ts";
import { setUpNatsPy } from "../../support/set-up/nats-py.ts";
import { setUpPaho } from "../../support/set-up/paho.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const peers = "test/services/interop/peers";

function typeOf(name, unit) {
  const codec = jsonCodec(z.number().meta({ unit }));
  const brewery = new Namespace("dev.brewery");
  return new Neuron(name, brewery, codec, { mismatch: "refuse" });
}

function dosingIn(unit) {
  return new Question(typeOf("Dose", "l"), typeOf("Dosed", unit));
}

async function join(url) {
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  const incidents = [];
  plexus.on("incident", ({ kind }) => void incidents.push(kind));
  onTestFinished(() => plexus.close());
  return { plexus, incidents };
}

describe.each([
  {
    client: "nats-py",
    setUp: setUpNatsPy,
    subject: "dev.brewery.Dose.json",
    startBroker: async () => `nats://${(await startServer()).address}`,
    argumentsFor: (url) => [`${peers}/nats-py/responder.py`, url],
  },
  {
    client: "paho",
    setUp: setUpPaho,
    subject: "dev/brewery/Dose/json",
    startBroker: async () => (await startMosquitto()).url,
    argumentsFor: (url) => [`${peers}/paho/requests_peer.py`, "copy", new URL(url).port],
  },
])("on the broker of $client", ({ setUp, subject, startBroker, argumentsFor }) => {
  test.each([
    ["its type", {}],
    ["a subject", { subject }],
  ])("the schema id of a request to %s does not apply to other messages", async (_, options) => {
    const [{ python }, url] = await Promise.all([setUp(), startBroker()]);
    const service = spawn(python, [...argumentsFor(url), subject], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    endWithUs(service);
    onTestFinished(() => void service.kill());
    await once(service.stdout, "data");
    const { plexus, incidents } = await join(url);
    const events = [];
    await plexus.react(typeOf("Audit", "ml"), (value, { schemaId }) => {
      events.push({ value, schemaId });
    }).ready;

    expect(await plexus.ask(dosingIn("ml"), 21, { ...options, timeoutMs: 60_000 })).toBe(42);
    await expect.poll(() => events).toHaveLength(1);
    expect({ events, incidents }).toEqual({
      events: [{ value: 42, schemaId: undefined }],
      incidents: [],
    });
  });

  test("a reply of plexo keeps its schema id", async () => {
    const url = await startBroker();
    const [{ plexus: pump }, { plexus: panel }] = [await join(url), await join(url)];
    await pump.answer(dosingIn("l"), (litres) => litres).ready;
    await pump.flush();
    const options = { subject, timeoutMs: 60_000 };
    expect(await panel.ask(dosingIn("l"), 1, options)).toBe(1);
    await expect(panel.ask(dosingIn("ml"), 2, options)).rejects.toThrow(/another schema/);
  });
});
