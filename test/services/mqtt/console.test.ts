/** `plexo console` with an MQTT broker. */
import { expect, test } from "vitest";
import { expectFullUse, troublesOf } from "../../support/console/brewery.ts";
import { startProgram } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { startMosquitto } from "./broker.ts";

test("the console observes and sends, and shows an outage while it lasts", async () => {
  const broker = await startMosquitto();
  const via = broker.url;
  const running = await startConsole(["--via", via]);
  await expectFullUse(running, await startProgram("cellar", via));
  await broker.stop();
  await expect
    .poll(() => troublesOf(running))
    .toEqual([expect.stringContaining(broker.url.slice("mqtt://".length))]);
  await broker.restart();
  await expect.poll(() => troublesOf(running)).toEqual([]);
});
