/** A recorder with parts that nobody looks after: packing, power cuts, full disks and wrong clocks. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { open as openFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../../src/io/clock.ts";
import { partPath } from "../../../../src/record/file/part-names.ts";
import { createWriter } from "../../../../src/record/file/writer.ts";
import { createRecorder, openRecording } from "../../../../src/record/index.ts";
import { Destination } from "../../../../src/record/recorder/destination.ts";
import { settingsOf } from "../../../../src/record/recorder/options.ts";
import { Random } from "../../../../src/testing/random.ts";
import { needs } from "../../../support/platform.ts";
import { eventsOf, message, startMs } from "../../../support/recording-files.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
let folder;
let path;
let warnings;
let random;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-"));
  path = join(folder, "log.mcap");
  warnings = [];
  random = new Random(1);
  // `close` gives packing ten seconds, which a busy machine may exceed.
  const startTimer = systemClock.startTimer.bind(systemClock);
  vi.spyOn(systemClock, "startTimer").mockImplementation((delayMs, callback) =>
    startTimer(delayMs === 10_000 ? hourMs : delayMs, callback),
  );
});
afterEach(() => {
  vi.restoreAllMocks();
  if (process.platform === "linux") spawnSync("umount", ["--lazy", folder]);
  rmSync(folder, { recursive: true });
});

const range = (count, from = 0) => Array.from({ length: count }, (_, at) => from + at);
const open = (options) => createRecorder({ path, onWarning: (w) => warnings.push(w), ...options });
const sizes = () => readdirSync(folder).map((name) => statSync(join(folder, name)).size);
const noise = (sequence) => message(sequence, { sequence, payload: randomBytes(1_000) });
const dayOfNoise = (day) => message(day * dayMs, { sequence: day, payload: randomBytes(10_000) });
const dateOf = (day) => new Date(startMs + day * dayMs).toISOString().slice(0, 10);
const deleted = (first, last) => `from ${dateOf(first)} to ${dateOf(last)} (UTC), were deleted`;
const messagesOf = async (file) => (await eventsOf(file)).filter(({ kind }) => kind === "message");
const infoOf = async (file) => (await openRecording(file, { verify: true })).info;

/** One of 20 sensors, each of which reports once a minute. */
function reading(number) {
  const [tank, sequence] = [`T${number % 20}`, Math.floor(number / 20)];
  const celsius = (number % 20) + Math.round(30 * random.fraction()) / 100;
  const payload = new TextEncoder().encode(JSON.stringify({ tank, celsius }));
  const fields = { sender: `sender-${tank}`, key: tank, sequence, payload };
  return message(3_000 * number + 100 * random.fraction(), fields);
}

async function recordAll(options, events) {
  const recorder = await open(options);
  for (const event of events) await recorder.write(event);
  await recorder.close();
  return recorder.status;
}

/** A part with a chunk for each event. */
async function writeSlowly(number, events, packing) {
  const file = await createWriter(partPath(path, number), true, { packing });
  for (const event of events) {
    await file.write(event);
    await file.flush();
  }
  await file.close();
  return partPath(path, number);
}

function mountDisk(context, size = "600k") {
  needs("Linux", context);
  const mount = () => spawnSync("mount", ["-t", "tmpfs", "-o", `size=${size}`, "tmpfs", folder]);
  context.skip(process.getuid() !== 0 || mount().status !== 0, "needs root, to mount a tmpfs");
}

function fillDisk() {
  const other = join(folder, "other");
  expect(() => writeFileSync(other, Buffer.alloc(1e7), { flag: "a" })).toThrow("ENOSPC");
  return () => rmSync(other);
}

test("slow readings get parts of 10,000, which take at most 30 bytes for each", async () => {
  const events = range(10_001).map(reading);
  const status = await recordAll({ totalBytesMax: 20e9 }, events);
  expect(sizes()).toHaveLength(2);
  expect(sizes()[0]).toBeLessThan(30 * 10_000);
  expect(status.byteCount).toBe(sizes()[0] + sizes()[1]);
  expect(await messagesOf(path)).toEqual(events);
  expect(warnings).toEqual([]);
});

// Only Windows, and its imitation, refuse to replace the open part.
test("a part that a reader has open is packed in the same run", async () => {
  const events = range(60).map(reading);
  // The newest part is packed first.
  const next = await writeSlowly(1, events.slice(0, 30), "unpacked");
  const held = await writeSlowly(2, events.slice(30), "unpacked");
  const [heldBytes, nextBytes] = [statSync(held).size, statSync(next).size];
  const reader = await openFile(held);
  const recorder = await open({ totalBytesMax: 20e9 });
  await expect.poll(() => statSync(next).size).toBeLessThan(nextBytes);
  await reader.close();
  await recorder.close();
  expect(statSync(held).size).toBeLessThan(heldBytes);
  expect(await messagesOf(path)).toEqual(events);
  expect(warnings).toEqual([]);
});

test("a restart completes a cut part, removes what packing left, and rewrites no other part", async () => {
  const events = range(40).map(reading);
  const foreign = await writeSlowly(1, events.slice(0, 10), undefined);
  const cut = await writeSlowly(2, events.slice(10), "unpacked");
  truncateSync(cut, Math.floor(statSync(cut).size / 2));
  const [bytes, before] = [readFileSync(foreign), await eventsOf(path)];
  copyFileSync(cut, `${cut}.0123abcd.tmp`);
  writeFileSync(partPath(path, 3), "");
  await recordAll({ partMs: hourMs }, [reading(40)]);
  expect(readdirSync(folder).sort()).toEqual(range(3, 1).map((n) => partPath("log", n)));
  expect(readFileSync(foreign)).toEqual(bytes);
  expect(await infoOf(path)).toMatchObject({ isComplete: true, lostCount: 0 });
  expect((await infoOf(path)).warnings).toEqual([expect.stringContaining("nothing was recorded")]);
  expect(before.length).toBeGreaterThan(15);
  expect((await eventsOf(path)).slice(0, before.length)).toEqual(before);
});

test("a step back of the clock starts a part, and the limit deletes in the order of writing", async () => {
  const events = range(300).map((number) => ({
    ...noise(number),
    timeMs: startMs + number + (number < 100 ? 2 * hourMs : 0),
  }));
  await recordAll({ partMs: hourMs }, events.slice(0, 200));
  expect(await messagesOf(partPath(path, 2))).toHaveLength(100);
  await recordAll({ totalBytesMax: 300_000, partBytesMax: 150_000 }, events.slice(200));
  const times = (await messagesOf(path)).map(({ timeMs }) => timeMs);
  expect(times).toEqual(events.slice(100).map(({ timeMs }) => timeMs));
});

test("with flushMs, chunks are written that often", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => vi.useRealTimers());
  const recorder = await open({ flushMs: 60_000 });
  for (const number of range(41)) {
    await recorder.write(reading(number));
    await vi.advanceTimersByTimeAsync(3_000);
  }
  await recorder.close();
  // The name of the compression is in each chunk, and in its index.
  expect(readFileSync(path, "latin1").match(/zstd/g)).toHaveLength(2 * 3);
});

test("a full disk pauses the logger, which deletes nothing and counts exactly what it lost", async (context) => {
  mountDisk(context);
  await recordAll({ partMs: hourMs }, range(10).map(noise));
  let free = fillDisk();
  // A start on a full disk leaves no part.
  await expect(recordAll({ partMs: hourMs }, [noise(10)])).rejects.toThrow("the disk is full");
  expect(readdirSync(folder).sort()).toEqual([partPath("log", 1), "other"]);
  free();
  const recorder = await open({ partMs: hourMs, flushMs: 100 });
  for (const event of range(10, 10).map(noise)) await recorder.write(event);
  await expect.poll(() => statSync(partPath(path, 2)).size).toBeGreaterThan(10_000);
  free = fillDisk();
  warnings = [];
  for (const event of range(30, 20).map(noise)) await recorder.write(event);
  await expect.poll(() => warnings).toEqual([expect.stringMatching(/is full.*wait in a stream/)]);
  for (const event of range(10, 50).map(noise)) await recorder.write(event);
  await expect.poll(() => recorder.status.messageCount).toBeLessThan(40);
  free();
  let [number, nowMs] = [60, systemClock.nowMs()];
  vi.spyOn(systemClock, "nowMs").mockImplementation(() => (nowMs += 1));
  await vi.waitFor(async () => {
    nowMs += 2_000;
    await recorder.write(noise(number++));
    expect(warnings.at(-1)).toContain("again");
  });
  await recorder.close();
  const info = await infoOf(path);
  expect(info).toMatchObject({ isComplete: true, losses: [{ reason: "disk-full" }] });
  expect(info.messageCount + info.lostCount).toBe(number);
  expect(recorder.status.lostCount).toBe(info.lostCount);
  const numbers = (await messagesOf(path)).map(({ sequence }) => sequence);
  expect([...numbers.slice(0, 20), numbers.at(-1)]).toEqual([...range(20), number - 1]);
});

test("a limit that exceeds the disk gets a warning, and the oldest parts make room in time", async (context) => {
  mountDisk(context);
  const status = await recordAll({ totalBytesMax: 20e9 }, range(1_500).map(noise));
  expect(warnings).toEqual([
    expect.stringMatching(/room for 0.6 MB .* limit of 20000.0 MB/),
    expect.stringContaining(deleted(0, 0)),
  ]);
  expect(status).toMatchObject({ messageCount: 1_500, lostCount: 0 });
  const numbers = (await messagesOf(path)).map(({ sequence }) => sequence);
  expect(numbers.length).toBeGreaterThan(300);
  expect(numbers).toEqual(range(numbers.length, 1_500 - numbers.length));
});

test("a program that keeps filling the disk costs at most half of the log", async (context) => {
  mountDisk(context);
  const options = { path, totalBytesMax: 500_000 };
  await recordAll(options, range(300).map(noise));
  const destination = await Destination.claim(settingsOf(options));
  for (const _ of range(10)) {
    fillDisk();
    await destination.prune(destination.partBytesMax);
  }
  destination.release();
  const { length } = await messagesOf(path);
  expect(length).toBeGreaterThanOrEqual(140);
  expect(length).toBeLessThan(200);
});

test("with lastMs, events from before a step back leave the memory in time", async () => {
  const recorder = await open({ lastMs: 30_000 });
  const nowMs = Date.now() - startMs;
  for (const ms of [hourMs, -60_000, 0]) await recorder.write(message(nowMs + ms));
  await recorder.save();
  await recorder.close();
  expect((await messagesOf(path)).map(({ timeMs }) => timeMs - startMs)).not.toContain(
    nowMs + hourMs,
  );
});

test("a packed part that loses its end is completed too, and readers still warn of the gap", async () => {
  await recordAll({ partMs: hourMs }, [0, 1, 1_200].map(reading));
  const cut = await writeSlowly(1, range(30).map(reading), "packed");
  truncateSync(cut, Math.floor(statSync(cut).size / 2));
  const before = await eventsOf(path);
  await recordAll({ partMs: hourMs }, []);
  const warning = expect.stringContaining("nothing was recorded");
  expect(await infoOf(path)).toMatchObject({ isComplete: true, warnings: [warning] });
  expect(await eventsOf(path)).toEqual(before);
});

test.each([
  ["complete", 0],
  ["cut", 3_000],
])("a %s part with a damaged first chunk is not replaced by its remains", async (_, cutBytes) => {
  const events = range(100).map((number) => ({ ...reading(20 * number), sequence: number }));
  const file = await createWriter(partPath(path, 1), true, { packing: "unpacked" });
  for (const event of events) {
    await file.write(event);
    if (event.sequence % 10 === 9) await file.flush();
  }
  await file.close();
  const whole = readFileSync(partPath(path, 1));
  const bytes = whole.subarray(0, whole.length - cutBytes);
  bytes[bytes.indexOf("zstd") + 40] ^= 1;
  writeFileSync(partPath(path, 1), bytes);
  await recordAll({ partMs: hourMs }, []);
  expect(readFileSync(partPath(path, 1)).equals(bytes)).toBe(true);
  expect(warnings).toEqual([expect.stringContaining("stays as it is: it is damaged")]);
});

test("a part that a power cut has left with zeros at its end is completed", async () => {
  const cut = await writeSlowly(1, range(30).map(reading), "unpacked");
  const bytes = readFileSync(cut);
  writeFileSync(cut, bytes.fill(0, bytes.length >> 1));
  const before = await messagesOf(path);
  await recordAll({ partMs: hourMs }, []);
  expect(await infoOf(cut)).toMatchObject({ isComplete: true });
  expect(await messagesOf(path)).toEqual(before);
  expect(warnings).toEqual([]);
});

test("parts that give way to another program are not deleted silently", async (context) => {
  mountDisk(context);
  const options = { totalBytesMax: 500_000, partBytesMax: 50_000 };
  const recorder = await open(options);
  writeFileSync(join(folder, "other"), Buffer.alloc(250_000));
  for (const number of range(300)) await recorder.write(noise(number));
  await recorder.close();
  expect(readdirSync(folder)).not.toContain(partPath("log", 1));
  expect(warnings).toEqual([
    expect.stringContaining("will be deleted sooner"),
    expect.stringContaining(deleted(0, 0)),
  ]);
});

/** Prunes as a paused logger does, while another program takes all room. */
async function pruneWhileFull(destination) {
  for (const _ of range(10)) {
    fillDisk();
    await destination.prune(destination.partBytesMax);
  }
}

async function startLogger(options) {
  const onWarning = (text) => warnings.push(text);
  const destination = await Destination.claim(settingsOf({ path, onWarning, ...options }));
  onTestFinished(() => destination.release());
  await destination.recover();
  return destination;
}

test.for(["while the logger runs", "before a restart"])(
  "a disk that is filled %s costs a small log nothing",
  async (when, context) => {
    mountDisk(context, "3m");
    await recordAll({ partMs: dayMs }, range(20).map(dayOfNoise));
    if (when === "before a restart") fillDisk();
    const destination = await startLogger({ totalBytesMax: 20e9 });
    await destination.prune(destination.partBytesMax);
    warnings = [];
    await pruneWhileFull(destination);
    expect([(await messagesOf(path)).length, warnings]).toEqual([20, []]);
    rmSync(join(folder, "other"));
    await destination.prune(destination.partBytesMax);
    expect(destination.partBytesMax).toBeGreaterThan(300_000);
  },
);

test("a disk that stays full for an hour after a start is too small, and gets room", async (context) => {
  mountDisk(context, "3m");
  await recordAll({ partMs: dayMs }, range(20).map(dayOfNoise));
  fillDisk();
  const destination = await startLogger({ totalBytesMax: 20e9 });
  vi.spyOn(systemClock, "nowMs").mockReturnValue(systemClock.nowMs() + hourMs + 1);
  await destination.prune(destination.partBytesMax);
  const [{ sequence: firstDay }] = await messagesOf(path);
  expect(firstDay).toBeOneOf([9, 10]);
  expect(warnings.at(-1)).toContain(deleted(0, firstDay - 1));
});

test("a small log whose room is gone for good records again after an hour", async (context) => {
  mountDisk(context, "8m");
  await recordAll({ partMs: dayMs }, range(60).map(dayOfNoise));
  const recorder = await open({ totalBytesMax: 20e9, partMs: dayMs });
  const writeAfter = async (pauseMs, day) => {
    vi.spyOn(systemClock, "nowMs").mockReturnValue(systemClock.nowMs() + pauseMs);
    await recorder.write(dayOfNoise(day));
    await recorder.flush();
  };
  fillDisk();
  await writeAfter(0, 60);
  await writeAfter(hourMs / 2, 61);
  expect([recorder.isDiskFull, warnings.join()]).toEqual([
    true,
    expect.not.stringContaining("were deleted"),
  ]);

  await writeAfter(hourMs, 62);
  await recorder.close();

  const days = (await messagesOf(path)).map(({ sequence }) => sequence);
  expect([days[0] <= 30, days.at(-1)]).toEqual([true, 62]);
  expect(warnings.join()).toContain(deleted(0, days[0] - 1));
});

test("a larger log shrinks to a tenth of its room, and names the days that it deletes", async (context) => {
  mountDisk(context, "1500k");
  await recordAll({ partMs: dayMs }, range(20).map(dayOfNoise));
  const destination = await startLogger({ totalBytesMax: 20e9 });
  await destination.prune(destination.partBytesMax);
  warnings = [];
  await pruneWhileFull(destination);
  const [{ sequence: firstDay }] = await messagesOf(path);
  const logBytes = sizes().reduce((sum, size) => sum + size) - statSync(join(folder, "other")).size;
  expect(logBytes / 150_000).toSatisfy((ratio) => ratio >= 1 && ratio < 1.1);
  expect(warnings).toEqual([expect.stringContaining(deleted(0, firstDay - 1))]);
});

test("a log that was started on a full disk rotates once it has a little room", async (context) => {
  mountDisk(context, "8m");
  await recordAll({ partMs: dayMs }, range(5).map(dayOfNoise));
  fillDisk();
  const recorder = await open({ totalBytesMax: 20e9 });
  await expect.poll(() => warnings).toEqual([expect.stringContaining("is full")]);
  const other = join(folder, "other");
  truncateSync(other, statSync(other).size - 500_000);
  const events = range(1_000).map((n) => ({ ...noise(n), timeMs: startMs + 5 * dayMs + n }));
  for (const event of events) await recorder.write(event);
  await recorder.close();
  expect(recorder.status).toMatchObject({ messageCount: 1_000, lostCount: 0 });
  expect(warnings.join()).toContain(`from ${dateOf(0)} to`);
});

test("the name of a new part is synced, and so is that of its packed copy", async (context) => {
  needs("Linux", context);
  const handle = await openFile(folder);
  const names = [];
  const prototype: typeof handle = Object.getPrototypeOf(handle);
  vi.spyOn(prototype, "sync").mockImplementation(async () => {
    names.push(readdirSync(folder).filter((name) => name.startsWith("log")).length);
  });
  await handle.close();
  await recordAll({ partMs: hourMs }, [reading(0)]);
  // The part, the part and its copy, and the renamed copy.
  expect(names).toEqual([1, 2, 1]);
});
