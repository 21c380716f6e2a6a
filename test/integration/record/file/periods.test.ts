import { copyFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { createRecorder, openRecording } from "../../../../src/record/index.ts";
import { eventsOf, message, startMs, temporaryPath } from "../../../support/recording-files.ts";
import { storedPath } from "../../../support/stored/files.ts";

const in1970 = 60_000 - startMs;
const in2200 = Date.UTC(2200, 0) - startMs;
const at = (offsetMs) => message(offsetMs, { sequence: 1 });

test("a jump within a chunk of 0.3 hides no reading", async () => {
  const path = storedPath("0.3", "clock-jumps.mcap");
  expect((await openRecording(path)).info).toMatchObject({ firstMs: startMs, lastMs: startMs + 2 });
  expect(await eventsOf(path, { fromMs: startMs + 1, toMs: startMs + 1 })).toEqual([at(1)]);
  const payloads = (await eventsOf(path)).map(({ payload }) => payload);
  expect(payloads).toEqual([in1970, in1970 + 1, 0, 1, 2, in2200].map((each) => at(each).payload));
});

test("a file is being written only while a recorder has its name", async () => {
  const path = await temporaryPath();
  const filesOf = async (each) => (await openRecording(each)).info.files;
  const recorder = await createRecorder({ path });
  const copy = await temporaryPath();
  await copyFile(path, copy);
  expect(await filesOf(path)).toMatchObject([{ isComplete: false, isBeingWritten: true }]);
  expect(await filesOf(copy)).toMatchObject([{ isComplete: false, isBeingWritten: false }]);
  await recorder.close();
  await copyFile(copy, path);
  expect(await filesOf(path)).toMatchObject([{ isComplete: false, isBeingWritten: false }]);
});
