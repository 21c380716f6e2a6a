/** A message that takes many heartbeats to cross the link to a broker. */

import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, inject, onTestFinished, test } from "vitest";
import { NatsServer } from "../../support/nats-server.ts";
import { Relay } from "../../support/relay.ts";
import { startMosquitto } from "../mqtt/broker.ts";

const Photo = new Neuron("Photo", new Namespace("dev"), jsonCodec<string>());

async function portOf(scheme: string): Promise<number> {
  if (scheme === "mqtt") return (await startMosquitto()).port;
  const server = await NatsServer.start(inject("natsServer"));
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server.port;
}

test.for([
  ["nats", "sender"],
  ["nats", "receiver"],
  ["mqtt", "sender"],
  ["mqtt", "receiver"],
])("it arrives over %s if the %s is slow", async ([scheme, slow]) => {
  const [port, relay] = [await portOf(scheme), await Relay.open()];
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  const join = async (role: string) => {
    const url = `${scheme}://127.0.0.1:${role === slow ? relay.address.port : port}`;
    const plexus = new Plexus({ ganglia: [await openGanglion(url, { heartbeatMs: 400 })] });
    onTestFinished(() => plexus.close());
    return plexus;
  };
  const [sender, receiver] = [await join("sender"), await join("receiver")];
  const lengths = [];
  await receiver.react(Photo, ({ length }) => void lengths.push(length)).ready;
  relay.slowDown(250_000);
  await sender.transmit(Photo, "x".repeat(600_000));
  await expect.poll(() => lengths).toEqual([600_000]);
});
