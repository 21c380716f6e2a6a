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
