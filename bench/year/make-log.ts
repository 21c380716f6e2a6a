/** Generates the log of eight tanks, in the parts that `plexo serve --log` writes and packs. */
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createRecorder, openRecording, type RecordingInfo, repairRecording } from "plexo/record";
import * as z from "zod";
// oxlint-disable-next-line no-restricted-imports -- The file format has no entry point.
import { loadZstd } from "../../src/record/file/compression.ts";
// oxlint-disable-next-line no-restricted-imports -- The file format has no entry point.
import { partPath } from "../../src/record/file/part-names.ts";
import { cycleMs, readingOf, readingSchema, stepMs, Temperature, tankCount } from "./readings.ts";
import { shiftedPart } from "./shifted-part.ts";

const dayMs = 86_400_000;
/** The server ends a part after 10,000 events, which are about half a cycle. */
const cycleParts = 2;
const partMs = cycleMs / cycleParts;
const topic = Temperature.name;
const schema = { notation: "json-schema", text: JSON.stringify(z.toJSONSchema(readingSchema)) };

/** Generates the log unless `folder` has files. @throws {Error} if the log there is too old. */
export async function provideLog(folder: string, days: number): Promise<RecordingInfo> {
  const path = join(folder, "log.mcap");
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length === 0) await makeLog(path, days);
  await using recording = await openRecording(path);
  if (Date.now() - recording.info.lastMs < dayMs / 2) return recording.info;
  throw new Error(`the log in ${folder} lacks most of the last day; delete it`);
}

/** The log ends now. Its first three parts are recorded and packed, and the others are copies of the last two. */
async function makeLog(path: string, days: number): Promise<void> {
  const partCount = Math.ceil((days * dayMs) / partMs);
  await record(path, Date.now() - partCount * partMs, 1 + cycleParts);
  const zstd = await loadZstd();
  for (let original = 2; original < 2 + cycleParts; original += 1) {
    const part = await readFile(partPath(path, original));
    for (let cycle = 1; original + cycle * cycleParts <= partCount; cycle += 1) {
      const shift = { timeMs: cycle * cycleMs, sequence: (cycle * cycleMs) / stepMs };
      await writeFile(
        partPath(path, original + cycle * cycleParts),
        shiftedPart(part, shift, zstd),
      );
    }
  }
}

async function record(path: string, startMs: number, partCount: number): Promise<void> {
  const recorder = await createRecorder({ path, partMs, partOffsetMs: startMs % partMs });
  const sender = "a".repeat(16);
  const kept = { hasKeys: true, keyField: "tank", isDurable: false, keyCount: tankCount };
  const program = { id: sender, name: "cellar", host: "pi", status: "running" } as const;
  await recorder.write({ kind: "program", timeMs: startMs, ...program });
  const type = { topic, sender, schema, kept, answerTopic: undefined };
  await recorder.write({ kind: "type", timeMs: startMs, ...type });
  for (let sequence = 0; sequence < (partCount * partMs) / stepMs; sequence += 1) {
    const reading = readingOf(sequence);
    await recorder.write({
      kind: "message",
      timeMs: startMs + sequence * stepMs,
      topic,
      payload: Buffer.from(JSON.stringify(reading)),
      sender,
      sequence,
      key: reading.tank,
      sentAtMs: undefined,
      role: "message",
      schema,
    });
  }
  await recorder.close();
  for (let number = 1; number <= partCount; number += 1) {
    const part = partPath(path, number);
    const isUnpacked = (await readFile(part)).subarray(0, 128).includes("unpacked");
    if (isUnpacked) await repairRecording(part, part, { overwrite: true });
  }
}
