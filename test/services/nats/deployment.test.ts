/** The programs of the compose file in docs/deployment.md, with its URL, but on loopback. */
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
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
