/**
 * Packs a logger's finished parts in the background, and completes those that a crash has cut.
 *
 * - A part that is packed, or has over 50 kB of messages a second, is rewritten only if it is cut.
 * - A part for which space is short is tried again after the next part.
 * - Windows cannot replace a part that a program has open, so the packer tries again after each
 *   later part and when it closes. After ten attempts it warns, and leaves the part to the next
 *   start.
 * - A part that is not packed within 10 s after the recorder stops is packed after the next start.
 */

import { systemClock } from "../../io/clock.ts";
import { isFileInUse, LargeFile } from "../../io/large-file.ts";
import { freeBytesBeside, sizeOf } from "../../io/part-files.ts";
import { Fields } from "../file/bytes.ts";
import { loadZstd } from "../file/compression.ts";
import { magic, names, type Packing, packingVersion, prefixBytes } from "../file/layout.ts";
import { Part } from "../file/part.ts";
import { unlessDamaged } from "../file/record-reader.ts";
import { isSlow, rewrite } from "../file/repair.ts";
import { type Destination, isDiskFull } from "./destination.ts";
import type { Settings } from "./options.ts";

/** What is not packed this long after `close` waits for the next start. */
const closeMs = 10_000;
/** Each attempt packs the whole part, so one that stays in use is left to the next start. */
const refusalsMax = 10;

interface WaitingPart {
  /** Whether this run wrote it. */
  readonly isOwn: boolean;
  /** How often it could not be replaced, because a program had it open. */
  refusalCount: number;
}

export class Packer {
  /** By how much the parts of this run have shrunk. */
  savedBytes = 0;
  readonly #settings: Settings;
  readonly #destination: Destination;
  /** By path. */
  readonly #waiting = new Map<string, WaitingPart>();
  #isStopped = false;
  #packing: Promise<void> | undefined;
  #current: { path: string; stop: AbortController; ended: Promise<unknown> } | undefined;

  constructor(settings: Settings, destination: Destination) {
    this.#settings = settings;
    this.#destination = destination;
    destination.beforeDeletion = async (path) => {
      this.#waiting.delete(path);
      if (this.#current?.path !== path) return;
      this.#current.stop.abort();
      await this.#current.ended;
    };
  }

  /** Also tries again the parts that were in use, or for which there was no space. */
  add(paths: readonly string[], isOwn: boolean): void {
    for (const path of paths) this.#waiting.set(path, { isOwn, refusalCount: 0 });
    this.#packing ??= this.#packAll();
  }

  async close(): Promise<void> {
    const timer = systemClock.startTimer(closeMs, () => {
      this.#isStopped = true;
      this.#current?.stop.abort();
    });
    await this.#packing;
    // A reader may have left a part since its last attempt.
    await this.#packAll();
    timer.cancel();
  }

  async #packAll(): Promise<void> {
    // `add` has to store this promise before it is cleared.
    await Promise.resolve();
    for (const [path, part] of this.#waiting) {
      if (this.#isStopped) break;
      const stop = new AbortController();
      const ended = this.#attempt(path, part, stop.signal);
      this.#current = { path, stop, ended };
      if (await ended) this.#waiting.delete(path);
    }
    this.#packing = undefined;
  }

  /** @returns False if the part should be tried again. */
  async #attempt(path: string, part: WaitingPart, signal: AbortSignal): Promise<boolean> {
    try {
      const byteCount = await sizeOf(path);
      if (byteCount > 0 && !(await this.#pack(path, byteCount, signal))) return false;
      const savedBytes = byteCount - (await sizeOf(path));
      if (part.isOwn && savedBytes < byteCount) this.savedBytes += savedBytes;
    } catch (cause) {
      if (signal.aborted || isDiskFull(cause)) return false;
      if (isFileInUse(cause) && ++part.refusalCount < refusalsMax) return false;
      // Somebody else may have deleted it.
      if ((await sizeOf(path).catch(() => 1)) > 0) {
        this.#settings.onWarning(`${path} stays as it is: ${(cause as Error).message}`);
      }
    }
    return true;
  }

  /** @returns False if space is short. */
  async #pack(path: string, byteCount: number, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted();
    if (!(await needsRewrite(path))) return true;
    // The copy can be as large as the part, and the recorder must not run out of space for it.
    if ((await freeBytesBeside(path)) < 1.5 * byteCount + 32_768) return false;
    const part = await Part.open(path, await loadZstd(), { signal });
    // At a high rate the chunks are large already.
    if (part.file.isComplete && !isSlow(part)) return true;
    // The torn end that a power cut leaves counts as one damaged event.
    await rewrite(path, path, { overwrite: true, signal }, { damagedMax: 1, bytesMax: byteCount });
    this.#destination.forgetSize(path);
    return true;
  }
}

/** Whether this or an earlier version wrote the part, and it is unpacked or cut. It reads only the two ends. */
async function needsRewrite(path: string): Promise<boolean> {
  const file = await LargeFile.open(path);
  try {
    const fields = new Fields(await file.read(magic.length, 256));
    const metadata = unlessDamaged(() => {
      // The opcode and the content of the header, then the prefix of the metadata.
      fields.bytes(1);
      fields.bytes(fields.uint64() + prefixBytes);
      return fields.string() === names.metadata ? fields.map() : undefined;
    });
    const isMarked = (packing: Packing): boolean =>
      Number(metadata?.get(packing)) <= packingVersion;
    if (!isMarked("packed")) return isMarked("unpacked");
    // A card can lose data that it has confirmed.
    const end = await file.read(file.byteCount - magic.length, magic.length);
    return !magic.every((byte, at) => byte === end[at]);
  } finally {
    await file.close();
  }
}
