import { copyFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { createRecorder, openRecording } from "../../../../src/tools/record/index.ts";
import { eventsOf, message, startMs, temporaryPath } from "../../../support/recording-files.ts";
import { ReleasedPackage } from "../../../support/released-package.ts";

const in1970 = 60_000 - startMs;
const in2200 = Date.UTC(2200, 0) - startMs;
const at = (offsetMs) => message(offsetMs, { sequence: 1 });

test("a jump within a chunk of an earlier version hides no reading", async () => {
  const released = new ReleasedPackage("4bf95755");
  onTestFinished(() => released.remove());
  const path = await temporaryPath();
  const file = await (await released.load("record/index")).createRecordingFile(path);
  for (const offsetMs of [in1970, in1970 + 1, 0, 1, 2, in2200]) void file.write(at(offsetMs));
  await file.close();
  expect((await openRecording(path)).info).toMatchObject({ firstMs: startMs, lastMs: startMs + 2 });
  expect(await eventsOf(path, { fromMs: startMs + 1, toMs: startMs + 1 })).toEqual([at(1)]);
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
