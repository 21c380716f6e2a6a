import { randomBytes } from "node:crypto";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { McapStreamReader } from "@mcap/core";
import fc from "fast-check";
import { expect, test } from "vitest";
import {
  eventsOf,
  message,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../../test/support/recording-files.ts";
import { tries } from "../../../test/support/tries.ts";
import { systemClock } from "../../io/clock.ts";
import { LargeFile } from "../../io/large-file.ts";
import { ClosedError, StoreError, UsageError } from "../../util/errors.ts";
import { withoutStep } from "../moment.ts";
import { nanosecondsOf } from "./bytes.ts";
import { loadZstd } from "./compression.ts";
import { EventWriter } from "./event-writer.ts";
import { openRecording } from "./recording.ts";
import { repairRecording } from "./repair.ts";
import { createRecordingFile } from "./writer.ts";

/** A writer on a real file, of which the test can replace some operations. */
async function writerWith(replace, { clock = systemClock, onError } = {}) {
  const path = await temporaryPath();
  const real = await LargeFile.create(path, false);
  const file = {
    path,
    get byteCount() {
      return real.byteCount;
    },
    append: (pieces) => real.append(pieces),
    sync: () => real.sync(),
    close: () => real.close(),
    ...replace(real),
  };
  return { path, writer: new EventWriter({ file, zstd: await loadZstd(), clock, onError }) };
}

test("every field of a message is read back exactly", { tags: "long" }, async () => {
  const maybe = (arbitrary) => fc.option(arbitrary, { nil: undefined });
  const text = fc.oneof(fc.string({ unit: "binary" }), fc.constantFrom("", "\ud800", "\ufeffa"));
  const time = fc.oneof(
    fc.double({ min: 0, max: 2 ** 43, noNaN: true }),
    fc.nat().map((count) => startMs + count / 1_000),
    fc.constant(startMs),
  );
  const event = fc.record(
    {
      kind: fc.constant("message"),
      timeMs: time,
      topic: text,
      payload: fc.uint8Array(),
      sender: maybe(text),
      sequence: maybe(fc.oneof(fc.nat(), fc.maxSafeNat())),
      key: maybe(text),
      sentAtMs: maybe(fc.oneof(time, fc.constantFrom(-1, 1e18))),
      role: fc.constantFrom("message", "snapshot", "request", "reply"),
      olderThan: text,
      storedAtMs: time,
      ageMs: time,
      isFetched: fc.constant(true),
    },
    {
      noNullPrototype: true,
      requiredKeys: [
        "kind",
        "timeMs",
        "topic",
        "payload",
        "sender",
        "sequence",
        "key",
        "sentAtMs",
        "role",
      ],
    },
  );
  await fc.assert(
    fc.asyncProperty(fc.array(event, { maxLength: 60, size: "max" }), async (events) => {
      events.sort((one, other) => one.timeMs - other.timeMs);
      const path = await temporaryPath();
      await writeChunks(path, events);
      // A pause of years is reported as a step of the clock.
      expect((await eventsOf(path)).map(withoutStep)).toStrictEqual(events);
    }),
    { numRuns: tries(20) },
  );
});

test("times are nanoseconds since 1970", () => {
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 43 - 1 }), (wholeMs) => {
      expect(nanosecondsOf(wholeMs + 0.25)).toBe(BigInt(wholeMs) * 1_000_000n + 250_000n);
    }),
  );
});

test("more senders than MCAP has channels lose nothing", { tags: "long" }, async () => {
  const path = await temporaryPath();
  const events = Array.from({ length: 65_600 }, (_, at) => message(at, { sender: `s${at}` }));
  await writeChunks(path, events);
  const found = await eventsOf(path);
  expect(found.map(({ sender }) => sender).join()).toBe(events.map(({ sender }) => sender).join());
  expect(found.at(-1)).toStrictEqual(events.at(-1));
});

test("timers write an open chunk within a second, and then sync the file", async () => {
  const timers = new Set();
  const clock = {
    nowMs: () => 0,
    startTimer(delayMs, callback) {
      const timer = { delayMs, callback, cancel: () => timers.delete(timer), unref() {} };
      timers.add(timer);
      return timer;
    },
  };
  const fire = (delayMs) => {
    const timer = [...timers].find((each) => each.delayMs === delayMs);
    timer.cancel();
    timer.callback();
  };
  let syncCount = 0;
  const { path, writer } = await writerWith(() => ({ sync: async () => syncCount++ }), { clock });
  void writer.write(message(1));
  fire(100);
  await expect.poll(() => eventsOf(path)).toEqual([message(1)]);
  expect(syncCount).toBe(0);
  await expect.poll(() => timers.size).toBe(1);
  fire(1_000);
  await expect.poll(() => syncCount).toBe(1);
  void writer.write(message(2));
  fire(500);
  await expect.poll(() => eventsOf(path)).toHaveLength(2);
  await writer.close();
  expect(timers.size).toBe(0);
});

test("a stalled disk gives backpressure, and what exceeds the queue is a loss in the file", {
  tags: "long",
}, async () => {
  let resume;
  const resumed = new Promise((resolve) => (resume = resolve));
  const { path, writer } = await writerWith((real) => ({
    append: (pieces) => resumed.then(() => real.append(pieces)),
  }));
  const payload = randomBytes(1024 * 1024);
  const waits = Array.from({ length: 70 }, (_, at) => writer.write(message(at, { payload })));
  expect(waits.findIndex((wait) => wait !== undefined)).toBe(3);
  resume();
  await waits.at(-1);
  await writer.close();
  const { info } = await openRecording(path);
  expect(info).toMatchObject({ messageCount: 64, losses: [{ reason: "queue-full", count: 6 }] });
});

test("after a failed write every call throws, and the whole chunks stay readable", async () => {
  const full = new StoreError("the disk is full");
  const errors = [];
  let isFull = false;
  const { path, writer } = await writerWith(
    (real) => ({
      async append(pieces) {
        await real.append(isFull ? [pieces[0].subarray(0, 60)] : pieces);
        if (isFull) throw full;
      },
    }),
    { onError: (error) => errors.push(error) },
  );
  void writer.write(message(1));
  await writer.flush();
  isFull = true;
  void writer.write(message(2));
  await expect(writer.flush()).rejects.toBe(full);
  expect(() => writer.write(message(3))).toThrow(full);
  await expect(writer.close()).rejects.toBe(full);
  expect(errors).toEqual([full]);
  expect(await eventsOf(path)).toEqual([message(1)]);
});

test("a file is replaced only with overwrite", async () => {
  const path = await temporaryPath();
  await writeFile(path, "precious");
  await expect(createRecordingFile(path)).rejects.toThrow(/exists; choose another name/);
  expect(await readFile(path, "utf8")).toBe("precious");
  await (await createRecordingFile(path, { overwrite: true })).close();
  expect((await openRecording(path)).info).toMatchObject({ isComplete: true, messageCount: 0 });
  await expect(createRecordingFile(`${path}.d/a.mcap`)).rejects.toThrow(/^cannot write .*ENOENT/);
});

test("times never decrease, a wrong time is refused, and payloads are copied", async () => {
  const path = await temporaryPath();
  const file = await createRecordingFile(path);
  const first = message(5);
  void file.write(first);
  first.payload.fill(0);
  void file.write(message(4));
  expect(() => file.write(message(Number.NaN))).toThrow(UsageError);
  await file.close();
  expect(() => file.write(message(6))).toThrow(ClosedError);
  expect(await eventsOf(path)).toEqual([message(5), { ...message(4), timeMs: startMs + 5 }]);
});

test("a large index leaves no temporary file, and byteCount foresees its size", {
  tags: "long",
}, async () => {
  const path = await temporaryPath();
  const file = await createRecordingFile(path);
  for (let at = 0; at < 30_000; at += 1) {
    void file.write(message(at, { topic: `dev.T${at % 1_000}.json` }));
    if (at % 1_000 === 999) await file.flush();
  }
  const estimate = file.byteCount;
  await file.close();
  expect(file.byteCount).toBe((await stat(path)).size);
  expect(estimate / file.byteCount).toBeCloseTo(1, 1);
  expect(await readdir(dirname(path))).toEqual(["test.mcap"]);
  const { info } = await openRecording(path, { verify: true });
  expect(info).toMatchObject({ isComplete: true, messageCount: 30_000 });
});

test("viewers get the schema of each protobuf message, and after a repair that of its sender", async () => {
  const topic = "dev.brewery.Reading.protobuf";
  const sent = (sender) => message(0, { topic, sender });
  const type = (sender) => ({
    kind: "type",
    timeMs: startMs,
    topic,
    sender,
    schema: { notation: "protobuf", text: "", typeName: sender, descriptorSet: btoa(sender) },
  });
  const schemasOf = async (path) => {
    const zstd = await loadZstd();
    const decompressHandlers = { zstd: (bytes, size) => zstd.decompress(bytes, Number(size)) };
    const reader = new McapStreamReader({ decompressHandlers });
    reader.append(await readFile(path));
    const [schemas, channels, found] = [new Map(), new Map(), []];
    for (let record = reader.nextRecord(); record; record = reader.nextRecord()) {
      if (record.type === "Schema") schemas.set(record.id, record.name);
      if (record.type === "Channel") channels.set(record.id, schemas.get(record.schemaId));
      if (record.type === "Message" && record.channelId > 0)
        found.push(channels.get(record.channelId));
    }
    return found;
  };
  const path = await temporaryPath();
  const withSchema = (version) => ({ ...sent("both"), schema: type(version).schema });
  const events = [withSchema("old"), withSchema("new"), sent("late")];
  await writeChunks(path, events, [type("late"), sent("late")]);
  expect((await schemasOf(path)).slice(0, 2)).toEqual(["old", "new"]);
  expect(await eventsOf(path)).toMatchObject([...events, type("late"), sent("late")]);
  await repairRecording(path, `${path}.copy`);
  expect(await schemasOf(`${path}.copy`)).toEqual(["old", "new", "late", "late"]);
});
