import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { incidentsOf } from "../support/notebook.ts";
import { sleep, useSimulatedHost } from "../support/simulated/host.ts";

useSimulatedHost();

const typeOf = (name) => new Neuron(name, new Namespace("dev.brewery"), jsonCodec());
const open = async (options) =>
  new Plexus({ ganglia: [await openGanglion("multicast://?interface=127.0.0.1")], ...options });

test("a sensor that only a logger receives is warned only of a likely misspelling", async () => {
  await using logger = await open({ watches: "messages" });
  await using controller = await open();
  await using sensor = await open();
  logger.reactRaw(">", () => {});
  controller.react(typeOf("Temperature"), () => {});
  const incidents = incidentsOf(sensor);
  await sleep(3_000);
  for (const name of ["Gravity", "Temperatrue"]) await sensor.transmit(typeOf(name), 1);
  await sleep(10_000);
  expect(incidents).toMatchObject([
    { kind: "nobody-listens", topic: "dev.brewery.Temperatrue.json" },
  ]);
});

test("a short script is warned at close, only of the message that had no subscriber", async () => {
  await using controller = await open();
  const received = [];
  await controller.react(typeOf("Temperature"), (value) => void received.push(value)).ready;
  const runScript = async (name) => {
    const script = await open();
    const incidents = incidentsOf(script);
    await script.transmit(typeOf(name), name);
    const startMs = Date.now();
    await script.close({ lingerMs: 60_000 });
    // In virtual time: the warning is not that of the timer.
    expect(Date.now() - startMs).toBeLessThan(2_000);
    return incidents.map(({ message }) => message);
  };
  const warning = expect.stringMatching(/^nobody reacts to \S+Temperatrue.*, but .*Temperature/);
  expect(await runScript("Temperature")).toEqual([]);
  expect(await runScript("Temperatrue")).toEqual([warning]);
  // The type has an address now, so the message leaves before the peers are known.
  expect(await runScript("Temperatrue")).toEqual([warning]);
  expect(received).toEqual(["Temperature"]);
});

test.each([0, 1_000])(
  "a message that is delivered %i ms after the start causes no warning when its subscriber leaves",
  async (delayMs) => {
    await using controller = await open();
    const received = [];
    await controller.react(typeOf("Temperature"), (value) => {
      received.push(value);
      void controller.close();
    }).ready;
    await using sensor = await open();
    const incidents = incidentsOf(sensor);
    await sleep(delayMs);
    await sensor.transmit(typeOf("Temperature"), 1);
    await sleep(10_000);
    await sensor.close();
    expect(received).toEqual([1]);
    expect(incidents).toEqual([]);
  },
);

test("a message that close drops is not blamed on a missing subscriber", async () => {
  const script = await open();
  const incidents = incidentsOf(script);
  await script.transmit(typeOf("Temperature"), 1);
  await script.close({ lingerMs: 0 });
  expect(incidents).toMatchObject([{ kind: "dropped", reason: "closed" }]);
});
