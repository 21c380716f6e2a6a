import { createSecretKey } from "node:crypto";
import { afterEach, expect, test, vi } from "vitest";
import { CodecError, UsageError } from "../util/errors.ts";
import { dataClass, listOf, oneOf, structuredCloneCodec } from "./structured-clone.ts";

const codec = structuredCloneCodec();

function hexOf(text: string): string {
  return Buffer.from(text, "latin1").toString("hex");
}

test("arrays keep their holes and additional properties", () => {
  const plain = Object.assign([1, [2]], { note: "a", größe: 1, 網: 2, "": 3 });
  const holed: unknown[] = Object.assign(["a"], { note: "b" });
  holed[300] = { c: [1.5] };
  for (const each of [plain, holed, new Array(9), [holed, plain]]) {
    expect(codec.decode(codec.encode(each))).toEqual(each);
  }
});

test.each([
  ["with holes", "6100", "4001"],
  ["without", "4100", "2401"],
])(
  "an index beyond the end of an array does not extend it to that length: %s",
  (_kind, head, end) => {
    const clone = (name: string): Uint8Array => Buffer.from(`ff0f${head}${name}30${end}00`, "hex");
    expect(codec.decode(clone(`2201${hexOf("a")}`))).toEqual(Object.assign([], { a: null }));
    const float = Buffer.from(new Float64Array([2 ** 32 - 2]).buffer).toString("hex");
    const wide = Buffer.from("4294967294", "utf16le").toString("hex");
    for (const name of [
      "4900",
      "4901",
      "55feffffff0f",
      `4e${float}`,
      `220a${hexOf("4294967294")}`,
      `6314${wide}`,
    ]) {
      expect(() => codec.decode(clone(name))).toThrow(/an array with an element beyond its end/);
    }
  },
);

class Cask {
  litres = 0;
}

afterEach(() => {
  vi.unstubAllGlobals();
});

class Sealed {
  readonly #litres = 5;
  get litres(): number {
    return this.#litres;
  }
}

test.each([
  new URL("https://example.org/🍺"),
  new URLSearchParams("a=1"),
  new Headers({ a: "1" }),
  new FormData(),
  new Request("https://example.org"),
  new Response("a"),
  new Event("a"),
  new Blob(["a"]),
  AbortSignal.abort(),
  createSecretKey(Buffer.from("a")),
  new Sealed(),
])(
  "an object whose data is in no property is refused with its place: $constructor.name",
  (object) => {
    for (const value of [
      object,
      { a: [object] },
      new Map([[1, { a: object }]]),
      new Set([object]),
    ]) {
      expect(() => codec.encode(value)).toThrow(CodecError);
    }
  },
);

test("the place of such an object is named, also within a shape", () => {
  const feed = new URL("https://example.org");
  expect(() => codec.encode(new Map([["a", [feed]]]))).toThrow(
    "value refused at /0/0: an instance of URL would arrive as {}",
  );
  const casks = structuredCloneCodec(listOf("any"));
  expect(() => casks.encode([1, { feed }])).toThrow(
    /at \/1\/feed: an instance of URL would arrive as {}/,
  );
});

test("instances of classes without data, cycles and large holes are no such objects", () => {
  const ring: Record<string, unknown> = { empty: new (class Ping {})(), cask: new Cask() };
  ring["self"] = [ring, Object.create(null)];
  expect(codec.decode(codec.encode(ring))).toMatchObject({ empty: {}, cask: { litres: 0 } });
  expect(() => codec.encode([new Array(2 ** 32 - 1)])).toThrow(/more holes than data/);
});

test("an error of Node 20 has its stack after its cause, and is read by every version", () => {
  // v8.serialize(error) of Node 20.20.2; an error whose cause has a cause.
  const text = (tag: string, value: string): string =>
    `${hexOf(tag)}63${(2 * value.length).toString(16).padStart(2, "0")}` +
    Buffer.from(value, "utf16le").toString("hex");
  const inner = `72${text("m", "🍺")}${text("s", "S3")}2e`;
  const middle = `7254${text("m", "b")}63${inner}${text("s", "S2")}2e`;
  const bytes = Buffer.from(`ff0f72${text("m", "a")}63${middle}${text("s", "S1")}2e`, "hex");
  const before = Uint8Array.from(bytes);
  const error = codec.decode(bytes) as Error;
  const cause = error.cause as Error;
  expect([error.stack, cause.stack, (cause.cause as Error).stack]).toEqual(["S1", "S2", "S3"]);
  expect([cause.message, (cause.cause as Error).message]).toEqual(["b", "🍺"]);
  expect(Uint8Array.from(bytes)).toEqual(before);
  // Written as later versions read it.
  const written = Buffer.from(codec.encode(error)).toString("latin1").replaceAll("\0", "");
  expect(written).toContain("S1");
  expect(written.indexOf("S1")).toBeLessThan(written.indexOf("S2"));
});

test("in Bun the error names the runtime", () => {
  vi.stubGlobal("Bun", {});
  expect(() => structuredCloneCodec()).toThrow(/does not work in Bun/);
});

test.each([
  ["a class without its fields", () => dataClass(Cask, undefined as never)],
  ["a field of no shape", () => dataClass(Cask, { litres: "int" as never })],
  ["a class itself", () => structuredCloneCodec(Cask as never)],
  ["one name where a list belongs", () => oneOf("amber" as never)],
  ["nothing", () => listOf(undefined as never)],
])("a wrong shape throws an error at once: %s", (_what, act) => {
  expect(act).toThrow(UsageError);
});
