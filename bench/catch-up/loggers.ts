/**
 * Each logger runs once, is offline while the readings are sent, and starts again. The figure is the
 * time from that start until it hands the last reading to its file writer.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { connectAsync } from "mqtt";
import { openGanglion, Plexus } from "plexo";
import { openRecording } from "plexo/record";
import { endWithUs } from "../../test/support/end-with-us.ts";
import { run } from "../../test/support/set-up/process.ts";
import { readingOf, Temperature } from "./readings.ts";

/** Reading the log takes CPU time from the logger, so it is rare. */
const pollMs = 2_000;
const pollCountMax = 60;
const publishWindow = 100;

export function plexoCatchUpMs(url: string, count: number): Promise<number> {
  return inNewFolder(async (folder) => {
    await using sensor = new Plexus({ ganglia: [await openGanglion(url)] });
    await sensor.transmit(Temperature, readingOf(0));
    await recordUntil(url, folder, 1);
    for (let number = 1; number <= count; number++)
      await sensor.transmit(Temperature, readingOf(number));
    await sensor.flush();
    const startMs = Date.now();
    return (await recordUntil(url, folder, count + 1)) - startMs;
  });
}

export function mqttCatchUpMs(url: string, count: number): Promise<number> {
  return inNewFolder(async (folder) => {
    const topic = randomUUID();
    const logger = [
      fileURLToPath(new URL("mqtt-logger.js", import.meta.url)),
      url,
      topic,
      join(folder, "log"),
    ];
    await run(process.execPath, [...logger, "0"]);
    const sensor = await connectAsync(url);
    if (sensor.stream instanceof Socket) sensor.stream.setNoDelay();
    for (let number = 1; number <= count; number++) {
      const acked = sensor.publishAsync(topic, JSON.stringify(readingOf(number)), { qos: 1 });
      if (number % publishWindow === 0) await acked;
    }
    await sensor.endAsync();
    const startMs = Date.now();
    return Number(await run(process.execPath, [...logger, `${count}`])) - startMs;
  });
}

/** Runs `plexo record` until the log has `count` different readings. Returns when the last one arrived. */
async function recordUntil(url: string, folder: string, count: number): Promise<number> {
  const path = join(folder, "log.mcap");
  const args = [
    "record",
    Temperature.name,
    "--via",
    url,
    "-o",
    path,
    "--max-size",
    "1GB",
    "--quiet",
  ];
  const child = spawn(process.execPath, ["dist/cli/main.js", ...args], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  endWithUs(child);
  const ended = once(child, "exit");
  try {
    for (let poll = 0; poll < pollCountMax && child.exitCode === null; poll++) {
      await sleep(pollMs);
      if (!(await readdir(folder)).some((name) => name.endsWith(".mcap"))) continue;
      const timeMs = await completionTimeMs(path, count);
      if (timeMs !== undefined) return timeMs;
    }
    throw new Error(`the log of ${url} did not get all ${count} readings`);
  } finally {
    child.kill();
    await ended;
  }
}

async function completionTimeMs(path: string, count: number): Promise<number | undefined> {
  await using recording = await openRecording(path);
  const sequences = new Set<number | undefined>();
  for await (const events of recording.batches()) {
    for (const event of events) {
      if (event.kind === "message") sequences.add(event.sequence);
      if (sequences.size === count) return event.timeMs;
    }
  }
  return undefined;
}

async function inNewFolder(measure: (folder: string) => Promise<number>): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), "plexo-bench-"));
  try {
    return await measure(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}
