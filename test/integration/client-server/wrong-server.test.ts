/** A plexus and a client need different WebSocket servers. The wrong one says what it accepts. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Incident } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { expect, onTestFinished, test } from "vitest";
import { WebSocketServerGanglion } from "../../../src/ganglion/websocket/server.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { openPlexus } from "../../support/joined.ts";

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("a command that dials a ClientServer learns that it accepts only clients", async () => {
  const server = createServer();
  const pages = new ClientServer(openPlexus(), { server });
  onTestFinished(() => pages.close());
  const shell = new TestShell();
  let said = "";
  shell.stderr.on("data", (text) => {
    said += text;
  });
  const outcome = shell.run("ask", "dev.brewery.Stock.json", "1", "--via", await listen(server));
  await expect.poll(() => said, { timeout: 9_000 }).toContain("HTTP status 400");
  shell.interrupt();
  await outcome;
  expect(said).toContain("a ClientServer accepts only connect() of plexo/client");
});

test("a client that dials a WebSocketServerGanglion learns that it needs a ClientServer", async () => {
  const server = createServer();
  const ganglion = new WebSocketServerGanglion({ server });
  onTestFinished(() => ganglion.close());
  const client = connect(await listen(server));
  onTestFinished(() => client.close());
  const { message } = await new Promise<Incident>((resolve) => client.on("incident", resolve));
  expect(message).toContain("a client needs a ClientServer or plexo serve");
});
