/** Queue groups, and the flush of core NATS after a denied message. */
import { serveHttp } from "plexo/http";
import { expect, onTestFinished, test } from "vitest";
import { NatsGanglion } from "../../../src/brokers/nats/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron } from "../../../src/index.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { testGroups } from "../../support/group-cases.ts";
import { openPlexus } from "../../support/joined.ts";
import { connect, startServer } from "./server.ts";

testGroups(async () => {
  const { address } = await startServer();
  return (group) => new NatsGanglion({ servers: [address], group });
});

function startGuardedServer() {
  const user = '{ user: app, password: app, permissions: { publish: { deny: ["vault.>"] } } }';
  return startServer({ configuration: `authorization { users: [${user}] }\nno_auth_user: app` });
}

test.each([1, 200])(
  "the first flush after %i denied messages rejects, and no other",
  async (count) => {
    const { ganglion } = await connect(await startGuardedServer());
    for (let sent = 0; sent < count; sent++) void ganglion.transmitRaw("vault.a", Uint8Array.of(1));
    await expect(ganglion.flush()).rejects.toThrow("a message of vault.a has been refused");
    expect(ganglion.stats().dropped).toEqual({ refused: count });
    await ganglion.transmitRaw("open.a", Uint8Array.of(1));
    await ganglion.flush();
  },
);

test("a state gets the member's share if the server permits its topic only in the group", async () => {
  const Mode = new Neuron("Mode", new Namespace("shop"), jsonCodec<number>(), { keep: true });
  const user = '{ user: app, password: app, permissions: { subscribe: ["shop.> workers"] } }';
  const server = await startServer({
    configuration: `authorization { users: [${user}] }\nno_auth_user: app`,
  });
  const { ganglion, incidents } = await connect(server, { group: "workers" });
  const member = openPlexus({ ganglia: [ganglion] });
  const mode = member.state(Mode);
  await mode.ready;
  const sender = (await connect(server)).ganglion;
  await sender.transmit(Mode, 6);
  await expect.poll(() => mode.entry()?.value).toBe(6);
  await member.react(Mode, () => {}).ready;
  await sender.transmit(Mode, 7);
  await expect.poll(() => mode.entry()?.value).toBe(7);
  // This user may not subscribe to the control subjects either.
  expect(incidents).toMatchObject([{ message: expect.stringContaining(`to $plexo.${Mode.name}`) }]);
});

test("plexo send fails if the server denies the message", async () => {
  const { address } = await startGuardedServer();
  const run = await new TestShell().run("send", "vault.A.json", "1", "--via", `nats://${address}`);
  expect(run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("(1 refused)") });
});

test("the HTTP gateway fails if the server denies the message", async () => {
  const Secret = new Neuron("Secret", new Namespace("vault"), jsonCodec());
  const server = await startGuardedServer();
  const join = async () => openPlexus({ ganglia: [(await connect(server)).ganglion] });
  const [plexus, subscriber] = [await join(), await join()];
  await subscriber.react(Secret, () => {}).ready;
  const gateway = await serveHttp(plexus, "http://127.0.0.1:0?bind");
  onTestFinished(() => gateway.close());
  const response = await fetch(`${gateway.url}/topics/${Secret.name}`, {
    method: "POST",
    body: "1",
  });
  expect(await response.json()).toMatchObject({
    status: 502,
    detail: expect.stringContaining("has been refused"),
  });
});
