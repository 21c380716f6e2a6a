/** `plexo serve` with a NATS server that needs a password. */
import { writeFileSync } from "node:fs";
import { expect, inject, test } from "vitest";
import { startBrewery } from "../../support/console/brewery.ts";
import { startProgram } from "../../support/console/network.ts";
import { makeFolder, spawnServe, startServe } from "../../support/console/running-serve.ts";
import { NatsServer } from "../../support/nats-server.ts";

test("it waits for the server and logs in, and ends if the password is wrong", async () => {
  const configuration = 'authorization: { user: brewer, password: "koji rice" }';
  await using server = await NatsServer.start(inject("natsServer"), { configuration });
  const file = makeFolder();
  writeFileSync(file("right"), "koji rice\r\n", { mode: 0o600 });
  writeFileSync(file("wrong"), "koji", { mode: 0o600 });
  const urlWith = (name: string) =>
    `nats://${server.address}?user=brewer&passwordFile=${file(name)}`;
  const refused = spawnServe([urlWith("wrong")]);
  expect(await refused.exitCode).toBe(1);
  expect(String(refused.stderr)).toContain("rejected the credentials");

  await server.stop();
  const served = await startServe([urlWith("right")]);
  expect((await served.request("/health")).status).toBe(503);
  await server.restart();
  await expect.poll(() => served.json("/health")).toMatchObject({ isOk: true });
  await (await startBrewery(await startProgram("cellar", urlWith("right")))).seenBy(served);
});
