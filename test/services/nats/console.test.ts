/** `plexo console` with a NATS server. */
import { openGanglion } from "plexo";
import { Monitor } from "plexo/monitor";
import { expect, onTestFinished, test, vi } from "vitest";
import { Catalog } from "../../../src/server/catalog/catalog.ts";
import { createCommands } from "../../../src/server/console/commands.ts";
import { Bubble, plexusOf, Temperature } from "../../integration/http/site.ts";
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

test("Send does not warn of the earlier loss of another sender's message", async () => {
  const server = await startServer();
  const plexus = plexusOf("server", [await openGanglion(`nats://${server.address}`)]);
  const monitor = new Monitor(plexus, { onEvent: () => {} });
  onTestFinished(() => monitor.close());
  const catalog = new Catalog(plexus, { types: [Temperature] });
  catalog.learnFrom(monitor);
  await plexus.flush();
  server.halt();
  await plexus.transmit(Bubble, { count: 1 });
  await server.stop("SIGKILL");
  await expect.poll(() => plexus.stats().dropped.unconfirmed).toBeGreaterThan(0);
  await server.restart();
  // Send gives its flush 2 s, which here include the reconnect.
  vi.spyOn(AbortSignal, "timeout").mockReturnValue(new AbortController().signal);
  const { send } = createCommands({ plexus, monitor, catalog, transportCount: 1 });
  const sent = await send({ topic: Temperature.name, json: '{"tank":"A","degrees":1}' });
  expect(sent.warnings).toBeUndefined();
});
