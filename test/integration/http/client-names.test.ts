/** A client's name may be that of a user. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Neuron } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { brewery, clientOf, plexusOf, reading, Temperature } from "./site.ts";

const rights = {
  bob: { user: "bob", name: "bob@example.com", receive: [Temperature] },
  sensor: { user: "ann", send: [Temperature], receive: [Temperature] },
  operator: { user: "eve", send: [Temperature], seesNetwork: true },
};

test.each([
  ["will refuse this", reading().extend({ batch: z.string() })],
  ["will expect degrees in another unit", reading("°F")],
])("only a caller with seesNetwork learns which client %s", async (warning, schema) => {
  const plexus = plexusOf("server");
  const options = { types: [Temperature], authorize: (_, token) => rights[token] ?? false };
  const gateway = new HttpGateway(plexus, options);
  const server = createServer(gateway.handle).listen(0, "127.0.0.1");
  const clients = new ClientServer(plexus, { ...options, server });
  await once(server, "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const bob = connect(`ws://${host}`, { token: "bob" });
  bob.on("incident", () => {});
  onTestFinished(async () => {
    await bob.close();
    await Promise.all([clients.close(), gateway.close()]);
    server.close();
  });
  await bob.state(new Neuron("Temperature", brewery, jsonCodec(schema), { keep: "tank" })).ready;
  const { call } = clientOf(`http://${host}`);
  const warningsFor = async (token: string) => {
    const headers = { authorization: `Bearer ${token}` };
    const body = { tank: "A", degrees: 11 };
    return (await call(`/topics/${Temperature.name}`, { headers, body })).json.warnings.join();
  };
  await expect.poll(() => warningsFor("operator")).toContain(`bob@example.com ${warning}`);
  expect(await warningsFor("sensor")).toContain(`a running client ${warning}`);
  expect(await warningsFor("sensor")).not.toContain("bob");
});
