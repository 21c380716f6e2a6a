import { copyFile, rm } from "node:fs/promises";
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { clockSetMs } from "../../../src/io/boot-time.ts";
import { partPath } from "../../../src/record/file/part-names.ts";
import { openRecording } from "../../../src/record/file/recording.ts";
import { findParts } from "../../../src/record/recorder/destination.ts";
import { createRecorder } from "../../../src/record/recorder/recorder.ts";
import { readEnd } from "../../../src/server/last-values/read-log.ts";
import { LastValueTable } from "../../../src/server/last-values/table.ts";
import {
  eventsOf,
  message,
  reading,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../support/recording-files.ts";

const dayMs = 86_400_000;
const at = (second) => startMs + 1_000 * second;
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
/** Reading `n` is sent at second `n`. */
const live = (n, more = {}) => message(1_000 * n, { sender: "a", key: "A", sequence: n, ...more });
const lives = (from, to) => range(from, to).map((n) => live(n));
const fetched = (n) => live(n, { timeMs: at(60), ageMs: at(60) - at(n), isFetched: true });
const stored = (n) => live(n, { timeMs: at(60), storedAtMs: at(n) });

/** The events of a run that starts at second 60, and gets the time at second 90. */
function bootRun(stepMs, late = fetched) {
  const early = [...range(10, 60).map(late), ...lives(60, 90)];
  const behind = early.map((event) => ({ ...event, timeMs: event.timeMs - stepMs }));
  return [...behind, live(90, { clockStepMs: stepMs }), ...lives(91, 100)];
}

async function startRecorder(options, events, setMs, uptimeMs = 30_000) {
  const uptime = vi.spyOn(os, "uptime").mockReturnValue(uptimeMs / 1_000);
  const recorder = await createRecorder(options).finally(() => uptime.mockRestore());
  const [now, offsetMs] = [Date.now, setMs - Math.round(clockSetMs())];
  const spy = vi.spyOn(Date, "now").mockImplementation(() => now() + offsetMs);
  onTestFinished(() => spy.mockRestore());
  for (const event of events) await recorder.write(event);
  await recorder.flush();
  return recorder;
}

/** A reading at its true time is its number. */
async function shown(path, span = {}) {
  const recording = await openRecording(path, { span: () => span });
  const readings = [];
  for await (const { role, sequence, timeMs } of recording.events({ ...span, bySendTime: true })) {
    if (role === "message")
      readings.push(timeMs === at(sequence) ? sequence : { sequence, timeMs });
  }
  return readings;
}

test.each([
  [5_000, dayMs, fetched],
  [120_000, dayMs, stored],
  [120_000, 10_000, fetched],
  [2 * dayMs, 10_000, fetched],
])(
  "a run that is %i ms behind, in parts of %i ms, gets its true times",
  async (stepMs, partMs, late) => {
    const [path, killed] = [await temporaryPath(), await temporaryPath()];
    await writeChunks(partPath(path, 1), lives(0, 10));
    const recorder = await startRecorder({ path, partMs }, bootRun(stepMs, late), stepMs);
    for (const part of await findParts(path))
      await copyFile(part.path, partPath(killed, part.number));
    await recorder.close();
    for (const log of [path, killed]) {
      await writeChunks(partPath(log, recorder.status.partCount + 2), [live(100)]);
      expect(await shown(log)).toEqual(range(0, 101));
      for (const from of [5, 30, 72, 85, 92])
        expect(await shown(log, { fromMs: at(from), toMs: at(from + 7) })).toEqual(
          range(from, from + 8),
        );
      const { periods } = (await openRecording(log)).info;
      expect(periods).toEqual([{ firstMs: at(0), lastMs: at(100) }]);
      expect((await eventsOf(log)).filter(({ clockStepMs }) => clockStepMs)).toEqual([]);
    }
  },
);

test("a single file gets its true times", async () => {
  const path = await temporaryPath();
  await (await startRecorder({ path }, bootRun(dayMs), dayMs)).close();
  expect(await shown(path)).toEqual(range(10, 100));
});

const warningsOf = async (path) => (await openRecording(path)).info.warnings.join("\n");

test("a pause of a virtual machine that has been up for a day moves nothing", async () => {
  const path = await temporaryPath();
  const events = [live(0), live(7_210, { clockStepMs: 7_200_000 })];
  await (await startRecorder({ path }, events, 7_200_000, dayMs)).close();
  expect(await shown(path)).toEqual([0, 7_210]);
  expect(await warningsOf(path)).toContain("the clock jumped");
});

test.each([
  ["soon after a boot", 30_000],
  ["in a recording of release 0.7", undefined],
])("a step %s moves the events, with a warning", async (_, uptimeMs) => {
  const path = await temporaryPath();
  const run = { isSet: true, startMs: at(-7_200), partCount: 0, uptimeMs };
  await writeChunks(path, [
    live(0, { timeMs: run.startMs }),
    live(10, { clockStepMs: 7_200_000, bootRun: run }),
  ]);
  expect(await shown(path)).toEqual([0, 10]);
  expect(await warningsOf(path)).toContain(`ahead by 7,200 s at ${new Date(at(10)).toJSON()}`);
});

test("a clock that was certainly behind is corrected at any uptime, without a warning", async () => {
  const path = await temporaryPath();
  await writeChunks(partPath(path, 1), lives(0, 10));
  await (await startRecorder({ path, partMs: dayMs }, bootRun(dayMs), dayMs, dayMs)).close();
  expect(await shown(path)).toEqual(range(0, 100));
  expect(await warningsOf(path)).not.toContain("clock");
});

test.each([
  ["a checkpoint", {}],
  ["a later part", { partMs: 100_000 }],
])("%s repeats a value from before the step with its true send time", async (_, options) => {
  const path = await temporaryPath();
  const timeMs = at(0) - dayMs;
  const events = [
    live(0, { key: "client", timeMs, sentAtMs: timeMs }),
    live(0, { key: "right clock", sender: "b", timeMs, sentAtMs: at(0) }),
    live(1, { clockStepMs: dayMs }),
  ];
  const recorder = await startRecorder({ path, ...options }, events, dayMs);
  for (const n of range(2, 300))
    await recorder.write(live(n, { payload: new Uint8Array(100_000) }));
  await recorder.close();
  await using recording = await openRecording(path);
  for (const fromMs of [at(0), at(2), at(299)]) {
    const times = {};
    for await (const { key, sentAtMs } of recording.events({ fromMs, toMs: fromMs }))
      times[key] = sentAtMs;
    expect(times).toMatchObject({ client: at(0), "right clock": at(0) });
  }
});

test.each([
  ["a wake from sleep", 100, 0],
  ["a step after two hours", 7_300, 60_000],
])("%s moves nothing", async (_, second, setMs) => {
  const path = await temporaryPath();
  const events = [live(0), live(second, { clockStepMs: 60_000 })];
  await (await startRecorder({ path }, events, setMs)).close();
  expect(await shown(path)).toEqual([0, second]);
});

test("a wake from sleep moves no backlog from before the previous run's end", async () => {
  const path = await temporaryPath();
  await writeChunks(partPath(path, 1), [live(0), live(20)]);
  const events = [fetched(10), live(61), live(200, { clockStepMs: 60_000 })];
  await (await startRecorder({ path, partMs: dayMs }, events, 0)).close();
  expect(await shown(path)).toEqual([0, 10, 20, 61, 200]);
  expect((await eventsOf(path)).at(-1)).toEqual(events.at(-1));
});

test("a run that starts before the previous one has ended is corrected after hours too", async () => {
  const path = await temporaryPath();
  await writeChunks(partPath(path, 1), [live(50)]);
  const events = [live(60, { timeMs: at(0) }), live(7_300, { clockStepMs: 60_000 })];
  await (await startRecorder({ path, partMs: dayMs }, events, 60_000)).close();
  expect(await shown(path)).toEqual([50, 60, 7_300]);
});

test("a wake from sleep moves nothing in a log of release 0.6", async () => {
  const path = await temporaryPath();
  await writeChunks(partPath(path, 1), [live(0), live(20)]);
  const events = [fetched(19), live(61), live(3_700, { clockStepMs: 3_600_000 })];
  await writeChunks(partPath(path, 2), events);
  expect(await shown(path)).toEqual([0, 19, 20, 61, 3_700]);
});

test("two boot clocks in a row are corrected, also without the oldest parts", async () => {
  const path = await temporaryPath();
  for (const [from, stepMs] of [
    [0, dayMs],
    [40, 2 * dayMs],
  ]) {
    const behind = lives(from, from + 30).map((each) => ({
      ...each,
      timeMs: each.timeMs - stepMs,
    }));
    const events = [
      ...behind,
      live(from + 30, { clockStepMs: stepMs }),
      ...lives(from + 31, from + 40),
    ];
    await (await startRecorder({ path, partMs: 10_000 }, events, stepMs)).close();
    vi.restoreAllMocks();
  }
  for (const [index, part] of (await findParts(path)).entries()) {
    expect(await shown(path)).toEqual(range(10 * index, 80));
    await rm(part.path);
  }
});

test.each([
  ["a boot clock", -dayMs, [dayMs], dayMs],
  ["a wake from sleep", 0, [dayMs], 0],
  ["two wakes", 0, [dayMs, dayMs], 0],
  ["a clock that was ahead", dayMs, [-dayMs], -dayMs],
  ["a clock that was set back for a while", 0, [-dayMs, dayMs], -dayMs],
])("a restored value has its true time after %s", async (_, errorMs, steps, setMs) => {
  const path = await temporaryPath();
  let timeMs = at(0) + errorMs;
  const kept = { hasKeys: true, isDurable: false };
  const events = [
    {
      kind: "program",
      timeMs,
      id: "a",
      name: "a",
      host: "pi",
      status: "running",
      isOwnClient: true,
    },
    { kind: "type", timeMs, topic: reading, sender: "a", kept },
    live(0, { timeMs }),
  ];
  for (const [index, clockStepMs] of steps.entries()) {
    timeMs += 1_000 + clockStepMs;
    events.push(live(index + 1, { key: "B", timeMs, clockStepMs }));
  }
  await (await startRecorder({ path }, events, setMs)).close();
  const table = new LastValueTable("serve");
  await readEnd(path, table);
  expect(table.values().find(({ key }) => key === "A").sentAtMs).toBe(at(0));
});
