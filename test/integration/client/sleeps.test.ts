/** What `plexo/client` itself does for the option `sleeps`. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "plexo/client";
import { expect, onTestFinished, test } from "vitest";
import { ReleasedPackage } from "../../support/released-package.ts";
import { serve, Temperature, visit } from "./site.ts";

const sleeper = { name: "probe", sleeps: true };

test("a client that sleeps needs a name, and a limit for each kept type", async () => {
  expect(() => connect("ws://127.0.0.1:1", { sleeps: true })).toThrow("needs a name");
  const { client, incidents } = await visit(await serve(), sleeper);
  expect(incidents).toEqual([]);
  const reading = { tank: "A", celsius: 9 };
  await expect(client.transmit(Temperature, reading)).rejects.toThrow("needs staleAfterMs");
});

test("it learns that a server of 0.6 is too old", async () => {
  const release = new ReleasedPackage("6398ae39");
  onTestFinished(() => release.remove());
  const { Plexus } = await import(release.file("index"));
  const { ClientServer } = await import(release.file("clients/index"));
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const plexus = new Plexus();
  const clients = new ClientServer(plexus, { server });
  onTestFinished(async () => {
    await clients.close();
    await plexus.close();
    server.close();
  });
  const address = { host: "127.0.0.1", port: server.address().port };
  const { incidents } = await visit({ plexus, address }, sleeper);
  expect(incidents).toMatchObject([{ kind: "option-ignored" }]);
});
