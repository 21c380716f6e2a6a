/** `plexo console` with a NATS server. */
import { expect, test } from "vitest";
import { expectFullUse, troublesOf } from "../../support/console/brewery.ts";
import { startProgram } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { startServer } from "./server.ts";

test("the console observes and sends, and shows an outage while it lasts", async () => {
  const server = await startServer();
  const via = `nats://${server.address}`;
  const running = await startConsole(["--via", via]);
  await expectFullUse(running, await startProgram("cellar", via));
  await server.stop();
  await expect.poll(() => troublesOf(running)).toEqual([expect.stringContaining(server.address)]);
  await server.restart();
  await expect.poll(() => troublesOf(running)).toEqual([]);
});
