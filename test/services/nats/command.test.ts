/** The command with a NATS server, which does not know the receivers. */
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { observe, observerPlexus } from "../../support/monitor/observed.ts";
import { startServer } from "./server.ts";

const topic = "a.B.json";

test.each([
  ["a server", ""],
  ["a stream", "?stream=COMMAND&from=all"],
])("plexo send over %s: plexo echo gets all messages", async (_, query) => {
  const server = await startServer({ jetstream: true });
  const via = `nats://${server.address}${query}`;
  const [echo, send] = [new TestShell(), new TestShell()];
  const echoing = echo.run("echo", topic, "--count", "2", "--for", "50s", "--via", via);
  // A server without a stream keeps no messages for later receivers.
  if (query === "") while (!(await server.subjects()).includes(topic));
  send.stdin.end("1\n2\n");
  expect(await send.run("send", topic, "--via", via)).toEqual({
    exitCode: 0,
    stdout: "",
    stderr: "",
  });
  const values = (await echoing).stdout.trimEnd().split("\n");
  expect(values.map((line) => (JSON.parse(line) as { value: number }).value)).toEqual([1, 2]);
});

test("plexo send without the permission to publish reports that, and ends with 1", async () => {
  const server = await startServer({
    configuration: `no_auth_user: guest
    authorization { users: [{ user: guest, permissions: { publish: "dev.>" } }] }`,
  });
  const shell = new TestShell();
  shell.stdin.end("1\n2\n");
  const via = `nats://${server.address}`;
  const { exitCode, stderr } = await shell.run("send", topic, "--via", via, "--quiet");
  expect(stderr).toMatch(/^plexo: messages that were not sent: 2 \(2 refused\)/);
  expect(exitCode).toBe(1);
});

test("plexo echo --kept goes on with the other topics if the server refuses one", async () => {
  const server = await startServer({
    configuration: `no_auth_user: guest
    authorization { users: [{ user: guest, permissions: { subscribe: { deny: "a.Secret.json" } } }] }`,
  });
  const via = ["--via", `nats://${server.address}`];
  const echo = new TestShell();
  let said = "";
  echo.stderr.on("data", (chunk) => (said += chunk));
  const echoing = echo.run("echo", "--kept", "a.Secret.json", topic, "-n", "1", ...via);
  await expect.poll(() => said).toContain("a.Secret.json");
  await expect.poll(() => server.subjects()).toContain(topic);
  await new TestShell().run("send", topic, "1", ...via);
  const { exitCode, stdout } = await echoing;
  expect([exitCode, linesOf(stdout)]).toMatchObject([0, [{ topic, value: 1 }]]);
});

test("plexo echo --kept shows the values that only the server has, with their keys", async () => {
  const server = await startServer({ jetstream: true });
  const via = `nats://${server.address}?stream=STATE`;
  const options = { keep: ({ tank }) => tank, durable: true };
  const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), options);
  const cooler = new Plexus({ ganglia: [await openGanglion(via)] });
  for (const tank of ["A", "B"]) await cooler.transmit(SetPoint, { tank });
  await cooler.close();
  const args = ["--kept", SetPoint.name, "-n", "2", "--for", "50s", "--via", via];
  const { stdout } = await new TestShell().run("echo", ...args);
  expect(linesOf(stdout)).toMatchObject(
    ["A", "B"].map((key) => {
      return { key, value: { tank: key }, isStored: true, stale: { reason: "restored" } };
    }),
  );
});

test("plexo echo shows when a stream stored a message", async () => {
  const server = await startServer({ jetstream: true });
  const via = `nats://${server.address}?stream=HISTORY`;
  const beforeMs = Date.now();
  expect((await new TestShell().run("send", topic, "1", "--via", via)).exitCode).toBe(0);
  const afterMs = Date.now();
  const { stdout } = await new TestShell().run(
    "echo",
    topic,
    "-n",
    "1",
    "--via",
    `${via}&from=all`,
  );
  const storedMs = Date.parse(JSON.parse(stdout).storedAt);
  // The server's time has more digits, which may be rounded.
  expect(storedMs).toBeGreaterThanOrEqual(beforeMs - 1);
  expect(storedMs).toBeLessThanOrEqual(afterMs + 1);
});

test("a monitor reads the values of a server that it gets after another transport", async () => {
  const server = await startServer({ jetstream: true });
  const via = `nats://${server.address}?stream=LATE`;
  const Mode = new Neuron("Mode", new Namespace("dev.brewery"), jsonCodec(), { keep: true });
  const cooler = new Plexus({ ganglia: [await openGanglion(via)] });
  await cooler.transmit(Mode, "cold");
  await cooler.close({ lingerMs: 30_000 });
  const plexus = observerPlexus();
  plexus.infuse(await openGanglion("pubsub://127.0.0.1:0"));
  const { monitor, lines } = observe(plexus, { topics: [Mode.name] });
  await monitor.ready;
  plexus.infuse(await openGanglion(via));
  await expect.poll(lines).toContain('snapshot - "cold"');
  await plexus.close();
});
