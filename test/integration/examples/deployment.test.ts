/** The recipes of docs/deployment.md. test/services/nats/deployment.test.ts runs the compose file's programs. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { RunningProgram } from "../../support/running-program.ts";

function start(name: string, url: string): RunningProgram {
  const program = new RunningProgram(`examples/deployment/${name}`, [], { PLEXO_VIA: url });
  onTestFinished(() => program.kill());
  return program;
}

function sequencesOf(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /^(?:sent|reading) (\d+)/.exec(line)?.[1] ?? []);
}

test("the page on deployment shows sensor.service verbatim", () => {
  const text = readFileSync("examples/deployment/sensor.service", "utf8");
  expect(readFileSync("docs/deployment.md", "utf8")).toContain(`\`\`\`ini\n${text}\`\`\``);
});

test("after SIGTERM the sensor delivers its queued readings, and exits by itself", {
  tags: "long",
}, async () => {
  needs("POSIX signals");
  const url = `pair://127.0.0.1:${await freePort()}`;
  const sensor = start("sensor", `${url}?bind`);
  await sensor.prints("sent 3\n");
  sensor.kill("SIGTERM");
  await sensor.prints("stopping");

  // The logger starts only now, so every reading is still in the sensor's queue.
  const logger = start("logger", url);
  const sent = sequencesOf(await sensor.ended);
  expect(sent.length).toBeGreaterThanOrEqual(3);
  expect(sensor.complaints).toBe("");
  await logger.prints(`reading ${sent.length}:`);
  logger.kill("SIGTERM");
  expect(sequencesOf(await logger.ended)).toEqual(sent);
});

test("systemd accepts the unit without a warning", ({ skip }) => {
  if (spawnSync("systemd-analyze", ["--version"]).status !== 0) skip("needs systemd-analyze");
  const folder = mkdtempSync(join(tmpdir(), "plexo-unit-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // The check requires that the executable exists.
  const unit = readFileSync("examples/deployment/sensor.service", "utf8");
  const path = join(folder, "sensor.service");
  writeFileSync(path, unit.replace("/usr/bin/node", process.execPath));
  const { status, stderr } = spawnSync("systemd-analyze", ["verify", path], { encoding: "utf8" });
  // An unknown key is only a warning. Warnings about the host's own units do not count.
  expect(stderr.split("\n").filter((line) => line.includes("sensor.service"))).toEqual([]);
  expect(status).toBe(0);
});
