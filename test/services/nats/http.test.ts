/** The HTTP gateway on a NATS server that outlives the senders. */
import { Neuron, openGanglion } from "plexo";
import { serveHttp } from "plexo/http";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { expect, onTestFinished, test } from "vitest";
import { Bubble, brewery, clientOf, plexusOf } from "../../integration/http/site.ts";
import { startServer } from "./server.ts";

function heatWith(...fields: string[]) {
  const definition = [
    "// dev.brewery.Heat\n",
    'syntax = "proto3";\n',
    "package dev.brewery;\n",
    "message Heat {",
    "  string tank = 1;",
    ...fields.map((field, index) => `  double ${field} = ${index + 2};`),
    "}\n",
  ].join("\n");
  const codec = protobufCodec(messageSchema(definition));
  return new Neuron("Heat", brewery, codec, { keep: "tank", durable: true });
}

test("the value of a sender that has ended is read by its own field numbers", async () => {
  const url = `nats://${(await startServer({ jetstream: true })).address}?stream=BREWERY`;
  const join = async (name: string) => plexusOf(name, [await openGanglion(url)]);
  const sender = await join("sender");
  await sender.transmit(heatWith("actual"), {
    $typeName: "dev.brewery.Heat",
    tank: "A",
    actual: 20,
  });
  await sender.flush();
  await sender.close();
  const Heat = heatWith("target", "actual");
  (await join("reader")).state(Heat);
  const server = await serveHttp(await join("gateway"), "http://127.0.0.1:0?bind");
  onTestFinished(() => server.close());
  const { call } = clientOf(server.url);
  await expect
    .poll(async () => (await call(`/state/${Heat.name}/A`)).json.value)
    .toEqual({ tank: "A", actual: 20 });
});

test("a post does not fail for an earlier loss, which the program's own flush still reports", async () => {
  const broker = await startServer();
  const plexus = plexusOf("gateway", [await openGanglion(`nats://${broker.address}`)]);
  const server = await serveHttp(plexus, "http://127.0.0.1:0?bind", { types: [Bubble] });
  onTestFinished(() => server.close());
  const post = () => clientOf(server.url).call(`/topics/${Bubble.name}`, { body: { count: 2 } });
  expect((await post()).status).toBe(202);
  broker.halt();
  await plexus.transmit(Bubble, { count: 1 });
  await broker.stop("SIGKILL");
  await expect.poll(() => plexus.stats().dropped.unconfirmed).toBeGreaterThan(0);
  await broker.restart();
  expect((await post()).status).toBe(202);
  await expect(plexus.flush()).rejects.toThrow("since the last flush may be lost");
});
