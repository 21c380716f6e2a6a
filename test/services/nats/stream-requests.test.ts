/** How much a receiver requests from a stream. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { blobNeuron, numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { Relay } from "../../support/relay.ts";
import { join, manage, streamName as name } from "./brewery.ts";
import { startServer } from "./server.ts";

test("a receiver that reads nothing for a while has requested less than its server keeps for it", async () => {
  const server = await startServer({ jetstream: true });
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: server.port };
  const sender = await join(server);
  const address = `127.0.0.1:${relay.address.port}`;
  const receiver = await join({ address }, { ackWaitMs: 1_000 });
  const got: (number | undefined)[] = [];
  await receiver.ganglion.react(blobNeuron, ([first]) => void got.push(first)).ready;
  const { consumers } = await manage(server.address);
  const infoOf = async () => (await consumers.list(name).next())[0];
  while ((await infoOf())?.num_waiting !== 2);
  relay.stall();
  const count = 30;
  for (const first of numbers(count)) {
    await sender.ganglion.transmit(blobNeuron, new Uint8Array(1_000_000).fill(first));
  }
  await sender.ganglion.flush();
  while ((await infoOf())?.num_waiting !== 0);
  expect((await infoOf())?.delivered.consumer_seq).toBeLessThan(12);
  relay.cut();
  await until("all have come", () => new Set(got).size === count);
});

test("a message longer than what is requested at once arrives all the same", async () => {
  const server = await startServer({ jetstream: true, configuration: "max_payload: 16MB" });
  const sender = await join(server);
  const lengths = [1, 12_000_000, 2, 3];
  for (const length of lengths) {
    await sender.ganglion.transmit(blobNeuron, new Uint8Array(length));
  }
  await sender.ganglion.flush();
  await sender.ganglion.close();
  await server.stop();
  appendFileSync(server.path("server.conf"), "\nmax_payload: 1MB");
  await server.restart();
  const got: number[] = [];
  const { ganglion } = await join(server, { from: "all" });
  await ganglion.react(blobNeuron, ({ length }) => void got.push(length)).ready;
  await until("all have come", () => got.length === lengths.length);
  expect(got).toEqual(lengths);
});
