/** Copies a packed part to a later time. That is far faster than recording and packing it. */
import { crc32 } from "node:zlib";
// oxlint-disable-next-line no-restricted-imports -- The file format has no entry point.
import { compressionLevel, pack, unpack, type Zstd } from "../../src/record/file/compression.ts";
// oxlint-disable-next-line no-restricted-imports -- The file format has no entry point.
import {
  eventsChannelId,
  magic,
  messageHeaderBytes,
  names,
  opcodes,
  prefixBytes,
} from "../../src/record/file/layout.ts";

export interface Shift {
  /** Whole hours, which keeps the buckets of the rollups aligned. */
  readonly timeMs: number;
  readonly sequence: number;
}

/** In a chunk record: the times, the size, the CRC, the name "zstd", and the compressed size. */
const chunkHeaderBytes = 44;
/** In the JSON of a part, only a time is this large. */
const timeMsMin = 1e12;

/** The part's times must be whole milliseconds, and its messages must not be late. */
export function shiftedPart(part: Buffer, shift: Shift, zstd: Zstd): Buffer {
  const pieces: Uint8Array[] = [magic];
  /** From the offsets in `part` to those in the copy. */
  const offsets = new Map<number, number>();
  let [position, crc] = [magic.length, crc32(magic)];
  const moved = (content: Buffer, at: number): number =>
    offsets.get(Number(content.readBigUInt64LE(at))) ?? position;
  const move = (content: Buffer, at: number): void => setSize(content, at, moved(content, at));
  /** Moves an offset and the length after it. @returns By how much the length has grown. */
  const moveRange = (content: Buffer, at: number): number => {
    const [start, length] = [content.readBigUInt64LE(at), content.readBigUInt64LE(at + 8)];
    const newLength = (offsets.get(Number(start + length)) ?? position) - moved(content, at);
    move(content, at);
    setSize(content, at + 8, newLength);
    return newLength - Number(length);
  };
  const grow = (content: Buffer, at: number, byteCount: number): void =>
    setSize(content, at, Number(content.readBigUInt64LE(at)) + byteCount);
  const shiftTime = timeShifter(shift);

  for (let at = magic.length; at < part.length - magic.length; ) {
    const end = endOfRecord(part, at);
    const prefix = Buffer.from(part.subarray(at, at + prefixBytes));
    let content: Buffer = Buffer.from(part.subarray(at + prefixBytes, end));
    offsets.set(at, position);
    switch (prefix[0]) {
      case opcodes.chunk:
        content = shiftedChunk(content, shift, zstd);
        break;
      case opcodes.messageIndex:
        for (let entry = 6; entry < content.length; entry += 16) shiftTime(content, entry);
        break;
      case opcodes.attachment:
        content = shiftedAttachment(content, shift, zstd);
        break;
      case opcodes.dataEnd:
        content.writeUInt32LE(crc);
        break;
      case opcodes.statistics:
        for (const time of [26, 34]) shiftTime(content, time);
        break;
      case opcodes.chunkIndex:
        for (const time of [0, 8]) shiftTime(content, time);
        grow(content, content.length - 16, moveRange(content, 16));
        for (let entry = 0; entry < content.readUInt32LE(32); entry += 10)
          move(content, 38 + entry);
        break;
      case opcodes.attachmentIndex:
        for (const time of [16, 24]) shiftTime(content, time);
        grow(content, 32, moveRange(content, 0));
        break;
      case opcodes.summaryOffset:
        moveRange(content, 1);
        break;
      case opcodes.footer:
        for (const offset of [0, 8]) move(content, offset);
        content.writeUInt32LE(crc32(content.subarray(0, 16), crc32(prefix, crc)), 16);
        break;
      default:
    }
    setSize(prefix, 1, content.length);
    pieces.push(prefix, content);
    position += prefixBytes + content.length;
    crc = prefix[0] === opcodes.dataEnd ? 0 : crc32(content, crc32(prefix, crc));
    at = end;
  }
  return Buffer.concat([...pieces, magic]);
}

function shiftedChunk(content: Buffer, shift: Shift, zstd: Zstd): Buffer {
  const shiftTime = timeShifter(shift);
  const header = content.subarray(0, chunkHeaderBytes);
  const records = zstd.decompress(content.subarray(chunkHeaderBytes), header.readUInt32LE(16));
  for (let at = 0; at < records.length; at = endOfRecord(records, at)) {
    if (records[at] !== opcodes.message) continue;
    const start = at + prefixBytes;
    shiftTime(records, start + 6);
    shiftTime(records, start + 14);
    if (records.readUInt16LE(start) === eventsChannelId) {
      const json = records.subarray(start + messageHeaderBytes, endOfRecord(records, at));
      json.write(JSON.stringify(withShiftedTimes(JSON.parse(json.toString()), shift)));
    } else records.writeUInt32LE(records.readUInt32LE(start + 2) + shift.sequence, start + 2);
  }
  const compressed = zstd.compress(records, compressionLevel);
  for (const time of [0, 8]) shiftTime(header, time);
  header.writeUInt32LE(crc32(records), 24);
  setSize(header, chunkHeaderBytes - 8, compressed.length);
  return Buffer.concat([header, compressed]);
}

function shiftedAttachment(content: Buffer, shift: Shift, zstd: Zstd): Buffer {
  const nameEnd = 20 + content.readUInt32LE(16);
  const dataAt = nameEnd + 4 + content.readUInt32LE(nameEnd) + 8;
  const json = withShiftedTimes(unpack(zstd, content.subarray(dataAt, -4)), shift);
  if (content.toString("utf8", 20, nameEnd).startsWith(names.rollup)) {
    // "as": the format of a rollup. The row of a message has its sequence number in the third place.
    for (const row of (json as { rows: unknown[] }).rows)
      if (Array.isArray(row)) row[2] += shift.sequence;
  }
  const data = pack(zstd, json);
  const shifted = Buffer.concat([content.subarray(0, dataAt), data, Buffer.alloc(4)]);
  for (const time of [0, 8]) timeShifter(shift)(shifted, time);
  setSize(shifted, dataAt - 8, data.length);
  shifted.writeUInt32LE(crc32(shifted.subarray(0, -4)), shifted.length - 4);
  return shifted;
}

function withShiftedTimes(json: unknown, shift: Shift): unknown {
  if (typeof json === "number") return json < timeMsMin ? json : json + shift.timeMs;
  if (Array.isArray(json)) return json.map((each) => withShiftedTimes(each, shift));
  if (typeof json !== "object" || json === null) return json;
  const entries = Object.entries(json).map(([name, each]) => [name, withShiftedTimes(each, shift)]);
  return Object.fromEntries(entries);
}

/** Adds nanoseconds in two halves, because a BigInt for each message would double the time. */
function timeShifter({ timeMs }: Shift): (bytes: Buffer, at: number) => void {
  const nanoseconds = BigInt(timeMs) * 1_000_000n;
  const [high, low] = [Number(nanoseconds >> 32n), Number(BigInt.asUintN(32, nanoseconds))];
  return (bytes, at) => {
    const sum = bytes.readUInt32LE(at) + low;
    bytes.writeUInt32LE(sum >>> 0, at);
    bytes.writeUInt32LE(bytes.readUInt32LE(at + 4) + high + (sum < 2 ** 32 ? 0 : 1), at + 4);
  };
}

function endOfRecord(bytes: Buffer, at: number): number {
  return at + prefixBytes + bytes.readUInt32LE(at + 1);
}

function setSize(bytes: Buffer, at: number, size: number): void {
  bytes.writeBigUInt64LE(BigInt(size), at);
}
