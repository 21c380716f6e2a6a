/**
 * Jest, and vitest with the pool vmThreads, run a program in a realm of its own: what Node makes there is
 * not of the program's classes. These tests run in both.
 */
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { cborCodec } from "./cbor.ts";
import { msgpackCodec } from "./msgpack.ts";
import { dataClass, listOf, mapOf, pickleCodec, recordOf, setOf } from "./pickle.ts";
import { structuredCloneCodec } from "./structured-clone.ts";

class Cask {
  beer = "Pils 🍺";
  filled = new Date(5);
  seal: Uint8Array = Uint8Array.of(1, 2);
  notes: unknown = { list: [1, null, { a: "b" }] };
  tags: Set<string> = new Set(["a"]);
  sizes: Map<string, number> = new Map([["a", 1]]);
  prices: Record<string, number> = { a: 1.5 };
  parts: Cask[] = [];
}

const cask: ReturnType<typeof dataClass<Cask>> = dataClass(
  Cask,
  {
    beer: "string",
    filled: "date",
    seal: "bytes",
    notes: "any",
    tags: setOf("string"),
    sizes: mapOf("string", "number"),
    prices: recordOf("number"),
    parts: () => listOf(cask),
  },
  { python: "brewery:Cask" },
);

test.each([
  ["pickleCodec", pickleCodec(cask)],
  ["structuredCloneCodec", structuredCloneCodec(cask)],
])("%s: what a shape describes is of the program's classes", (_name, codec) => {
  const sent = Object.assign(new Cask(), { parts: [new Cask()], seal: Buffer.from([1, 2]) });
  const arrived = codec.decode(codec.encode(sent));
  for (const each of [arrived, arrived.parts[0]]) {
    expect(each).toBeInstanceOf(Cask);
    expect(each?.filled).toBeInstanceOf(Date);
    expect(each?.seal).toBeInstanceOf(Uint8Array);
    expect(each?.tags).toBeInstanceOf(Set);
    expect(each?.sizes).toBeInstanceOf(Map);
    expect(each?.prices).toBeInstanceOf(Object);
    expect([each?.filled.getTime(), [...(each?.seal ?? [])]]).toEqual([5, [1, 2]]);
  }
});

const source =
  "({ at: new Date(5), bytes: new Uint8Array([1, 2]), list: [{ a: 1 }, []], none: {} })";
const here = { at: new Date(5), bytes: Buffer.from([1, 2]), list: [{ a: 1 }, []], none: {} };

test.each([
  ["msgpackCodec", msgpackCodec<unknown>(), here],
  ["cborCodec", cborCodec<unknown>(), here],
  ["pickleCodec", pickleCodec(), here],
  ["structuredCloneCodec", structuredCloneCodec(), here],
  ["pickleCodec, another realm", pickleCodec(), runInNewContext(source)],
  ["structuredCloneCodec, another realm", structuredCloneCodec(), runInNewContext(source)],
])("without a shape: %s", (_name, codec, value: unknown) => {
  const arrived = codec.decode(codec.encode(value)) as typeof here;
  expect([arrived.at.getTime(), [...arrived.bytes]]).toEqual([5, [1, 2]]);
  expect(JSON.stringify([arrived.list, arrived.none])).toBe('[[{"a":1},[]],{}]');
});

test("structuredCloneCodec: errors, maps and sets of any realm come back, and go out again", () => {
  const codec = structuredCloneCodec();
  const failed = new Error("no current", { cause: new Error("a fuse") });
  const arrived = codec.decode(codec.encode({ failed, map: new Map([[1, new Set([failed])]]) }));
  const again = codec.decode(codec.encode(arrived)) as {
    failed: Error;
    map: Map<number, Set<Error>>;
  };
  expect((again.failed.cause as Error).message).toBe("a fuse");
  expect([...(again.map.get(1) ?? [])]).toEqual([again.failed]);
});
