/** Remembers the cells of recent payloads. A sensor repeats its values, and decoding costs most. */
import { isSameBytes } from "../../util/collections/same-bytes.ts";
import type { Cell } from "./row.ts";
import type { Reader } from "./table.ts";

/** A payload replaces the one in its slot when it repeats, because storing costs as much as decoding. */
const slotCount = 4_096;
const payloadBytesMax = 512;

interface Slot {
  readonly hash: number;
  readonly reader: Reader;
  readonly bytes: Uint8Array;
  readonly cells: readonly Cell[];
}

export class CellCache {
  readonly #slots: (Slot | undefined)[] = Array.from({ length: slotCount });
  /** For each slot, the hash of the last payload that was decoded. */
  readonly #hashes = new Int32Array(slotCount);

  /** Returns what `reader.decode` returns. */
  cellsOf(reader: Reader, payload: Uint8Array): readonly Cell[] {
    const { length } = payload;
    if (length > payloadBytesMax) return reader.decode(payload);
    let hash = 0;
    for (let at = 0; at < length; at += 1) hash = Math.imul(hash ^ (payload[at] ?? 0), 0x1000193);
    const index = (hash ^ (hash >>> 15)) & (slotCount - 1);
    const slot = this.#slots[index];
    if (slot?.hash === hash && slot.reader === reader && isSameBytes(slot.bytes, payload))
      return slot.cells;
    const cells = reader.decode(payload);
    if (this.#hashes[index] === hash)
      this.#slots[index] = { hash, reader, bytes: new Uint8Array(payload), cells };
    this.#hashes[index] = hash;
    return cells;
  }
}
