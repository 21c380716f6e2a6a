/** Another program fills the card that has the log and the settings, while a Python thermostat cools. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createRecorder, openRecording } from "plexo/record";
import { expect, test } from "vitest";
import { Installation } from "../../services/outages/installation.ts";
import { message } from "../../support/recording-files.ts";
import { Laptop } from "./laptop.ts";
import { expectCoolsTo, installThermostat, startThermostat } from "./thermostat.ts";

const dayMs = 86_400_000;
const setPoint = "dev.brewery.SetPoint.json";

/** @returns The time of its first message. */
async function writeDays(path: string, dayCount: number): Promise<number> {
  const firstMs = Date.now() - dayCount * dayMs;
  const recorder = await createRecorder({ path, partMs: dayMs });
  for (let day = 0; day < dayCount; day++) {
    const event = message(0, { sequence: day, payload: randomBytes(50_000) });
    await recorder.write({ ...event, timeMs: firstMs + day * dayMs });
  }
  await recorder.close();
  return firstMs;
}

test("a card that is full for a minute, and at a restart, costs no day and no setting", {
  timeout: 300_000,
}, async (context) => {
  const brewery = await Installation.open(context, "a mesh with a key");
  const card = join(brewery.folder, "card");
  mkdirSync(card);
  expect(spawnSync("mount", ["-t", "tmpfs", "-o", "size=64m", "tmpfs", card]).status).toBe(0);
  context.onTestFinished(() => void spawnSync("umount", ["--lazy", card]));
  const [log, backup] = [join(card, "log.mcap"), join(card, "backup")];
  const firstMs = await writeDays(log, 20);
  const startServe = () => brewery.startServe("--log", log, "--store", join(card, "store"));
  let serve = await startServe();
  const { address, token } = await Laptop.open(context, brewery);
  const request = async (path: string, init: RequestInit = {}) => {
    const headers = {
      authorization: `Bearer ${token}`,
      "content-type": "application/json",
      connection: "close",
    };
    const response = await fetch(`http://${address}${path}`, { ...init, headers });
    return { status: response.status, text: await response.text() };
  };
  const save = async (celsius: number, tank = "A") => {
    const body = JSON.stringify({ tank, celsius });
    return (await request(`/topics/${setPoint}`, { method: "POST", body })).status;
  };
  const health = async () => (await request("/health")).status;
  installThermostat(brewery);
  const thermostat = await startThermostat(brewery, "A", 14);
  await expect.poll(() => save(12).catch(String)).toBe(202);
  await expectCoolsTo(thermostat, 12);

  // The backup takes whatever room becomes free.
  const fill = () => spawnSync("sh", ["-c", `cat /dev/zero >> ${backup}`]);
  const keepFull = async (seconds: number) => {
    for (let count = 0; count < seconds; count++, await sleep(1_000)) fill();
  };
  await keepFull(40);
  await expect.poll(() => (fill(), health())).toBe(503);
  // The last block of the store has room for some values.
  let fillerCount = 0;
  await expect.poll(() => save(1, `filler-${fillerCount++}`), { interval: 1 }).toBe(502);
  await serve.end("SIGTERM");
  fill();
  serve = await startServe();
  await keepFull(20);
  await expectCoolsTo(thermostat, 12);

  await expect.poll(() => save(1, `filler-${fillerCount++}`), { interval: 1 }).toBe(502);
  // It takes effect, and is stored without a further write once there is room.
  expect(await save(9)).toBe(502);
  rmSync(backup);
  await expect.poll(health).toBe(200);
  await serve.end("SIGKILL");
  await startServe();
  await expectCoolsTo(thermostat, 9);
  const { info } = await openRecording(log);
  expect(Math.abs(info.firstMs - firstMs)).toBeLessThan(1);
  expect(await save(8)).toBe(202);
  expect(serve.stderr).not.toContain("deleted");
});
