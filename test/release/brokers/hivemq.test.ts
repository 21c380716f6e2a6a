/** Restricted logins on a real HiveMQ CE. Needs Java 11 or later, and Maven. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { type Permissions, permissionsOf } from "../../support/permissions.ts";
import { expectPlantWorks, plantUsers } from "../../support/plant/plant.ts";

const here = "test/release/brokers";

async function startHiveMq(users: Record<string, Permissions>) {
  const [path, port] = [makeFolder(), await freePort()];
  const output = `-Dmdep.outputFile=${path("classpath")}`;
  execFileSync("mvn", ["-q", "-B", "-f", `${here}/pom.xml`, "dependency:build-classpath", output]);
  const lines = Object.entries(users).flatMap(([user, { publish, subscribe }]) => [
    ...publish.map((filter) => `${user} PUBLISH ${filter}`),
    ...subscribe.map((filter) => `${user} SUBSCRIBE ${filter}`),
  ]);
  writeFileSync(path("permissions"), lines.join("\n"));
  writeFileSync(
    path("config.xml"),
    `<hivemq>
      <listeners><tcp-listener><port>${port}</port><bind-address>127.0.0.1</bind-address></tcp-listener></listeners>
      <persistence><mode>in-memory</mode></persistence>
      <anonymous-usage-statistics><enabled>false</enabled></anonymous-usage-statistics>
    </hivemq>`,
  );
  const start = async () => {
    const classpath = readFileSync(path("classpath"), "utf8");
    const child = spawn("java", ["-cp", classpath, `${here}/Broker.java`, dirname(path("any"))]);
    endWithUs(child);
    const closed = once(child, "close");
    let log = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (log += text));
    await expect.poll(() => log).toContain("plexo may connect");
    return async () => void (child.kill("SIGKILL") && (await closed));
  };
  let stop = await start();
  onTestFinished(() => stop());
  return {
    urlOf: (user: string) => `mqtt://127.0.0.1:${port}?user=${user}`,
    async restart() {
      await stop();
      stop = await start();
    },
  };
}

test("the plant works with the manual's permissions", async () => {
  const users = Object.entries(plantUsers).map(([user, roles]) => [
    user,
    permissionsOf("MQTT", roles),
  ]);
  await expectPlantWorks(await startHiveMq(Object.fromEntries(users)));
});

test("a login that may only subscribe gets its messages", async () => {
  const { urlOf } = await startHiveMq({
    display: { publish: [], subscribe: ["dev/#"] },
    sensor: { publish: ["dev/#"], subscribe: [] },
  });
  const Alarm = new Neuron("Alarm", "dev.plant", jsonCodec());
  const [incidents, seen] = [[], []];
  const [display, sensor] = await Promise.all(
    ["display", "sensor"].map((user) => Plexus.open(urlOf(user))),
  );
  for (const plexus of [display, sensor]) {
    plexus.on("incident", ({ message }) => incidents.push(message));
    onTestFinished(() => plexus.close());
  }
  await display.react(Alarm, (count) => void seen.push(count)).ready;
  // Each program has lost one connection by now, for its query on the subject of the descriptions.
  await sleep(1_000);
  incidents.length = 0;
  const sent = Array.from({ length: 30 }, (_, count) => count);
  for (const count of sent) await sensor.transmit(Alarm, count).then(() => sleep(100));
  await expect.poll(() => seen).toEqual(sent);
  expect(incidents).toEqual([]);
});
