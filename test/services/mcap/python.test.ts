import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { promisify } from "node:util";
import { createRecorder, repairRecording } from "plexo/record";
import { beforeAll, expect, test } from "vitest";
import { goldenEvents } from "../../support/record/golden-events.ts";
import {
  message,
  reading,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../support/recording-files.ts";
import { setUpMcap } from "../../support/set-up/mcap.ts";

let python;
beforeAll(async () => {
  ({ python } = await setUpMcap());
});

async function read(...args) {
  const script = "test/services/interop/peers/mcap/read.py";
  const { stdout } = await promisify(execFile)(python, [script, ...args], { maxBuffer: 2 ** 28 });
  return JSON.parse(stdout);
}

const hexOf = (bytes) => Buffer.from(bytes).toString("hex");
const nanoseconds = (offsetMs) => String(BigInt(startMs) * 1_000_000n + BigInt(offsetMs * 1e6));

test("Python reads every kind of event, by the index and as a stream, with valid CRCs", async () => {
  const path = await temporaryPath();
  await writeChunks(path, goldenEvents.slice(0, 6), goldenEvents.slice(6));
  const found = await read(path);
  expect(found.streamed).toEqual(found.indexed);
  expect(found).toMatchObject({
    messageCount: goldenEvents.length,
    indexedCount: goldenEvents.length,
    metadata: { plexo: { formatVersion: "1" } },
    attachments: ["plexo.contents"],
  });
  const expected = goldenEvents.map((event) => {
    if (event.kind !== "message") {
      return { topic: "plexo events", hex: hexOf(JSON.stringify(event)) };
    }
    return { topic: event.topic, sender: event.sender ?? null, hex: hexOf(event.payload) };
  });
  expect(found.indexed).toMatchObject(expected);
  expect(found.indexed).toContainEqual(
    expect.objectContaining({
      topic: reading,
      encoding: "json",
      schema: "jsonschema",
      sequence: 7,
      logTime: nanoseconds(20.25),
      publishTime: nanoseconds(19.5),
    }),
  );
});

test("Python seeks in a file with checkpoints, whose chunk indexes did not fit in memory", async () => {
  const path = await temporaryPath();
  const payload = new Uint8Array(500);
  const chunks = Array.from({ length: 40 }, (_, chunk) =>
    Array.from({ length: 1_000 }, (__, at) =>
      message(chunk * 1_000 + at, { topic: `dev.T${at}.bytes`, payload }),
    ),
  );
  await writeChunks(path, ...chunks);
  const found = await read(path, nanoseconds(39_990));
  expect(found.indexed.map(({ sequence }) => sequence)).toEqual(
    Array.from({ length: 10 }, (_, at) => 39_990 + at),
  );
  expect(found.indexedCount).toBe(40_000);
  expect(found.attachments).toContain("plexo.checkpoint");
});

test("Python refuses a cut file, and reads it after repair", async () => {
  const path = await temporaryPath();
  await writeChunks(path, [message(1)], [message(2)], [message(3)]);
  const bytes = await readFile(path);
  await writeFile(path, bytes.subarray(0, bytes.indexOf("plexo.contents") - 70));
  await expect(read(path)).rejects.toThrow(/Traceback/);
  await repairRecording(path, `${path}.whole`);
  const { indexed } = await read(`${path}.whole`);
  expect(indexed.map(({ sequence }) => sequence)).toEqual([1, 2]);
});

test("Python reads a part that a logger has packed", async () => {
  const path = await temporaryPath("log.mcap");
  const recorder = await createRecorder({ path, totalBytesMax: 1e9 });
  for (const at of [0, 1, 2]) await recorder.write(message(1_000 * at, { key: "T1" }));
  await recorder.close();
  const found = await read(recorder.status.path);
  expect(found.streamed).toEqual(found.indexed);
  expect(found).toMatchObject({ indexedCount: 3, metadata: { plexo: { packed: "4" } } });
});
