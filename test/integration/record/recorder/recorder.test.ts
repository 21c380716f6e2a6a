import { randomBytes } from "node:crypto";
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import {
  ClosedError,
  Namespace,
  Neuron,
  Plexus,
  StoreError,
  UsageError,
} from "../../../../src/index.ts";
import { partPath } from "../../../../src/record/file/part-names.ts";
import { createRecorder, openRecording, record } from "../../../../src/record/index.ts";
import { needs } from "../../../support/platform.ts";

const startMs = Date.UTC(2026, 0, 1);
const [topic, keptTopic] = ["dev.a.Count.json", "dev.a.Door.json"];
let folder;
let path;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-"));
  path = join(folder, "log.mcap");
});
afterEach(() => rmSync(folder, { recursive: true }));

function message(sequence, fields = {}) {
  const plain = {
    kind: "message",
    topic,
    sender: "a",
    role: "message",
    key: undefined,
    sentAtMs: undefined,
  };
  return { ...plain, timeMs: startMs + sequence, sequence, payload: randomBytes(200), ...fields };
}

function introduction(timeMs) {
  const type = {
    kind: "type",
    timeMs,
    sender: "a",
    schema: undefined,
    kept: undefined,
    answerTopic: undefined,
  };
  return [
    { kind: "program", timeMs, id: "a", name: "hall", host: "pi", status: "running" },
    { ...type, topic },
    message(0, { timeMs, topic: keptTopic, key: "front" }),
  ];
}

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const parts = () =>
  readdirSync(folder)
    .filter((name) => name.endsWith(".mcap"))
    .sort()
    .map((name) => join(folder, name));
const totalBytes = () =>
  parts().reduce((sum, part) => sum + (statSync(part, { throwIfNoEntry: false })?.size ?? 0), 0);
const numbersIn = (events) =>
  events
    .filter((event) => event.kind === "message" && event.topic === topic)
    .map((event) => event.sequence);

async function read(file) {
  const recording = await openRecording(file);
  const events = [];
  for await (const event of recording.events()) events.push(event);
  await recording.close();
  return events;
}

async function recordAll(options, events) {
  const recorder = await createRecorder({ path, ...options });
  for (const event of events) await recorder.write(event);
  await recorder.close();
  return recorder.status;
}

const messages = (from, to) => range(from, to).map((number) => message(number));

test("parts stay within their size, begin with the state, and have each message once", async () => {
  const status = await recordAll({ partBytesMax: 50_000 }, [
    ...introduction(startMs),
    ...messages(0, 1_000),
  ]);
  expect(parts().length).toBeGreaterThan(3);
  expect(status).toMatchObject({
    messageCount: 1_001,
    partCount: parts().length,
    byteCount: totalBytes(),
  });
  for (const part of parts()) {
    expect(statSync(part).size).toBeLessThanOrEqual(50_000);
    expect((await read(part)).slice(0, 3)).toMatchObject([
      { name: "hall" },
      { kind: "type" },
      { key: "front" },
    ]);
  }
  for (const part of parts().slice(0, -1)) expect(statSync(part).size).toBeGreaterThan(40_000);
  const all = await read(path);
  expect(numbersIn(all)).toEqual(range(0, 1_000));
  expect(all).toHaveLength(1_003);
});

test("parts by time end at multiples of the duration, and a silence leaves no empty part", async () => {
  await recordAll(
    { partMs: 1_000 },
    [700, 999, 1_000, 1_999, 9_000].map((number) => message(number)),
  );
  expect((await Promise.all(parts().map(read))).map(numbersIn)).toEqual([
    [700, 999],
    [1_000, 1_999],
    [9_000],
  ]);
});

test("with an offset of four days, weekly parts start on Mondays", async () => {
  const [dayMs, mondayMs] = [86_400_000, Date.UTC(2026, 0, 5)];
  const timesMs = [-1, 0, 7 * dayMs - 1, 7 * dayMs].map((ms) => mondayMs + ms);
  await recordAll(
    { partMs: 7 * dayMs, partOffsetMs: 4 * dayMs },
    timesMs.map((timeMs, number) => message(number, { timeMs })),
  );
  expect((await Promise.all(parts().map(read))).map(numbersIn)).toEqual([[0], [1, 2], [3]]);
});

test("a message or a state that is larger than a part does not start a part for each message", async () => {
  const large = message(0, { topic: keptTopic, key: "map", payload: randomBytes(30_000) });
  await recordAll({ partBytesMax: 10_000 }, [large, ...messages(0, 100)]);
  expect(parts().length).toBeLessThan(5);
  expect(numbersIn(await read(path))).toEqual(range(0, 100));
});

test("the total limit holds all the time and across restarts, and the oldest parts go first", async () => {
  for (const from of [0, 1_000]) {
    const recorder = await createRecorder({ path, partBytesMax: 25_000, totalBytesMax: 100_000 });
    for (const event of messages(from, from + 1_000)) {
      await recorder.write(event);
      if (event.sequence % 20 !== 0) continue;
      await expect
        .poll(() => recorder.status.messageCount, { interval: 1, timeout: 60_000 })
        .toBe(event.sequence - from + 1);
      expect(totalBytes()).toBeLessThanOrEqual(100_000);
    }
    await recorder.close();
  }
  const numbers = numbersIn(await read(path));
  expect(numbers).toEqual(range(numbers[0], 2_000));
  expect(numbers.length).toBeGreaterThan(200);
});

test("a restart continues the numbering, and overwrites no part even with overwrite", async () => {
  await recordAll({ partMs: 1_000 }, messages(0, 5));
  await recordAll({ partMs: 1_000, overwrite: true }, messages(5, 10));
  expect(parts()).toEqual([partPath(path, 1), partPath(path, 2)]);
  expect(numbersIn(await read(path))).toEqual(range(0, 10));
});

test("the limit deletes no other file, whatever its name", async () => {
  needs("POSIX file permissions");
  const others = ["log.2025.mcap", "log.20260101.mcap", "log2.mcap"].map((name) =>
    join(folder, name),
  );
  for (const other of others) await recordAll({ path: other }, messages(0, 1));
  await recordAll({ path: join(folder, "log3.mcap"), partMs: 1_000 }, messages(0, 1));
  others.push(partPath(join(folder, "log3.mcap"), 1));
  writeFileSync(partPath(path, 1), "notes");
  symlinkSync(others[0], partPath(path, 2));
  await recordAll({ totalBytesMax: 100_000 }, messages(0, 1_000));
  expect(existsSync(partPath(path, 3))).toBe(false);
  expect(parts()).toEqual(
    expect.arrayContaining([...others, partPath(path, 1), partPath(path, 2)]),
  );
});

test("a second recorder cannot take the name until the first has closed", async () => {
  const first = await createRecorder({ path });
  await first.write(message(1));
  for (const options of [
    { path, overwrite: true },
    { path: join(folder, "log"), partMs: 1_000 },
  ]) {
    await expect(createRecorder(options)).rejects.toThrow(/process \d+ .* is recording there/);
  }
  await first.close();
  expect(numbersIn(await read(path))).toEqual([1]);
  await recordAll({ overwrite: true }, [message(2)]);
  expect(numbersIn(await read(path))).toEqual([2]);
});

test("a file and parts cannot share a name", async () => {
  writeFileSync(path, "notes");
  await expect(createRecorder({ path })).rejects.toThrow(UsageError);
  await expect(createRecorder({ path, partMs: 1_000, overwrite: true })).rejects.toThrow(/exists/);
  expect(readFileSync(path, "utf8")).toBe("notes");
  const bare = join(folder, "log");
  await expect(createRecorder({ path: bare, partMs: 1_000 })).rejects.toThrow(/log\.mcap exists/);
  rmSync(path);
  await recordAll({ partMs: 1_000 }, []);
  for (const overwrite of [false, true]) {
    await expect(createRecorder({ path, overwrite })).rejects.toThrow(/has parts/);
    for (const number of [1, 2]) {
      const options = { path: partPath(path, number), overwrite };
      await expect(createRecorder(options)).rejects.toThrow(/name of a part/);
    }
  }
  expect(readdirSync(folder)).toEqual(["log.part-000001.mcap"]);
});

test("a caller that ignores backpressure loses messages, and the file counts them", async () => {
  const recorder = await createRecorder({ path });
  const payload = new Uint8Array(8);
  let wait;
  for (let number = 0; number < 210_000; number++)
    wait = recorder.write({ ...template, sequence: number, payload });
  expect(wait).toBeInstanceOf(Promise);
  await recorder.close();
  const recording = await openRecording(path);
  await recording.close();
  const { messageCount, lostCount } = recording.info;
  expect(lostCount).toBeGreaterThan(0);
  expect(messageCount + lostCount).toBe(210_000);
  expect(recorder.status).toMatchObject({ messageCount, lostCount });
});
const template = message(0);

test.each([{}, { lastMs: 1e15 }])(
  "a payload may be reused after write, with %o",
  async (options) => {
    const recorder = await createRecorder({ path, ...options });
    const payload = new Uint8Array(1);
    for (const number of [1, 2, 3])
      void recorder.write(message(number, { payload: payload.fill(number) }));
    if (options.lastMs) await recorder.save();
    await recorder.close();
    expect((await read(path)).map((event) => event.payload[0])).toEqual([1, 2, 3]);
  },
);

test("save writes the last period and the earlier state, and the next save continues there", async () => {
  const recorder = await createRecorder({ path, lastMs: 600_000 });
  const nowMs = Date.now();
  for (const event of introduction(nowMs - 900_000)) await recorder.write(event);
  await recorder.write(message(1, { timeMs: nowMs - 700_000 }));
  await recorder.write(message(2, { timeMs: nowMs - 200_000 }));
  expect(parts()).toEqual([]);
  const [first] = await recorder.save();
  await recorder.write(message(3, { timeMs: nowMs }));
  const saves = [recorder.save(), recorder.save()];
  await recorder.close();
  const [[second], [third]] = await Promise.all(saves);
  const state = [{ name: "hall" }, { kind: "type" }, { key: "front", role: "snapshot" }];
  expect(await read(first)).toMatchObject([...state, { sequence: 2 }]);
  expect(await read(second)).toMatchObject([...state, { sequence: 3 }]);
  expect(await read(third)).toMatchObject(state);
  await expect(recorder.save()).rejects.toThrow(ClosedError);
});

test("a full memory shortens the period, and drops nothing that arrives during a save", async () => {
  const recorder = await createRecorder({ path, lastMs: 1e15, lastBytesMax: 50_000 });
  for (const event of messages(0, 1_000)) await recorder.write(event);
  const saved = recorder.save();
  for (const event of messages(1_000, 1_050)) await recorder.write(event);
  await saved;
  await recorder.save();
  await recorder.close();
  const numbers = numbersIn(await read(path));
  expect(numbers[0]).toBeGreaterThanOrEqual(900);
  expect(numbers[0]).toBeLessThan(1_000);
  expect(numbers).toEqual(range(numbers[0], 1_050));
});

test("a recorder that cannot open its next part closes itself with the reason", async () => {
  needs("POSIX file permissions");
  const inner = mkdtempSync(join(folder, "inner-"));
  const recorder = await createRecorder({ path: join(inner, "log.mcap"), partMs: 1_000 });
  rmSync(inner, { recursive: true });
  for (const number of [1, 1_001]) await recorder.write(message(number));
  await expect(recorder.closed).rejects.toThrow(/directory does not exist/);
  await expect(recorder.close()).rejects.toThrow(StoreError);
});

test.each([
  [{ path: "" }, /path/],
  [{ partMs: 0 }, /partMs is 0/],
  [{ partBytesMax: 5 }, /at least 10000/],
  [{ totalBytesMax: Number.NaN }, /totalBytesMax is NaN/],
  [{ totalBytesMax: 1e6, partBytesMax: 6e5 }, /two parts/],
  [{ lastBytesMax: 1e6 }, /needs lastMs/],
  [{ partMS: 5 }, /did you mean partMs/],
  [{ topics: ["a..b"] }, /a\.\.b/],
])("record refuses %o, and leaves no file", async (options, text) => {
  const plexus = new Plexus();
  await expect(record(plexus, { path, ...options })).rejects.toThrow(text);
  await plexus.close();
  expect(readdirSync(folder)).toEqual([]);
});

test("record stores the chosen topics and earlier kept values, and ends with its plexus", async () => {
  const namespace = new Namespace("dev.a");
  const count = new Neuron("Count", namespace, jsonCodec());
  const door = new Neuron("Door", namespace, jsonCodec(), { keep: ({ name }) => name });
  const plexus = new Plexus();
  plexus.on("incident", () => {});
  await plexus.transmit(door, { name: "front" });
  const recorder = await record(plexus, { path, topics: [topic, keptTopic] });
  await recorder.ready;
  await expect(recorder.save()).rejects.toThrow(/needs the option lastMs/);
  await plexus.transmit(count, 7);
  await plexus.transmit(new Neuron("Other", namespace, jsonCodec()), 8);
  await plexus.close();
  await recorder.closed;
  expect((await read(path)).filter(({ kind }) => kind === "message")).toMatchObject([
    { topic: keptTopic, key: "front", role: "snapshot" },
    { topic, payload: Uint8Array.of(0x37) },
  ]);
});
