/** The recordings and logs that `plexo record` and `plexo serve` of each release have written. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openRecording, repairRecording } from "plexo/record";
import { describe, expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { eventsOf, temporaryPath } from "../../support/recording-files.ts";
import { copyOfStored, storedPath, versionsFrom } from "../../support/stored/files.ts";
import { Temperature } from "../../support/stored/types.js";
import { session, Wire } from "../client-server/wire.ts";

const topic = Temperature.name;
const ofSensor = [
  { tank: "A", degrees: 11 },
  { tank: "B", degrees: 12 },
  { tank: "A", degrees: 13 },
];
const ofClient = { tank: "C", degrees: 14 };

const readJson = (path: string) => JSON.parse(readFileSync(path, "utf8"));

async function readingsIn(path: string) {
  const messages = (await eventsOf(path)).filter(
    (event) => event.kind === "message" && event.topic === topic,
  );
  return messages.map(({ timeMs, key, payload }) => ({
    timeMs,
    key,
    value: Temperature.codec.decode(payload),
  }));
}

/** The readings with the times that the writing release has read from its file. */
function expectedIn(version: string, file: "recording" | "log", values: typeof ofSensor) {
  const timesMs = readJson(storedPath(version, "times.json"))[file];
  return values.map((value, index) => ({ timeMs: timesMs[index], key: value.tank, value }));
}

/** The exported messages, each as its sender, tank and degrees. */
async function exportOf(path: string): Promise<string[]> {
  const output = await temporaryPath("out.csv");
  const { exitCode } = await new TestShell().run("export", path, topic, "-o", output);
  expect(exitCode).toBe(0);
  const lines = readFileSync(output, "utf8").replaceAll('"', "").trim().split(/\r?\n/);
  const [headings, ...rows] = lines.map((line) => line.split(/[,;]/));
  const columns = ["sender", "tank", "degrees (°C)"].map((heading) => headings.indexOf(heading));
  const readings = rows.filter((cells) => cells[headings.indexOf("note")] === "");
  return readings.map((cells) => columns.map((column) => cells[column]).join(" "));
}

const sensorRows = ["sensor A 11", "sensor B 12", "sensor A 13"];

describe.each(versionsFrom("0.3"))("a recording of %s", (version) => {
  const path = storedPath(version, "recording.mcap");

  test("is complete, and has its readings with their times, also after a repair", async () => {
    const recording = await openRecording(path, { verify: true });
    await recording.close();
    expect(recording.info).toMatchObject({ isComplete: true, messageCount: 3, lostCount: 0 });
    const repaired = await temporaryPath();
    await repairRecording(path, repaired);
    for (const each of [path, repaired]) {
      expect(await readingsIn(each)).toEqual(expectedIn(version, "recording", ofSensor));
    }
  });

  test("is exported with its sender and unit", async () => {
    expect(await exportOf(path)).toEqual(sensorRows);
  });
});

/** Starts a server on a log, and resumes the session of the client that wrote to it. */
async function serveLog(log: string) {
  const served = await startServe(["pair://127.0.0.1:0?bind", "--log", log, "--max-size", "1GB"]);
  const { entries = [] } = await served.json(`/state/${topic}`);
  const wire = await Wire.connect(served.socketUrl, { token: served.token, name: "dial", session });
  const { seq } = await wire.line({ op: "welcome" });
  wire.seq = seq;
  const publish = (value: object) =>
    wire.publish(wire.declare(Temperature, { keep: "tank" }), value);
  return { entries, seq, publish, stop: () => served.stop() };
}

const staleEntriesOf = (values: object[]) => values.map((value) => ({ value, isStale: true }));

describe.each(versionsFrom("0.4"))("a log of %s", (version) => {
  const hasClient = versionsFrom("0.6").includes(version);
  // Without a file of last values, a server restores only what the log marks as its own values.
  const withoutFile = version === "0.7" ? [ofClient] : [];
  const restored = versionsFrom("0.8").includes(version) ? [ofSensor[2], ofClient] : withoutFile;

  test("has its readings with their times", async () => {
    const values = hasClient ? [...ofSensor, ofClient] : ofSensor;
    const readings = await readingsIn(storedPath(version, "log/log.mcap"));
    expect(readings).toEqual(expectedIn(version, "log", values));
  });

  test("is continued by a server, which restores its last values and sessions, also a second time", async () => {
    const log = join(copyOfStored(version, "log"), "log.mcap");
    const logged = [...sensorRows, ...(hasClient ? ["probe C 14"] : [])];
    const added = { tank: "D", degrees: 15 };
    const seq = hasClient ? 1 : 0;

    const first = await serveLog(log);
    expect(first).toMatchObject({ entries: staleEntriesOf(restored), seq });
    await first.publish(added);
    await expect.poll(() => exportOf(log), { interval: 500 }).toEqual([...logged, "dial D 15"]);
    await first.stop();

    const second = await serveLog(log);
    expect(second).toMatchObject({ entries: staleEntriesOf([...restored, added]), seq: seq + 1 });
    await second.publish({ tank: "E", degrees: 16 });
    await expect
      .poll(() => exportOf(log), { interval: 500 })
      .toEqual([...logged, "dial D 15", "dial #2 E 16"]);
  });
});
