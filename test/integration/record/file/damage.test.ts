import { chmod, readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { McapIndexedReader, McapWriter, TempBuffer } from "@mcap/core";
import { expect, test } from "vitest";
import { partPath } from "../../../../src/record/file/part-names.ts";
import { openRecording } from "../../../../src/record/file/recording.ts";
import { repairRecording } from "../../../../src/record/file/repair.ts";
import { createRecorder } from "../../../../src/record/recorder/recorder.ts";
import { StoreError } from "../../../../src/util/errors.ts";
import { eventsOf, message, temporaryPath, writeChunks } from "../../../support/recording-files.ts";

const chunks = [[message(1)], [message(2, { key: "A" }), message(3)], [message(4)]];

/** Three chunks, with their places as @mcap/core finds them. */
async function smallFile() {
  const path = await temporaryPath();
  await writeChunks(path, ...chunks);
  const bytes = await readFile(path);
  const reader = await McapIndexedReader.Initialize({
    readable: new TempBuffer(Uint8Array.from(bytes)),
  });
  const starts = reader.chunkIndexes.map((each) => Number(each.chunkStartOffset));
  const ends = reader.chunkIndexes.map((each) => Number(each.chunkStartOffset + each.chunkLength));
  const dataEnd = ends[2] + Number(reader.chunkIndexes[2].messageIndexLength);
  return { path, bytes, starts, ends, dataEnd };
}

function flipped(bytes, at) {
  const copy = Buffer.from(bytes);
  copy[at] ^= 0x55;
  return copy;
}

async function read(path, options?) {
  const recording = await openRecording(path, options);
  const events = [];
  for await (const batch of recording.batches()) events.push(...batch);
  return { info: recording.info, events };
}

/** Runs 32 checks at a time, each with its own file, since they mostly wait for the system. */
async function forEachOffset(path, [start, end], check) {
  const lanes = Array.from({ length: 32 }, async (_, lane) => {
    for (let at = start + lane; at < end; at += 32) await check(at, `${path}.${lane}`);
  });
  await Promise.all(lanes);
}

test("a file cut at any byte opens with all its whole chunks", async () => {
  const { path, bytes, ends } = await smallFile();
  await forEachOffset(path, [0, bytes.length], async (length, copy) => {
    await writeFile(copy, bytes.subarray(0, length));
    const { info, events } = await read(copy);
    const expected = chunks.filter((_, at) => ends[at] <= length).flat();
    expect({ length, events }).toEqual({ length, events: expected });
    expect(info).toMatchObject({ isComplete: false, messageCount: expected.length, lostCount: 0 });
  });
});

test.each(["with", "without"])(
  "a wrong byte anywhere in a file %s an index costs at most its chunk, and never silently",
  { tags: "long", timeout: 600_000 },
  async (form) => {
    const { path, bytes, starts, ends, dataEnd } = await smallFile();
    const whole = form === "with" ? bytes : bytes.subarray(0, dataEnd);
    const start = bytes.indexOf("formatVersion") + 18;
    await forEachOffset(path, [start, whole.length], async (at, copy) => {
      await writeFile(copy, flipped(whole, at));
      const { info, events } = await read(copy, { verify: true });
      const messages = events.filter(({ kind }) => kind === "message");
      expect({ at, isComplete: info.isComplete }).toEqual({ at, isComplete: false });
      const isHit = (index) => at >= starts[index] && at < ends[index];
      const expected = chunks.filter((_, index) => messages.length === 4 || !isHit(index)).flat();
      expect({ at, messages }).toEqual({ at, messages: expected });
      if (messages.length === 4) return;
      const isReported = events.some(({ reason }) => reason === "damaged") && info.lostCount > 0;
      expect({ at, isReported }).toEqual({ at, isReported: true });
    });
  },
);

test("a chunk that claims a huge size is damage", async () => {
  const { path, bytes, starts } = await smallFile();
  for (const [field, size] of [
    [1, 2n ** 62n],
    [25, 2n ** 62n],
    [25, 2n ** 28n],
    [41 + 4, 2n ** 40n],
  ]) {
    const copy = Buffer.from(bytes);
    copy.writeBigUInt64LE(size, starts[1] + field);
    await writeFile(path, copy);
    expect(await eventsOf(path)).toMatchObject([
      message(1),
      { reason: "damaged", count: 2 },
      message(4),
    ]);
  }
});

test("repair keeps the whole chunks and the loss, and leaves the original", async () => {
  const { path, bytes, ends, dataEnd } = await smallFile();
  const damaged = flipped(bytes, ends[1] - 5).subarray(0, dataEnd + 3);
  await writeFile(path, damaged);
  const info = await repairRecording(path, `${path}.new`);
  expect(info).toMatchObject({ isComplete: true, losses: [{ reason: "damaged", count: 2 }] });
  expect(await eventsOf(`${path}.new`)).toEqual(await eventsOf(path));
  await expect(repairRecording(path, path)).rejects.toThrow(/exists/);
  expect(await readFile(path)).toEqual(damaged);
  expect(await repairRecording(path, path, { overwrite: true })).toMatchObject({ messageCount: 2 });
});

test("a failed repair leaves nothing behind", async () => {
  const { path, bytes } = await smallFile();
  const signal = AbortSignal.abort(new Error("stopped"));
  await expect(repairRecording(path, `${path}.new`, { signal })).rejects.toThrow("stopped");
  await expect(repairRecording(path, path, { signal, overwrite: true })).rejects.toThrow("stopped");
  expect(await readdir(dirname(path))).toEqual(["test.mcap"]);
  expect(await readFile(path)).toEqual(bytes);
});

test("other files are refused with the reason", async () => {
  const { path, bytes } = await smallFile();
  const later = Buffer.from(bytes);
  later.write("2", bytes.indexOf("formatVersion") + 17);
  const foreign = new TempBuffer();
  const writer = new McapWriter({ writable: foreign });
  await writer.start({ profile: "ros2", library: "other" });
  await writer.end();
  for (const [content, reason] of [
    [later, /has format version 2, and this plexo reads up to 1; update plexo/],
    [foreign.get(), /is an MCAP file, but plexo did not write it/],
    ["time,celsius\n", /is not an MCAP file/],
  ]) {
    await writeFile(path, content);
    await expect(openRecording(path)).rejects.toThrow(reason);
  }
  await expect(openRecording(`${path}.none`)).rejects.toThrow(StoreError);
  await expect(openRecording(dirname(path))).rejects.toThrow(/is not a file/);
});

test("repair does not replace the file of a running recorder, but an earlier part", async () => {
  const { path: source } = await smallFile();
  const [path, parted] = [await temporaryPath(), await temporaryPath()];
  await writeChunks(partPath(parted, 1), [message(1)]);
  const recorders = [
    await createRecorder({ path }),
    await createRecorder({ path: parted, partMs: 1e9 }),
  ];
  const replace = (target: string) => repairRecording(source, target, { overwrite: true });
  await expect(replace(path)).rejects.toThrow(/is recording there/);
  await expect(replace(partPath(parted, 2))).rejects.toThrow(/is recording there/);
  expect(await replace(partPath(parted, 1))).toMatchObject({ messageCount: 4 });
  for (const recorder of recorders) await recorder.close();
  expect(await replace(path)).toMatchObject({ messageCount: 4 });
});

test.skipIf(process.platform === "win32")(
  "repair keeps a file's mode, and replaces no link",
  async () => {
    const { path } = await smallFile();
    await chmod(path, 0o600);
    await repairRecording(path, path, { overwrite: true });
    expect((await stat(path)).mode & 0o777).toBe(0o600);
    await symlink(path, `${path}.link`);
    const repaired = repairRecording(path, `${path}.link`, { overwrite: true });
    await expect(repaired).rejects.toThrow(/not a regular file/);
  },
);
