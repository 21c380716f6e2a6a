/** What a user may not do: it is counted or reported, whatever the name, and nobody waits for it. */
import { describe, expect, test } from "vitest";
import { TransportError } from "../../../src/index.ts";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { join } from "./brewery.ts";
import { connect, startServer } from "./server.ts";

const brewer = { user: "brewer", password: "a" };
const owner = { user: "owner", password: "b" };

/** A server with JetStream, and a user without some permissions beside one with all. */
function serverWith(permissions: string): Promise<NatsServer> {
  return startServer({
    jetstream: true,
    configuration: `authorization: { users: [
      { user: brewer, password: a, permissions: { ${permissions} } }, { user: owner, password: b }
    ] }`,
  });
}

// The server writes them with escapes. Which emoji it knows depends on its version.
const oddNames = ['dev.Say"hi".json', "dev.back\\slash.json", "dev.\u{1FAE9}.json"];

describe.each(["dev.Plain.json", ...oddNames])("%s", (topic) => {
  test("is counted if it may not be sent, and flush rejects", async () => {
    const server = await serverWith('publish: { deny: "dev.>" }');
    for (const { ganglion } of [await connect(server, brewer), await join(server, {}, brewer)]) {
      await ganglion.transmitRaw(topic, new Uint8Array());
      await expect(ganglion.flush()).rejects.toThrow(TransportError);
      await until("it is counted", () => ganglion.stats().dropped.refused !== undefined);
      expect(ganglion.stats().dropped).toEqual({ refused: 1 });
    }
  });

  test("is never ready if it may not be heard, and the others are", async () => {
    const server = await serverWith('subscribe: { deny: "dev.*.json" }');
    const { ganglion, incidents } = await connect(server, brewer);
    const refused = ganglion.reactRaw(topic, () => {});
    await ganglion.react(countNeuron, () => {}).ready;
    await expect(refused.ready).rejects.toThrow(`does not let this client subscribe to ${topic}`);
    await expect(ganglion.ready(topic)).rejects.toThrow("allow it in the user's permissions");
    expect(incidents.map(({ message }) => message)).toEqual([expect.stringContaining(topic)]);
  });
});

test("a user who may subscribe only to his own inbox can use a stream", async () => {
  const server = await serverWith('subscribe: { allow: "_INBOX_brewer.>" }');
  const options = { ...brewer, inboxPrefix: "_INBOX_brewer" };
  const { ganglion, incidents } = await join(server, { service: "billing" }, options);
  const got: number[] = [];
  await ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await ganglion.transmit(countNeuron, 1);
  await ganglion.flush();
  await until("it has come", () => got.length > 0);
  expect(incidents).toEqual([]);
});

test("a worker that may not change its consumer closes without an incident", async () => {
  const server = await serverWith(
    'publish: { deny: ["$JS.API.CONSUMER.CREATE.>", "$JS.API.CONSUMER.DURABLE.>"] }',
  );
  const creator = await join(server, { service: "billing" }, owner);
  await creator.ganglion.react(countNeuron, () => {}).ready;
  await creator.ganglion.close();
  const { ganglion, incidents } = await join(server, { service: "billing" }, brewer);
  await ganglion.react(countNeuron, () => {}).ready;
  await ganglion.transmitRaw("dev.Other.json", new Uint8Array());
  await ganglion.flush();
  await ganglion.close();
  expect(incidents).toEqual([]);
});

test.each(["$JS.ACK", "$JS.API.CONSUMER.MSG.NEXT"])(
  "an incident says that a stream needs %s",
  async (subject) => {
    const server = await serverWith(`publish: { deny: "${subject}.>" }`);
    const { ganglion, incidents } = await join(server, { service: "billing" }, brewer);
    const { ready } = ganglion.react(countNeuron, () => {});
    await ready.catch(() => {});
    const sender = await join(server, {}, owner);
    for (const count of [1, 2, 3]) await sender.ganglion.transmit(countNeuron, count);
    const told = (): readonly string[] =>
      incidents.map(({ message }) => message).filter((each) => each.includes(`to ${subject}.`));
    await until("it was told", () => told().length > 0);
    await sender.ganglion.flush();
    expect(told()).toHaveLength(1);
  },
);
