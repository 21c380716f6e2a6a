import { readFile, rm, truncate, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { csvOf } from "../../../test/support/exports.ts";
import { goldenEvents, goldenEventsAsRead } from "../../../test/support/record/golden-events.ts";
import {
  eventsOf,
  message,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../../test/support/recording-files.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { ClosedError, UsageError } from "../../util/errors.ts";
import { partPath } from "./part-names.ts";
import { openRecording } from "./recording.ts";
import { repairRecording } from "./repair.ts";
import { createRecordingFile } from "./writer.ts";

const snapshot = (event, offsetMs) => ({ ...event, timeMs: startMs + offsetMs, role: "snapshot" });

test("every kind of event is read back exactly, and selected by time and topic", async () => {
  const path = await temporaryPath();
  await writeChunks(path, goldenEvents);
  expect(await eventsOf(path)).toStrictEqual(goldenEventsAsRead);
  expect(await eventsOf(path, { toMs: startMs + 2 })).toEqual(goldenEventsAsRead.slice(0, 3));
  const selected = await eventsOf(path, { topics: ["dev.*.Done.>"] });
  expect(selected).toEqual([goldenEvents[0], goldenEvents[5], goldenEvents.at(-1)]);
});

test("fromMs begins with the programs, types, kept values and staleness of that moment", async () => {
  const path = await temporaryPath();
  await writeChunks(path, goldenEvents);
  const [program, a, type, b] = goldenEventsAsRead;
  const at = (offsetMs, event) => ({ ...event, timeMs: startMs + offsetMs });
  expect(await eventsOf(path, { fromMs: startMs + 50 })).toEqual([
    ...[program, type].map((event) => at(50, event)),
    snapshot(a, 50),
    snapshot(b, 50),
    ...goldenEvents.slice(7),
  ]);
  const [status, gone] = goldenEvents.slice(-2);
  expect(await eventsOf(path, { fromMs: startMs + 5_000 })).toEqual(
    [program, type, snapshot(b, 0), status, { ...gone, sinceMs: gone.timeMs }].map((event) =>
      at(5_000, event),
    ),
  );
});

test("a kept value keeps its schema and id in a checkpoint, in a repair and without a channel", async () => {
  const path = await temporaryPath();
  const [celsius, fahrenheit] = ["°C", "°F"].map((unit) => ({
    notation: "json-schema",
    text: JSON.stringify({ type: "number", unit }),
  }));
  const references = [
    { schemaId: idOfSchema(celsius), schema: celsius },
    { schema: fahrenheit },
    { schemaId: "0123456789abcdef" },
  ];
  // No channel can name a sender with a lone surrogate.
  const values = ["a1", "\ud800"].flatMap((sender) =>
    references.map((reference, at) => message(0, { sender, key: `${at}`, ...reference })),
  );
  const payload = new Uint8Array(100_000);
  const filler = Array.from({ length: 200 }, (_, at) =>
    message(1 + at, { topic: "dev.Filler.bytes", payload }),
  );
  await writeChunks(path, values, filler);
  await repairRecording(path, `${path}.copy`);
  const topics = [values[0].topic];
  expect(await eventsOf(`${path}.copy`, { topics })).toStrictEqual(values);
  const restored = await eventsOf(path, { fromMs: startMs + 199, topics });
  expect(restored).toEqual(values.map((each) => snapshot(each, 199)));
});

test("a recording tells a superseded value from a withdrawn one", async () => {
  const path = await temporaryPath();
  const events = [goldenEvents[8], { ...goldenEvents[8], isSuperseded: true }];
  await writeChunks(path, events);
  expect(await eventsOf(path)).toStrictEqual(events);
  expect((await csvOf(await eventsOf(path))).lines.join()).toMatch(/"withdrawn".*"superseded"/);
});

test("fromMs does not decode the chunks before the last checkpoint", async () => {
  const path = await temporaryPath();
  const payload = new Uint8Array(100_000);
  const filler = Array.from({ length: 400 }, (_, at) =>
    message(5_000 + at, { topic: "dev.Filler.bytes", payload }),
  );
  await writeChunks(path, goldenEvents, filler);
  const options = { fromMs: startMs + 5_398, topics: ["dev.brewery.>"] };
  const expected = await eventsOf(path, options);
  expect(expected.map(({ kind }) => kind)).toEqual([
    "program",
    "type",
    "message",
    "status",
    "program",
  ]);
  const bytes = await readFile(path);
  bytes[bytes.indexOf("zstd") + 30] ^= 0xff;
  await writeFile(path, bytes);
  expect(await eventsOf(path, options)).toEqual(expected);
  // Before the first checkpoint the damage matters, and is reported.
  const early = await eventsOf(path, { ...options, fromMs: startMs + 5_001 });
  expect(early).toMatchObject([{ reason: "damaged", count: goldenEvents.length }]);
  // A damaged checkpoint gives way to an earlier one, and a scan finds them too.
  bytes[bytes.indexOf("plexo.checkpoint", bytes.indexOf("plexo.checkpoint") + 1) + 80] ^= 0xff;
  await writeFile(path, bytes.subarray(0, -1));
  expect(await eventsOf(path, options)).toEqual(expected);
});

async function threeParts() {
  const path = await temporaryPath();
  const values = [10, 20, 30].map((offsetMs) => message(offsetMs, { key: `k${offsetMs}` }));
  for (const [at, value] of values.entries()) {
    const file = await createRecordingFile(partPath(path, at + 1));
    for (const old of values.slice(0, at)) void file.repeat(snapshot(old, value.timeMs - startMs));
    void file.write(value);
    await file.close();
  }
  return { path, values };
}

test("parts are read as one, without the state that each repeats", async () => {
  const { path, values } = await threeParts();
  await writeFile(path.replace(".mcap", ".20260301.mcap"), "not a part");
  expect(await eventsOf(path)).toEqual(values);
  expect(await eventsOf([3, 1, 2].map((number) => partPath(path, number)))).toEqual(values);
  expect((await openRecording(path)).info).toMatchObject({
    messageCount: 3,
    lastMs: startMs + 30,
    warnings: [],
  });
  for (const offsetMs of [25, 30]) {
    expect(await eventsOf(path, { fromMs: startMs + offsetMs })).toEqual([
      snapshot(values[0], offsetMs),
      snapshot(values[1], offsetMs),
      values[2],
    ]);
  }
});

test("a part gives its state if the previous one is missing or cut", async () => {
  const { path, values } = await threeParts();
  const third = [snapshot(values[0], 30), snapshot(values[1], 30), values[2]];
  await truncate(partPath(path, 2), 20);
  expect(await eventsOf(path)).toMatchObject([values[0], { status: "connection-lost" }, ...third]);
  await rm(partPath(path, 2));
  expect(await eventsOf(path)).toMatchObject([values[0], { status: "connection-lost" }, ...third]);
  const { warnings } = (await openRecording(path)).info;
  expect(warnings).toEqual([`1 part is missing before ${partPath(path, 3)}`]);
  await rm(partPath(path, 1));
  expect(await eventsOf(path)).toEqual(third);
  expect((await openRecording(path)).info.messageCount).toBe(3);
});

test("a file that hides parts causes a warning, unless they are read too", async () => {
  const { path } = await threeParts();
  await writeChunks(path, [message(40)]);
  expect((await openRecording(path)).info).toMatchObject({
    messageCount: 1,
    warnings: [expect.stringContaining(".part-00000")],
  });
  const all = [path, ...[1, 2, 3].map((number) => partPath(path, number))];
  expect((await openRecording(all)).info).toMatchObject({ messageCount: 4, warnings: [] });
});

test("files that overlap in time are refused", async () => {
  const [one, other] = [await temporaryPath(), await temporaryPath()];
  await writeChunks(one, [message(1), message(3)]);
  await writeChunks(other, [message(2)]);
  await expect(openRecording([one, other])).rejects.toThrow(/overlap in time/);
  await expect(openRecording([other, other])).rejects.toThrow(/overlap in time/);
});

test("a file that is being written is read as it was when it was opened", async () => {
  const path = await temporaryPath();
  const file = await createRecordingFile(path);
  void file.write(message(1));
  await file.flush();
  const recording = await openRecording(path);
  void file.write(message(2));
  await file.close();
  const events = [];
  for await (const event of recording.events()) events.push(event);
  expect(events).toEqual([message(1)]);
  expect(recording.info.isComplete).toBe(false);
});

test("wrong options are refused, and closing makes a reader fail rather than end early", async () => {
  const path = await temporaryPath();
  await writeChunks(path, [message(1)], [message(2)]);
  const recording = await openRecording(path);
  for (const options of [{ fromMs: 2, toMs: 1 }, { toMs: Number.NaN }, { topics: ["a.>.b"] }]) {
    expect(() => recording.events(options)).toThrow(UsageError);
  }
  const iterator = recording.events()[Symbol.asyncIterator]();
  await iterator.next();
  await recording.close();
  await expect(iterator.next()).rejects.toThrow(ClosedError);
  expect(() => recording.events()).toThrow(ClosedError);
});

test("fromMs finds its part although the clock of a later run was set back", async () => {
  const path = await temporaryPath();
  await writeChunks(partPath(path, 1), [message(1_000), message(2_000)]);
  await writeChunks(partPath(path, 2), [message(500)]);
  const all = await eventsOf(path);
  expect(all).toHaveLength(3);
  expect((await openRecording(path)).info.warnings.join()).toContain("the clock was set back");
  expect(await eventsOf(path, { fromMs: startMs + 1_500 })).toEqual([all[1]]);
  expect(await eventsOf(path, { toMs: startMs + 600 })).toEqual([message(500)]);
});
