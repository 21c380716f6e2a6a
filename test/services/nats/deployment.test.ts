/** The compose file's programs and the steps to replicas in docs/deployment.md, but on loopback. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { blockWith } from "../../support/manual.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { needs } from "../../support/platform.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { startServer } from "./server.ts";

/** Starts a service of the compose file, and resolves when it has failed to connect. */
async function startEarly(name: string, address: string): Promise<RunningProgram> {
  const compose = readFileSync("examples/deployment/compose.yaml", "utf8");
  const [, url] = new RegExp(`^  ${name}:$.*?PLEXO_VIA: "(.*?)"`, "ms").exec(compose) ?? [];
  if (url === undefined) throw new Error(`the compose file has no URL for ${name}`);
  const env = { PLEXO_VIA: url.replace("nats:4222", address) };
  const program = new RunningProgram(`examples/deployment/${name}`, [], env);
  onTestFinished(() => program.kill());
  await expect.poll(() => program.complaints, { timeout: 60_000 }).toContain("no connection yet");
  return program;
}

test("with waitForServer, programs start before their server", { tags: "long" }, async () => {
  needs("POSIX signals");
  const server = await startServer();
  await server.stop();
  const [sensor, logger] = await Promise.all([
    startEarly("sensor", server.address),
    startEarly("logger", server.address),
  ]);
  await server.restart();
  await logger.prints("reading");

  sensor.kill("SIGTERM");
  const sentCount = (await sensor.ended).filter((line) => line.startsWith("sent")).length;
  await logger.prints(`reading ${sentCount}:`);
  logger.kill("SIGTERM");
  // The server does not store what was published before the logger subscribed.
  const received = (await logger.ended).map((line) => Number(/\d+/.exec(line)?.[0]));
  expect(received).toEqual(received.map((_, index) => sentCount - received.length + 1 + index));
});

test("SIGTERM ends a program that still waits for its server", { tags: "long" }, async () => {
  needs("POSIX signals");
  const server = await startServer();
  await server.stop();
  const sensor = await startEarly("sensor", server.address);
  sensor.kill("SIGTERM");
  await expect(sensor.ended).rejects.toThrow("ended with SIGTERM");
});

/** The arguments that the guide gives to the first and the second replica, with free ports. */
async function replicaArguments(cluster: NatsCluster): Promise<string[][]> {
  const page = readFileSync("docs/deployment.md", "utf8");
  const [, first] = /npx plexo serve ("nats:.*)/.exec(page);
  const [, changes] = /start the next with `(.*?)`/.exec(page);
  const second = first.replace(/--port \S+ --store \S+/, changes);
  const ports = [await freePort(), await freePort()];
  return [first, second].map((command, index) =>
    command
      .replace(/--port \d+/, `--port ${ports[index]}`)
      .replace("A,B,C", cluster.addresses.join(","))
      .replaceAll('"', "")
      .split(" "),
  );
}

test("the second replica has the old server's settings, even if the first dies once it is ready", {
  tags: "long",
}, async () => {
  // Within the repository, where "plexo" names this package.
  mkdirSync(".cache", { recursive: true });
  const cwd = mkdtempSync(resolve(".cache", "replicas-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, maxRetries: 5 }));
  writeFileSync(join(cwd, "types.js"), blockWith("docs/web-pages.md", "// types.ts"));
  const startReady = async (args: readonly string[]) => {
    const absolute = args.map((arg) => (arg === "admin.token" ? join(cwd, arg) : arg));
    const served = await startServe(absolute, { cwd });
    await expect.poll(() => served.json("/health")).toMatchObject({ isOk: true });
    return served;
  };
  const kill = async ({ command }: Awaited<ReturnType<typeof startReady>>) => {
    command.child.kill("SIGKILL");
    await command.exitCode;
  };
  const topic = "dev.brewery.SetPoint.json";
  const value = { tank: "A", celsius: 8 };
  const old = await startReady([`nats://${(await startServer()).address}`, "--types", "types.js"]);
  expect(await old.json(`/topics/${topic}`, value)).toMatchObject({ key: "A", warnings: [] });
  await kill(old);

  await using cluster = await NatsCluster.start(startServer);
  const [first, second] = await replicaArguments(cluster);
  await kill(await startReady(first));
  const replica = await startReady(second);
  expect(await replica.json(`/state/${topic}/A`)).toMatchObject({ value, isStale: false });
});
