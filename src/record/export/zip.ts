/**
 * Copies entries between ZIP archives without recompressing them.
 *
 * Source: PKWARE's APPNOTE, 4.3.7 (local header), 4.3.12 (central directory) and 4.3.16 (its end).
 * It reads only archives that this process has just written: without comments, and without ZIP64.
 */

import type { StagedFile } from "../../io/staging.ts";
import { UsageError } from "../../util/errors.ts";

const localBytes = 30;
const centralBytes = 46;
const endBytes = 22;
const copiedBytesMax = 2 ** 20;

export interface ZipEntry {
  readonly file: StagedFile;
  /** Its record in the central directory, without the name. */
  readonly record: Uint8Array;
}

/** Returns the entries by name. */
export async function readZip(file: StagedFile): Promise<ReadonlyMap<string, ZipEntry>> {
  const end = viewOf(await file.read(file.byteCount - endBytes, endBytes));
  const directory = await file.read(end.getUint32(16, true), end.getUint32(12, true));
  const view = viewOf(directory);
  const entries = new Map<string, ZipEntry>();
  for (let offset = 0; offset < directory.length; ) {
    const nameOffset = offset + centralBytes;
    const nameEnd = nameOffset + view.getUint16(offset + 28, true);
    const name = new TextDecoder().decode(directory.subarray(nameOffset, nameEnd));
    entries.set(name, { file, record: directory.slice(offset, nameOffset) });
    offset = nameEnd + view.getUint16(offset + 30, true);
  }
  return entries;
}

export class ZipBuilder {
  readonly #file: StagedFile;
  readonly #directory: Uint8Array[] = [];

  constructor(file: StagedFile) {
    this.#file = file;
  }

  async copy({ file, record }: ZipEntry, name: string): Promise<void> {
    const nameBytes = new TextEncoder().encode(name);
    const central = Uint8Array.of(...record, ...nameBytes);
    const view = viewOf(central);
    const byteCount = view.getUint32(20, true);
    const oldOffset = view.getUint32(42, true);
    const old = viewOf(await file.read(oldOffset, localBytes));
    const start = oldOffset + localBytes + old.getUint16(26, true) + old.getUint16(28, true);
    if (this.#file.byteCount + byteCount > 0xff00_0000) {
      throw new UsageError("the workbook would exceed 4 GB; export less, or choose CSV");
    }
    // The sizes are known now, so the flag for a trailing data descriptor is cleared.
    view.setUint16(8, view.getUint16(8, true) & ~0x08, true);
    view.setUint16(28, nameBytes.length, true);
    view.setUint16(30, 0, true);
    view.setUint32(42, this.#file.byteCount, true);
    this.#directory.push(central);
    // A local header repeats the middle of the central record.
    await this.#file.append(Uint8Array.of(0x50, 0x4b, 3, 4, ...central.slice(6, 32), ...nameBytes));
    for (let done = 0; done < byteCount; done += copiedBytesMax) {
      const bytes = await file.read(start + done, Math.min(copiedBytesMax, byteCount - done));
      await this.#file.append(bytes);
    }
  }

  async end(): Promise<void> {
    const offset = this.#file.byteCount;
    for (const record of this.#directory) await this.#file.append(record);
    const end = viewOf(new Uint8Array(endBytes));
    end.setUint32(0, 0x06054b50, true);
    end.setUint16(8, this.#directory.length, true);
    end.setUint16(10, this.#directory.length, true);
    end.setUint32(12, this.#file.byteCount - offset, true);
    end.setUint32(16, offset, true);
    await this.#file.append(new Uint8Array(end.buffer));
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
