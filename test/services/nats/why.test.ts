/** What `plexo why` says of a server that does not permit a type, and what commands find over NATS. */
import { connect } from "@nats-io/transport-node";
import { Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { openPlexus } from "../../support/joined.ts";
import { brewery, findingsOf, openMember, Temperature, topic } from "../../support/why/network.ts";
import { expectFailure } from "../../support/why/planted.ts";
import { startServer } from "./server.ts";

test.each([
  ["publish", "cellar", "The server does not let cellar send"],
  ["subscribe", "office", "The server does not let office listen to"],
])("a user may not %s", async (act, user, text) => {
  const other = user === "cellar" ? "office" : "cellar";
  const server = await startServer({
    configuration: `authorization: { users: [
      { user: ${user}, password: a, permissions: { ${act}: { deny: "dev.>" } } }
      { user: ${other}, password: a }, { user: looker, password: a }
    ] }
    no_auth_user: looker`,
  });
  const url = `nats://127.0.0.1:${server.port}`;
  const [cellar, office] = await Promise.all(
    ["cellar", "office"].map(async (name) => {
      const ganglion = await openGanglion(url, { user: name, password: "a" });
      const plexus = openPlexus({ name, ganglia: [ganglion] });
      plexus.on("incident", () => {});
      return plexus;
    }),
  );
  office?.react(Temperature, () => {}).ready.catch(() => {});
  await cellar?.transmit(Temperature, 11);
  const [flush] = await Promise.allSettled([cellar?.flush()]);
  expect(flush.status).toBe(act === "publish" ? "rejected" : "fulfilled");
  await expect
    .poll(async () => (await findingsOf(topic, url))[0])
    .toMatchObject({ cause: "permission", state: "wrong", text: `${text} ${topic}` });
});

test("programs with different prefixes are not connected", async () => {
  const server = await startServer();
  const url = `nats://127.0.0.1:${server.port}`;
  const [cellar, office] = await Promise.all([
    openMember("cellar", `${url}?prefix=plant8`),
    openMember("office", url),
  ]);
  office.react(Temperature, () => {});
  await cellar.transmit(Temperature, 11);
  await expect
    .poll(() => findingsOf(topic, url, `${url}?prefix=plant8`))
    .toMatchObject([{ cause: "connection", evidence: expect.stringMatching(/\(prefix plant8\)/) }]);
  // Others can receive there without saying so.
  await expect
    .poll(() => findingsOf(topic, `${url}?prefix=plant8`))
    .toSatisfy(
      (findings) =>
        findings.every(({ state }) => state === "unseen") &&
        findings.some(({ cause }) => cause === "nobody-listens"),
    );
});

test("a sensor without plexo is ok while it sends, and ls shows its rate", async (context) => {
  const server = await startServer();
  const url = `nats://127.0.0.1:${server.port}`;
  let count = 0;
  (await openMember("office", url)).react(Temperature, () => void count++);
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  const timer = setInterval(() => client.publish(topic, "11"), 50);
  onTestFinished(async () => {
    clearInterval(timer);
    await client.close();
  });
  await expect.poll(() => count).toBeGreaterThan(40);
  await expect.poll(() => findingsOf(topic, url)).toMatchObject([{ state: "ok" }]);
  // `ls` waits for a rate for a limited time.
  const list = async () => {
    const { stdout, stderr } = await new TestShell().run("ls", "--via", url);
    return { lines: linesOf(stdout), stderr };
  };
  await expect.poll(list).toMatchObject({
    lines: [{ senders: [], hasUnknownSender: true, perSecond: expect.any(Number) }],
    stderr: "",
  });
  clearInterval(timer);
  await client.flush();
  await expectFailure(context, [url], /^unseen nobody-sends/);
});

test("the first ls has all types and schemas of a program that takes long to write them", async () => {
  const server = await startServer();
  const url = `nats://127.0.0.1:${server.port}`;
  const plant = await openMember("plant", url);
  const slowCodec = () => ({
    ...jsonCodec(),
    get schema() {
      for (const endMs = performance.now() + 10; performance.now() < endMs; );
      return { notation: "json-schema", text: "{}" };
    },
  });
  for (let index = 0; index < 80; index++) {
    await plant.react(new Neuron(`Sensor${index}`, brewery, slowCodec()), () => {}).ready;
  }
  const { stdout } = await new TestShell().run("ls", "--via", url);
  expect(linesOf(stdout).filter(({ schema }) => schema !== undefined)).toHaveLength(80);
});
