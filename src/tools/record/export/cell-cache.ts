/** Remembers the cells of recent payloads. A sensor repeats its values, and decoding costs most. */
import type { Cell } from "./row.ts";
import type { Reader } from "./table.ts";

/** A new payload replaces the one in its slot. */
const slotCount = 4_096;
const payloadBytesMax = 512;

interface Slot {
  readonly reader: Reader;
  readonly bytes: Uint8Array;
  readonly cells: readonly Cell[];
}

export class CellCache {
  readonly #slots: (Slot | undefined)[] = Array.from({ length: slotCount });

  /** Returns what `reader.decode` returns. */
  cellsOf(reader: Reader, payload: Uint8Array): readonly Cell[] {
    const { length } = payload;
    if (length > payloadBytesMax) return reader.decode(payload);
    let hash = 0;
    for (let at = 0; at < length; at += 1) hash = Math.imul(hash ^ (payload[at] ?? 0), 0x1000193);
    const index = (hash ^ (hash >>> 15)) & (slotCount - 1);
    const slot = this.#slots[index];
    const bytes = slot?.bytes.length === length ? slot.bytes : new Uint8Array(length);
    let isSame = slot?.reader === reader && bytes === slot.bytes;
    for (let at = 0; isSame && at < length; at += 1) isSame = bytes[at] === payload[at];
    if (isSame && slot !== undefined) return slot.cells;
    const cells = reader.decode(payload);
    bytes.set(payload);
    this.#slots[index] = { reader, bytes, cells };
    return cells;
  }
}
