/** What a worker reports when its distance from the server causes a backlog. */
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, Plexus } from "../../../src/index.ts";
import { Relay } from "../../support/relay.ts";
import { startServer } from "./server.ts";

test("a distant worker names the round trip as the cause of its backlog", async () => {
  const Order = new Neuron("Order", "shop", jsonCodec());
  const server = await startServer({ jetstream: true });
  await using api = await Plexus.open(`nats://${server.address}?stream=SHOP`);
  for (let id = 0; id < 1_000; id++) await api.transmit(Order, id);
  await api.flush();

  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: server.port };
  relay.delayMs = 40;
  const { port } = relay.address;
  await using worker = await Plexus.open(
    `nats://127.0.0.1:${port}?stream=SHOP&service=billing&from=all`,
  );
  const incidents: string[] = [];
  worker.on("incident", ({ kind, message }) => incidents.push(`${kind} ${message}`));
  worker.react(Order, () => {});
  await expect
    .poll(() => incidents)
    .toEqual([
      expect.stringMatching(
        /^slow-handler .*\d+ jobs are waiting.*round trips of \d+ ms.*concurrency/,
      ),
    ]);
});
