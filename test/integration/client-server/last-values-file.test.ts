/** The file of last values is written and read in pieces, and stays the JSON object of plexo 0.8. */
import { Buffer } from "node:buffer";
import { readFileSync, writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { gunzipSync, gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { readSaved, writeSaved } from "../../../src/server/last-values/file.ts";
import { parseJsonPieces } from "../../../src/server/last-values/json-pieces.ts";
import { makeFolder } from "../../support/console/running-serve.ts";

const schema = { notation: "json-schema", text: '{"pattern":"]\\\\"}' };
const valueOf = (key: string, byteCount: number) => ({
  topic: "dev.Picture.json",
  key,
  payload: new Uint8Array(byteCount).fill(7),
  schemaId: "1",
  schema,
  sentAtMs: 1,
  readMs: 1,
  sender: "camera",
  isHeld: true,
});
const saved = {
  partNumber: 2,
  timeMs: 3,
  types: [["dev.Picture.json", { hasKeys: true, isDurable: false, keyCount: 1 }]] as const,
  values: [valueOf('"}]ö\\', 3)],
  removals: [{ topic: "dev.Picture.json", key: "{", timeMs: 2, digests: [] }],
};
/** In the order of plexo 0.8, whose schemas follow the values. */
const stored = {
  version: 1,
  ...saved,
  schemas: [schema],
  values: [{ ...saved.values[0], payload: "BwcH", schema: 0 }],
};

test("a file of plexo 0.8 is read, and a new one has the same contents", async () => {
  const path = makeFolder()("log.last.json.gz");
  writeFileSync(path, gzipSync(JSON.stringify(stored)));
  expect(await readSaved(path)).toMatchObject(saved);
  await writeSaved(path, saved);
  expect(JSON.parse(String(gunzipSync(readFileSync(path))))).toEqual(stored);
});

test("a chunk may end anywhere, but the text may not", async () => {
  const bytes = Buffer.from(JSON.stringify(stored));
  const parse = (text: Buffer) =>
    parseJsonPieces(Readable.from([...text].map((byte) => Buffer.of(byte))), (each) => each);
  expect(await parse(bytes)).toEqual(stored);
  for (const end of [0, bytes.indexOf("BwcH"), -1])
    await expect(parse(bytes.subarray(0, end))).rejects.toThrow(SyntaxError);
});

test("no string holds all values", async () => {
  const path = makeFolder()("log.last.json.gz");
  const values = Array.from({ length: 20 }, (_, index) => valueOf(`${index}`, 100_000));
  const [stringify, parse] = [vi.spyOn(JSON, "stringify"), vi.spyOn(JSON, "parse")];
  onTestFinished(() => void vi.restoreAllMocks());
  await writeSaved(path, { ...saved, values });
  const read = await readSaved(path);
  const texts = [
    ...stringify.mock.results.map(({ value }) => String(value)),
    ...parse.mock.calls.map(([text]) => text),
  ];
  expect(Math.max(...texts.map((text) => text.length))).toBeLessThan(200_000);
  expect(read?.values.map(({ payload }) => payload.length)).toEqual(values.map(() => 100_000));
});

test.each([
  [4_096, 0],
  [30, 10],
])("with a heap of %i MiB, the oldest %i of 20 MB are left out", async (heapMib, count) => {
  vi.resetModules();
  vi.doMock("node:v8", () => ({
    getHeapStatistics: () => ({ heap_size_limit: heapMib * 2 ** 20 }),
  }));
  onTestFinished(() => vi.doUnmock("node:v8"));
  const { LastValueTable } = await import("../../../src/server/last-values/table.ts");
  const table = new LastValueTable("serve");
  for (let index = 0; index < 20; index++) table.set(valueOf(`${index}`, 1_000_000));
  expect([table.evictedCount, table.values()[0]?.key]).toEqual([count, `${count}`]);
});
