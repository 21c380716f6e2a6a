/** A withdrawal is a control message, which a broker can deny although it permits the values. */
import { writeFileSync } from "node:fs";
import { Neuron, Plexus } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { mosquittoAclOf, natsAuthorizationOf } from "../../support/permissions.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const topicsOf = (...names: string[]) => names.map((name) => `dev.hall.${name}.json`);
const users = {
  hall: { sends: topicsOf("Open", "Mute"), reads: topicsOf("Open", "Mute", "Shut") },
  reader: { reads: topicsOf("Open", "Mute") },
};

/** The login may send the messages of Mute, but not its control messages. */
async function startBroker(name: string): Promise<string> {
  if (name === "MQTT") {
    const acl = mosquittoAclOf(users).replace(/^topic write .*Mute.*#$/gm, "");
    return (await startMosquitto({ users: { hall: "test", reader: "test" }, acl })).url;
  }
  const configuration = natsAuthorizationOf(users).replace(/"publish":\[.*?\]/, (list) =>
    list.replace(/,"[^"]*Mute[^"]*>"/g, ""),
  );
  return `nats://${(await startServer({ configuration })).address}`;
}

test.each(["NATS", "MQTT"])("a withdrawal that %s denies is an error", async (name) => {
  const path = makeFolder();
  writeFileSync(path("password"), "test", { mode: 0o600 });
  const url = `${await startBroker(name)}?passwordFile=${path("password")}`;
  const reader = await Plexus.open(`${url}&user=reader`);
  onTestFinished(() => reader.close());
  const serve = await startServe([`${url}&user=hall`, "--store", path("store")]);
  await expect
    .poll(() => serve.json("/health"))
    .not.toMatchObject({ parts: [{ problem: expect.stringContaining("waiting") }] });
  const outcomeOf = async (type: string, durable: boolean) => {
    const client = connect(serve.socketUrl, { token: serve.token });
    onTestFinished(() => client.close().catch(() => {}));
    const neuron = new Neuron(type, "dev.hall", jsonCodec<number>(), { keep: true, durable });
    // Without a subscriber, a withdrawal needs no control message.
    const got: number[] = [];
    if (!durable)
      await Promise.all([
        reader.state(neuron).ready,
        reader.react(neuron, (each) => void got.push(each)).ready,
      ]);
    await Promise.resolve(client.transmit(neuron, 1)).catch(() => {});
    if (!durable) await expect.poll(() => got).toEqual([1]);
    try {
      client.withdraw(neuron);
      await client.close();
      return "done";
    } catch (error) {
      return String(error);
    }
  };
  const denied = expect.stringMatching(/denies .* of dev.hall.*permissions/);
  expect([
    await outcomeOf("Open", false),
    await outcomeOf("Mute", false),
    await outcomeOf("Shut", true),
  ]).toEqual(["done", denied, denied]);
});
