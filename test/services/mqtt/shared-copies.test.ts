import { openGanglion, Plexus } from "plexo";
import { expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { Fleet, freshCountOf, Temperature } from "../../support/fleet.ts";
import { startMosquitto } from "./broker.ts";

test("a bridge gets one copy of a control message, also after a restart and without its wildcard", async () => {
  const broker = await startMosquitto({ countsTraffic: true });
  await using fleet = new Fleet(broker.url);
  const ganglia = [await openGanglion(fleet.url), await openGanglion("pair://127.0.0.1:0?bind")];
  const [bridge, sensor] = [new Plexus({ ganglia }), await fleet.start()];
  bridge.on("incident", () => {});
  fleet.add(bridge);
  const everything = bridge.reactRaw(">", () => {});
  const state = bridge.state(Temperature);
  const ids = Array.from({ length: 50 }, (_, index) => `${index}`);
  // Each withdrawal is one control message.
  const copyCount = async () => {
    for (const id of ids) await sensor.transmit(Temperature, { id, celsius: 4 });
    await until("all are fresh", () => freshCountOf(state) === ids.length);
    const { count } = await broker.trafficOf(async () => {
      for (const id of ids) sensor.withdraw(Temperature, id);
      await until("all are withdrawn", () => freshCountOf(state) === 0);
    });
    return Math.round(count / ids.length);
  };
  await expect.poll(copyCount, { timeout: 20_000 }).toBe(1);
  await broker.stop();
  await broker.restart();
  await expect.poll(copyCount, { timeout: 20_000 }).toBe(1);
  everything[Symbol.dispose]();
  await expect.poll(copyCount, { timeout: 20_000 }).toBe(1);
});
