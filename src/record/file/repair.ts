/**
 * Copies what can be read of a file into a complete one.
 *
 * Protocol Buffers messages without a schema id that precede their sender's description by over a
 * second get their schema for viewers only in this copy.
 */

import { idOfSchema } from "../../core/schema-identity.ts";
import type { MonitorEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import { systemClock } from "../../io/clock.ts";
import { lockFileName } from "../../io/file-name-lock.ts";
import { scheduleImmediate } from "../../io/immediate.ts";
import { fileExists, writeAtomically } from "../../io/large-file.ts";
import { absolutePath } from "../../io/part-files.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { StoreError } from "../../util/errors.ts";
import { bytesOfJson } from "./bytes.ts";
import type { DecodedChunk } from "./chunk-decoder.ts";
import { addToCrc, loadZstd } from "./compression.ts";
import { lockNameOf, Part } from "./part.ts";
import { openRecording } from "./recording.ts";
import type { RecordingInfo } from "./types.ts";
import { createWriter } from "./writer.ts";

const slowBytesPerMs = 50;
/** The slow compression pays only for messages up to this mean size. */
const smallBytes = 500;
const sliceCount = 32;
const sliceMs = 5;
/** Beyond this, messages that precede their type get no schema for viewers. */
const typesMax = 10_000;

/** Options of `repairRecording`. */
export interface RepairOptions {
  /** Replaces an existing `target`, which may be the original. Default: false. */
  readonly overwrite?: boolean | undefined;
  /** Stops the repair, and removes the unfinished copy. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Writes the whole chunks of a cut or damaged file into `target`, with an index. Damage becomes a `loss`
 * event with the reason `damaged`. An existing `target` is replaced only when the copy is complete.
 * @returns The description of `target`.
 * @throws {UsageError} if `target` exists, unless `overwrite` is set.
 * @throws {StoreError} if a file cannot be read or written, or a recorder is writing `target`.
 */
export async function repairRecording(
  path: string,
  target: string,
  options: RepairOptions = {},
): Promise<RecordingInfo> {
  for (const each of [path, target]) {
    if (typeof each !== "string") throw wrongArgument("the path of a recording", each, "a string");
  }
  checkOptions("repairRecording", options, { overwrite: "a boolean", signal: "an AbortSignal" });
  if (options.overwrite) await checkNotRecording(target);
  await rewrite(path, target, options);
  return (await openRecording(target)).info;
}

interface RewriteLimits {
  /** Fails if more events are damaged, since the copy lacks their bytes. */
  readonly damagedMax?: number;
  /** Rollups do not make the copy larger than this. */
  readonly bytesMax?: number;
}

/** Writes the events of `path` in large chunks, with rollups, and reads the copy again before it gets its name. */
export async function rewrite(
  path: string,
  target: string,
  { overwrite = false, signal }: RepairOptions,
  { damagedMax = Infinity, bytesMax = Infinity }: RewriteLimits = {},
): Promise<void> {
  const zstd = await loadZstd();
  const { RollupBuilder } = await import("../rollup/builder.ts");
  await writeAtomically(target, { overwrite }, async (temporaryPath) => {
    const part = await Part.open(path, zstd, { signal });
    const types = new Map<string, TypeEvent>();
    let damagedCount = 0;
    const expected = await digestOf(part, signal, (event) => {
      if (event.kind === "loss" && event.reason === "damaged") damagedCount += event.count;
      if (damagedCount > damagedMax) throw new StoreError("it is damaged; see plexo repair");
      if (event.kind !== "type" || event.schema === undefined) return;
      const source = JSON.stringify([event.topic, event.sender]);
      if (!types.has(source) && types.size < typesMax) types.set(source, event);
    });
    const file = await createWriter(temporaryPath, true, {
      flushMs: Number.POSITIVE_INFINITY,
      wasCut: part.wasCut,
      packing: "packed",
      isDense: isSlow(part) && bytesOf(part) <= smallBytes * part.own.messageCount,
    });
    try {
      const rollups = new RollupBuilder(part);
      for (const type of types.values()) file.anticipate(type);
      for await (const { events, repeated } of chunksOf(part, signal)) {
        for (const event of events) {
          const wait = repeated.has(event) ? file.repeat(event) : file.write(event);
          if (wait !== undefined) await wait;
        }
        await rollups.add({ events, repeated });
      }
      for (const { widthMs, json } of rollups.finish()) file.addRollup(widthMs, json, bytesMax);
    } finally {
      await file.close();
    }
    const copy = await Part.open(temporaryPath, zstd, { signal });
    if (!copy.file.isComplete || (await digestOf(copy, signal)) !== expected) {
      throw new StoreError(`the copy of ${path} differs from it`, { details: { path } });
    }
    // A part that was deleted or moved meanwhile must not return.
    if (!(await fileExists(path))) throw new StoreError(`${path} is gone`, { details: { path } });
  });
}

/** Whether packing takes only a few percent of the time that the part spans. */
export function isSlow(part: Part): boolean {
  const spanMs = part.own.periods.reduce((sum, each) => sum + each.lastMs - each.firstMs, 1_000);
  return bytesOf(part) <= slowBytesPerMs * spanMs;
}

/** The size of its messages, with their headers. */
function bytesOf({ own }: Part): number {
  return own.info.topics.reduce((sum, topic) => sum + topic.byteCount, 50 * own.messageCount);
}

/** The events in slices, between which a recorder in this process gets its turn. */
async function* chunksOf(
  part: Part,
  signal: AbortSignal | undefined,
): AsyncGenerator<DecodedChunk> {
  let dueMs = 0;
  for await (const { events, repeated } of part.chunks(undefined, Number.POSITIVE_INFINITY)) {
    for (let at = 0; at < events.length; at += sliceCount) {
      signal?.throwIfAborted();
      yield { events: events.slice(at, at + sliceCount), repeated };
      if (systemClock.nowMs() < dueMs) continue;
      await new Promise<void>((resolve) => scheduleImmediate(resolve));
      dueMs = systemClock.nowMs() + sliceMs;
    }
  }
}

async function digestOf(
  part: Part,
  signal: AbortSignal | undefined,
  onEvent?: (event: MonitorEvent) => void,
): Promise<number> {
  let crc = 0;
  for await (const { events, repeated } of chunksOf(part, signal)) {
    for (const event of events) {
      onEvent?.(event);
      // The time of a damaged chunk is rounded, so the writer may have raised it.
      const timeMs = event.kind === "loss" ? 0 : event.timeMs;
      const schema = "schema" in event && event.schema ? idOfSchema(event.schema) : undefined;
      crc = addToCrc(crc, bytesOfJson({ ...event, timeMs, schema, payload: repeated.has(event) }));
      if (event.kind === "message") crc = addToCrc(crc, event.payload);
    }
  }
  return crc;
}

/** A recorder whose file is replaced would go on writing into a file without a name. */
async function checkNotRecording(path: string): Promise<void> {
  const name = await lockNameOf(path);
  if (name === undefined || !(await fileExists(path))) return;
  const lock = await lockFileName(absolutePath(name));
  if (typeof lock === "string") {
    throw new StoreError(`cannot replace ${path}: ${lock} is recording there`, {
      details: { path },
    });
  }
  lock();
}
