import { readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import fc from "fast-check";
import { expect, test } from "vitest";
import { has } from "../../../test/support/platform.ts";
import {
  eventsOf,
  message,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../../test/support/recording-files.ts";
import { tries } from "../../../test/support/tries.ts";
import { StoreError, UsageError } from "../../util/errors.ts";
import { partPath } from "./part-names.ts";
import { openRecording } from "./recording.ts";
import { createRecordingFile } from "./writer.ts";

const hourMs = 3_600_000;
const in1970 = 60_000 - startMs;
const in2200 = Date.UTC(2200, 0) - startMs;
const at = (offsetMs, fields = {}) => message(offsetMs, { sequence: 1, ...fields });

async function logOf(...parts) {
  const path = await temporaryPath();
  for (const [index, events] of parts.entries()) {
    await writeChunks(partPath(path, index + 1), events);
  }
  return path;
}

async function all(events) {
  const list = [];
  for await (const event of events) list.push(event);
  return list;
}

test("a span gives exactly its messages, however the clock steps", { tags: "long" }, async () => {
  const hour = fc.nat(12).map((count) => count * hourMs);
  const offset = fc.oneof({ arbitrary: hour, weight: 5 }, fc.constantFrom(in1970, in2200));
  const some = (each) => fc.array(each, { minLength: 1, maxLength: 4 });
  const bound = fc.option(
    fc.nat(26).map((count) => startMs + ((count - 1) * hourMs) / 2),
    { nil: undefined },
  );
  const property = fc.asyncProperty(
    fc.array(fc.record({ offsets: some(offset), isCut: fc.boolean() }), {
      minLength: 1,
      maxLength: 7,
    }),
    fc.array(fc.tuple(bound, bound), { minLength: 8, maxLength: 8 }),
    async (runs, spans) => {
      let sequence = 0;
      // Only a recorder leaves cut parts, and it begins another at a step back.
      for (const { offsets, isCut } of runs.slice(0, -1)) if (isCut) offsets.sort((a, b) => a - b);
      const parts = runs.map(({ offsets }) =>
        offsets.map((each) => at(each, { key: `k${sequence % 3}`, sequence: ++sequence })),
      );
      const path = await logOf(...parts);
      for (const [index, { isCut }] of runs.entries()) {
        const part = partPath(path, index + 1);
        if (isCut) await writeFile(part, (await readFile(part)).subarray(0, -1));
      }
      for (const span of spans) {
        const [fromMs, toMs] = span[0] > span[1] ? span.toReversed() : span;
        const isInside = ({ timeMs }) => !(timeMs < fromMs || timeMs > toMs);
        const events = await eventsOf(path, { fromMs, toMs });
        const quick = await openRecording(path, { span: () => ({ fromMs, toMs }) });
        expect(await all(quick.events({ fromMs, toMs }))).toEqual(events);
        const messages = events.filter(({ role }) => role === "message");
        expect(messages).toMatchObject(parts.flat().filter(isInside));
        expect(events.every(isInside)).toBe(true);
        for (const [index, { timeMs, clockStepMs }] of events.entries()) {
          if (timeMs < events[index - 1]?.timeMs) expect(clockStepMs).toBeLessThan(0);
        }
      }
    },
  );
  await fc.assert(property, { numRuns: tries(8) });
});

test.each([
  ["a run ends far ahead", [0, in2200], [hourMs, 2 * hourMs]],
  ["the last run ends far ahead", [0], [2 * hourMs, in2200]],
  ["each run starts in 1970", [in1970, 0], [in1970, 2 * hourMs]],
  ["the last run is still in 1970", [0, 2 * hourMs], [in1970]],
  ["a clock that was ahead is corrected", [5 * hourMs, 0], [2 * hourMs]],
])("the span of a log has its true times if %s", async (_, ...runs) => {
  const { info } = await openRecording(await logOf(...runs.map((run) => run.map((ms) => at(ms)))));
  expect(info).toMatchObject({ firstMs: startMs, lastMs: startMs + 2 * hourMs });
  expect(info.warnings[0]).toMatch(/^the clock (was set back|jumped) from /);
});

test("with a span, only its parts are opened, and other times are refused", async () => {
  const runs = Array.from({ length: 12 }, (_, hour) => [at(hour * hourMs), at(hour * hourMs + 1)]);
  const path = await logOf(...runs);
  await truncate(partPath(path, 1), (await readFile(partPath(path, 1))).length - 1);
  const recording = await openRecording(path, { span: ({ lastMs }) => ({ fromMs: lastMs - 1 }) });
  const { info } = recording;
  expect(info).toMatchObject({ firstMs: startMs, lastMs: startMs + 11 * hourMs + 1 });
  expect(info).toMatchObject({ messageCount: 4, isComplete: true });
  expect(await all(recording.events({ fromMs: info.lastMs - 1 }))).toEqual(runs[11]);
  expect(() => recording.events()).toThrow(UsageError);
});

test("a long summary that is damaged costs no event", { tags: "long" }, async () => {
  const path = await temporaryPath();
  const events = Array.from({ length: 200 }, (_, count) => at(count, { sender: `${count}` }));
  await writeChunks(path, events);
  const bytes = await readFile(path);
  bytes[bytes.lastIndexOf("sender")] ^= 0xff;
  await writeFile(path, bytes);
  expect(await eventsOf(path)).toEqual(events);
  expect((await openRecording(path, { verify: true })).info.isComplete).toBe(false);
});

test("a reported step ahead is stored, also at the start of a part", async () => {
  const events = [at(0), at(hourMs, { clockStepMs: 60_000 }), at(2 * hourMs, { clockStepMs: 5e3 })];
  const path = await logOf(events.slice(0, 2), events.slice(2));
  expect(await eventsOf(path)).toStrictEqual(events);
  expect((await openRecording(path)).info.periods).toEqual(
    events.map(({ timeMs }) => ({ firstMs: timeMs, lastMs: timeMs })),
  );
});

test("what happens while the clock is outside the span reaches the state afterwards", async () => {
  const [a, b] = [at(0, { key: "a" }), at(1, { key: "b" })];
  const { topic, sender } = a;
  const withdrawal = { kind: "status", topic, sender, key: "a", status: "withdrawn" };
  const wrong = [{ ...withdrawal, timeMs: 5 }, at(in1970, { key: "b" })];
  const path = await logOf([a, b, ...wrong, at(hourMs)]);
  expect(await eventsOf(path, { fromMs: startMs })).toMatchObject([
    a,
    b,
    ...["a", "b"].map((key) => ({ key, status: "connection-lost", timeMs: startMs + 1 })),
    { ...withdrawal, timeMs: startMs + hourMs },
    { key: "b", role: "snapshot", payload: wrong[1].payload, timeMs: startMs + hourMs },
    at(hourMs),
  ]);
});

test("a part that is deleted after opening is a loss, and the next part gives the state", async () => {
  const path = await logOf([at(0, { key: "a" }), at(1)]);
  const file = await createRecordingFile(partPath(path, 2));
  const snapshot = at(2, { key: "a", role: "snapshot" });
  void file.repeat(snapshot);
  void file.write(at(2));
  await file.close();
  const recording = await openRecording(path);
  await rm(partPath(path, 1));
  const loss = { kind: "loss", timeMs: startMs, count: 2, reason: "deleted" };
  expect(await all(recording.events())).toEqual([loss, snapshot, at(2)]);
});

test("a part that is packed after opening gives the same events, and another file is refused", async () => {
  const [path, packed] = [await temporaryPath(), await temporaryPath()];
  const events = [at(1), at(2), at(3), at(4)];
  await writeChunks(partPath(path, 1), [events[0]], [events[1]]);
  const open = await createRecordingFile(partPath(path, 2));
  void open.write(events[2]);
  await open.flush();
  const [recording, other] = [await openRecording(path), await openRecording(path)];
  const reading = other.events()[Symbol.asyncIterator]();
  await reading.next();
  const readRest = () => all({ [Symbol.asyncIterator]: () => reading });
  // On Windows, the packer has to wait until the reader has left the part.
  const rest = has["renames over open files"] ? undefined : await readRest();
  void open.write(events[3]);
  await open.close();
  for (const number of [1, 2]) {
    await writeChunks(packed, events.slice(2 * number - 2, 2 * number));
    await rename(packed, partPath(path, number));
  }
  expect(await all(recording.events())).toEqual(events.slice(0, 3));
  expect(rest ?? (await readRest())).toEqual(events.slice(1, 3));
  await writeChunks(packed, [at(7), at(8)]);
  await rename(packed, partPath(path, 1));
  await expect(all(recording.events())).rejects.toThrow(StoreError);
});
