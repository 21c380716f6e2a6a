/**
 * Finds out what the earlier runs of a log have written, without reading all of it. A checkpoint beside
 * the parts has the ledger at one place in the log, and the events after that place complete it.
 */

import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { fileExists, LargeFile, peekAt, writeAtomically } from "../../io/large-file.ts";
import { removeFile } from "../../io/part-files.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { bytesOfJson, jsonOfBytes } from "../file/bytes.ts";
import { loadZstd } from "../file/compression.ts";
import { list, number, object, text } from "../file/event-json.ts";
import { Part } from "../file/part.ts";
import { parsePartPath } from "../file/part-names.ts";
import { findParts } from "../recorder/destination.ts";
import type { Ledger, SavedLedger } from "./ledger.ts";
import type { Range } from "./ranges.ts";

interface Checkpoint extends SavedLedger {
  /** The ledger covers at least the events before this time in the part with this number. */
  readonly part: number;
  readonly timeMs: number;
}

/** How much of the end of a part is read where no checkpoint gives the place. */
const tailMs = 60_000;
/** A stream may redeliver a message after this many short runs. */
const tailPartCount = 8;

export class EarlierRuns {
  readonly #path: string;
  /** Oldest first. */
  readonly #parts: readonly { readonly path: string; readonly number: number }[];
  readonly #warn: (text: string) => void;
  #checkpoint: Checkpoint | undefined;

  /** @param firstPath The first file of this run. @returns Undefined unless that is a part. */
  static async find(
    firstPath: string,
    warn: (text: string) => void,
  ): Promise<EarlierRuns | undefined> {
    const first = parsePartPath(firstPath);
    if (first === undefined) return undefined;
    const parts = (await findParts(first.stem)).filter((part) => part.number < first.number);
    const runs = new EarlierRuns(`${first.stem}.sequences.json`, parts, warn);
    await runs.#readCheckpoint();
    return runs;
  }

  private constructor(
    path: string,
    parts: readonly { path: string; number: number }[],
    warn: (text: string) => void,
  ) {
    this.#path = path;
    this.#parts = parts;
    this.#warn = warn;
  }

  get hasCheckpoint(): boolean {
    return this.#checkpoint !== undefined;
  }

  async restore(ledger: Ledger): Promise<void> {
    const replay = (event: MonitorEvent): void => ledger.replay(event);
    const checkpoint = this.#checkpoint;
    if (checkpoint !== undefined) {
      ledger.restore(checkpoint);
      for (const part of this.#parts.filter((each) => each.number >= checkpoint.part)) {
        const fromMs = part.number === checkpoint.part ? checkpoint.timeMs : undefined;
        await this.#read(part.path, () => fromMs, replay);
      }
      return;
    }
    // Only what is newer than the log's last event is certainly not in the log.
    for (const { path } of this.#parts.toReversed()) {
      const sinceMs = await this.#read(path, (endMs) => endMs - tailMs, replay);
      if (sinceMs !== undefined) return ledger.restore({ sinceMs, sources: [] });
    }
  }

  /** Reads the ends of the last parts. @param startPart Returns the consumer of one part's events. */
  async readTails(startPart: () => (event: MonitorEvent) => void): Promise<void> {
    for (const { path } of this.#parts.slice(-tailPartCount))
      await this.#read(path, (endMs) => endMs - tailMs, startPart());
  }

  /** Call it once the disk has all that the ledger covers. @throws {StoreError} (rejects) */
  async save(ledger: SavedLedger, partPath: string, timeMs: number): Promise<void> {
    const checkpoint: Checkpoint = {
      part: parsePartPath(partPath)?.number ?? 0,
      timeMs,
      ...ledger,
    };
    await writeAtomically(this.#path, { overwrite: true }, async (path) => {
      const file = await LargeFile.create(path, true);
      try {
        await file.append([bytesOfJson(checkpoint)]);
        await file.sync();
      } finally {
        await file.close();
      }
    });
  }

  async #readCheckpoint(): Promise<void> {
    if (!(await fileExists(this.#path))) return;
    try {
      const bytes = await peekAt(this.#path, (file) => file.read(0, file.byteCount));
      const checkpoint = checkpointOfJson(jsonOfBytes(bytes));
      // Otherwise its parts were deleted, and this is a new log.
      if (this.#parts.some((part) => part.number >= checkpoint.part)) this.#checkpoint = checkpoint;
      else await removeFile(this.#path);
    } catch (cause) {
      this.#warn(`${this.#path} is ignored, so older gaps stay in the log: ${reasonOf(cause)}`);
    }
  }

  /** @returns The time of the part's last event; undefined if it is empty or unreadable. */
  async #read(
    path: string,
    startOf: (endMs: number) => number | undefined,
    consume: (event: MonitorEvent) => void,
  ): Promise<number | undefined> {
    try {
      const part = await Part.open(path, await loadZstd(), {});
      if (part.all.isEmpty) return undefined;
      for await (const { events } of part.chunks(startOf(part.all.endMs), Infinity, true)) {
        for (const event of events) consume(event);
        await nextImmediate();
      }
      return part.all.endMs;
    } catch (cause) {
      // The recorder deletes its oldest parts.
      if (await fileExists(path))
        this.#warn(`the messages of ${path} may be logged again: ${reasonOf(cause)}`);
      return undefined;
    }
  }
}

/** @throws {TypeError} if a field has the wrong type. */
function checkpointOfJson(value: unknown): Checkpoint {
  const json = object(value);
  const sources = list(json["sources"])
    .map(object)
    .map((each) => ({
      topic: text(each["topic"]),
      sender: text(each["sender"]),
      historyMs: number(each["historyMs"]),
      program: text(each["program"]),
      onlineAtMs: number(each["onlineAtMs"]),
      isFromStream: each["isFromStream"] === true,
      logged: list(each["logged"]).map(rangeOfJson),
      settled: list(each["settled"]).map(rangeOfJson),
      latest: number(each["latest"]),
      owedFrom: number(each["owedFrom"]),
    }));
  const [part, timeMs] = [number(json["part"]), number(json["timeMs"])];
  return { part, timeMs, sinceMs: number(json["sinceMs"]), sources };
}

function rangeOfJson(value: unknown): Range {
  const [first, last, firstMs, lastMs] = list(value);
  return [number(first), number(last), number(firstMs), number(lastMs)];
}
