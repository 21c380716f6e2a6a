/** The key field of a setting, in a bucket and in a store of 0.7. No server has `--types`. */
import { expect, inject, test } from "vitest";
import { Celsius, Wire } from "../../integration/client-server/wire.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { copyOfStored } from "../../support/stored/files.ts";

type Served = Awaited<ReturnType<typeof startServe>>;

const [topics, state] = [`/topics/${Celsius.name}`, `/state/${Celsius.name}`];

async function follow({ socketUrl, token }: Served, keep = "tank") {
  const wire = await Wire.connect(socketUrl, { token });
  const type = wire.declare(Celsius, { isDurable: true, keep });
  await wire.state(type);
  return { wire, type };
}

async function kill({ command }: Served): Promise<void> {
  command.child.kill("SIGKILL");
  await command.exitCode;
}

const post = (served: Served, tank: string) => served.json(topics, { tank, value: 4 });

test("replicas learn the key field from the bucket, also with no other program running", async () => {
  const configuration = 'jetstream: { store_dir: "FOLDER" }';
  await using nats = await NatsServer.start(inject("natsServer"), { configuration });
  const file = makeFolder();
  const start = (name: string) =>
    startServe([`nats://${nats.address}?stream=brewery`, "--store", file(name)]);
  const [first, second] = await Promise.all([start("first"), start("second")]);
  await follow(first);
  expect(await post(first, "A")).toMatchObject({ key: "A" });
  await expect.poll(() => post(second, "B")).toMatchObject({ key: "B" });
  await Promise.all([kill(first), kill(second)]);
  const third = await start("third");
  await expect.poll(() => post(third, "C")).toMatchObject({ key: "C" });
  expect(await third.json(state)).toMatchObject({
    entries: [{ key: "A" }, { key: "B" }, { key: "C" }],
  });
});

test("a store of 0.7 opens whole, and its empty key can be deleted", async () => {
  await using nats = await NatsServer.start(inject("natsServer"));
  const args = [`nats://${nats.address}`, "--store", copyOfStored("0.7", "server-store")];
  const served = await startServe(args);
  const stored = { key: "A", value: { value: 12 }, isStale: false };
  const unkeyed = { key: "", value: { tank: "A", value: 4 } };
  await expect.poll(() => served.json(state)).toMatchObject({ entries: [unkeyed, stored] });
  await expect.poll(() => post(served, "B")).toMatchObject({ key: "B" });
  const mistaken = await follow(served, "value");
  expect(await post(served, "B")).toMatchObject({ key: "B" });
  mistaken.wire.socket.close();
  await follow(served);
  await expect.poll(() => post(served, "B")).toMatchObject({ key: "B" });
  const headers = { authorization: `Bearer ${served.token}` };
  const deletion = await fetch(`${served.origin}${state}/`, { method: "DELETE", headers });
  expect(deletion.status).toBe(202);
  await kill(served);

  const again = await startServe(args);
  await expect.poll(() => again.json(state)).toMatchObject({ entries: [stored, { key: "B" }] });
});
