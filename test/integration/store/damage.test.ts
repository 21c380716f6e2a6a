import { createHash } from "node:crypto";
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTick } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { describe, expect, test } from "vitest";
import { StoreFolder, topic, valueOf } from "./folder.ts";

const markBytes = 13;
/** A key with its new value, or alone for a deletion. */
const changes = [["a", "1"], ["b", "2"], ["a", "3"], ["b"], ["c", "4"]] as const;
const states = [{}, { a: "1" }, { a: "1", b: "2" }, { a: "3", b: "2" }, { a: "3" }];
const finalState = { a: "3", c: "4" };

/** Commits the changes one by one. `ends[n]` is the size of the file after n of them. */
async function written() {
  const folder = new StoreFolder();
  const log = folder.open();
  const ends = [statSync(folder.file).size];
  for (const [key, text] of changes) {
    await (text === undefined ? log.delete(topic, key) : log.put(valueOf(key, text)));
    ends.push(statSync(folder.file).size);
  }
  await log.close();
  return { folder, ends, bytes: readFileSync(folder.file) };
}

function flipped(bytes: Buffer, offset: number, bit: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[offset] ^= 1 << bit;
  return copy;
}

describe("a torn tail", () => {
  const noise = createHash("shake256", { outputLength: 4_096 }).update("noise").digest();

  test.each([
    ["nothing", Buffer.alloc(0)],
    ["zeros", Buffer.alloc(4_096)],
    ["garbage", noise],
  ])("a file cut at any byte and followed by %s has its whole records", async (_, tail) => {
    const { folder, ends, bytes } = await written();
    for (let size = ends[3]; size <= bytes.length; size++) {
      writeFileSync(folder.file, Buffer.concat([bytes.subarray(0, size), tail]));
      const count = ends.findLastIndex((end) => end - markBytes <= size);
      expect(folder.read(), `cut at ${size}`).toEqual(states[count] ?? finalState);
      expect(readFileSync(folder.file)).toEqual(bytes.subarray(0, ends[count]));
    }
  });

  test("is reported once, and later changes survive", async () => {
    const { folder, ends, bytes } = await written();
    writeFileSync(folder.file, bytes.subarray(0, ends[4] + 30));
    const log = folder.open();
    expect(folder.reports).toEqual([]);
    await log.put(valueOf("d", "5"));
    await log.close();
    expect(folder.read()).toEqual({ a: "3", d: "5" });
    await nextTick();
    expect(folder.reports.map(({ details }) => details)).toEqual([
      { path: folder.file, offset: ends[4], discardedBytes: 30 },
    ]);
  });

  test("may have a hole before intact records, since a disk reorders writes", async () => {
    const { folder, ends, bytes } = await written();
    const log = folder.open();
    void log.put(valueOf("d", "5"));
    void log.put(valueOf("e", "6"));
    await log.close();
    const unconfirmed = readFileSync(folder.file).subarray(0, -markBytes);
    // The hole includes the previous commit mark, which was not flushed either.
    writeFileSync(folder.file, unconfirmed.fill(0, ends[5] - markBytes, bytes.length + 10));
    expect(folder.read()).toEqual(finalState);
  });

  test("may have blocks of another file, at their old offsets", async () => {
    const [{ folder, ends, bytes }, other] = [await written(), await written()];
    const parts = [bytes.subarray(0, ends[1]), other.bytes.subarray(ends[1])];
    writeFileSync(folder.file, Buffer.concat(parts));
    expect(folder.read()).toEqual(states[1]);
  });

  test("may have a copy of the store in its payload", async () => {
    const { folder, bytes } = await written();
    const log = folder.open();
    void log.put(valueOf("backup", bytes));
    await log.close();
    writeFileSync(folder.file, readFileSync(folder.file).subarray(0, -markBytes - 1));
    expect(folder.read()).toEqual(finalState);
  });
});

describe("damage", () => {
  test("a flipped bit in any byte is refused, except in the last mark, where it is harmless", async () => {
    const { folder, ends, bytes } = await written();
    const starts = [0, ...ends.flatMap((end) => [end - markBytes, end])];
    for (let offset = 0; offset < bytes.length; offset++) {
      const damaged = flipped(bytes, offset, offset % 8);
      writeFileSync(folder.file, damaged);
      if (offset >= bytes.length - markBytes) {
        expect(folder.read()).toEqual(finalState);
        continue;
      }
      const start = starts.findLast((each) => each <= offset);
      expect(folder.refusal().message).toContain(
        `${folder.file}: it is damaged at offset ${start},`,
      );
      expect(readFileSync(folder.file).equals(damaged)).toBe(true);
    }
  });

  test("is refused in a compacted file, too", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    await log.put(valueOf("a", "x".repeat(100_000)));
    void log.put(valueOf("a", "1"));
    await log.close();
    const bytes = readFileSync(folder.file);
    expect(bytes.length).toBeLessThan(100);
    writeFileSync(folder.file, flipped(bytes, bytes.length - markBytes - 1, 0));
    expect(folder.refusal().details).toEqual({ path: folder.file, offset: 20 });
  });

  test.each([
    ["empty", Buffer.alloc(0)],
    ["all zeros", Buffer.alloc(4_096)],
    ["not a store", Buffer.from("SQLite format 3\0 and more")],
  ])("a file that is %s does not pass as an empty store", async (_, contents) => {
    const { folder } = await written();
    writeFileSync(folder.file, contents);
    expect(folder.refusal().message).toMatch(
      /no intact header.* rename the file to values.recover/,
    );
  });

  test("a newer version is refused and unchanged, also for recovery", async () => {
    const { folder, bytes } = await written();
    bytes.writeUInt32LE(2, 8);
    bytes.writeUInt32LE(crc32(bytes.subarray(0, 16)), 16);
    writeFileSync(folder.file, bytes);
    expect(folder.refusal().message).toContain(`${folder.file}: it has format version 2`);
    expect(readFileSync(folder.file)).toEqual(bytes);
    renameSync(folder.file, join(folder.directory, "values.recover"));
    expect(folder.refusal().message).toContain("it has format version 2");
  });

  test.each([
    ["the salt in the header", () => 13, finalState, 0],
    ["the length of a put", (ends: number[]) => ends[2] + 5, { a: "1", c: "4" }, 50],
    ["a deletion", (ends: number[]) => ends[3] + 25, { ...finalState, b: "2" }, 47],
  ])("recovery skips only %s", async (_, offsetIn, expected, discardedBytes) => {
    const { folder, ends, bytes } = await written();
    const damaged = flipped(bytes, offsetIn(ends), 3);
    writeFileSync(folder.file, damaged);
    renameSync(folder.file, join(folder.directory, "values.recover"));
    expect(folder.read()).toEqual(expected);
    expect(folder.read()).toEqual(expected);
    await nextTick();
    expect(folder.reports).toMatchObject([{ details: { discardedBytes } }]);
    expect(readdirSync(folder.directory)).not.toContain("values.recover");
    expect(readFileSync(join(folder.directory, "values.damaged"))).toEqual(damaged);
  });
});
