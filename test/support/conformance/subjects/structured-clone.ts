/** What V8 serializes, with and without classes. */
import { structuredCloneCodec } from "../../../../src/codec/structured-clone.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, golden, textFrom, utf8 } from "../values.ts";
import {
  type Everything,
  everything,
  everythingFrom,
  goldenEverything,
  notEverything,
  samplesOfEverything,
} from "./classes.ts";

/** Written by hand, from the tags of V8's format. */
const invalidClones: readonly [Uint8Array, ...Uint8Array[]] = [
  utf8(""),
  utf8("[]"),
  bytesFrom("ff"),
  // Version 16; no value; two values; the tag of a function.
  bytesFrom("ff1030"),
  bytesFrom("ff0f"),
  bytesFrom("ff0f3030"),
  bytesFrom("ff0f66"),
  // Arrays of 2^32-1 elements, with and without holes; ten nested arrays that each claim ten elements.
  bytesFrom("ff0f61ffffffff0f4000ffffffff0f"),
  bytesFrom("ff0f41ffffffff0f2400ffffffff0f"),
  bytesFrom(`ff0f${"410a".repeat(10)}`),
  // An array whose only element has the index 2^32-2.
  bytesFrom("ff0f610055feffffff0f30400100"),
  // A resizable ArrayBuffer that may grow to 4 GB; a typed array of an unknown kind.
  bytesFrom("ff0f7e00ffffffff0f"),
  bytesFrom("ff0f5c630100"),
  // Text, bytes, a bigint and an ArrayBuffer that claim more bytes than there are.
  bytesFrom("ff0f22ffffffff07"),
  bytesFrom("ff0f5c01ffffffff07"),
  bytesFrom("ff0f5afeffffff0f"),
  bytesFrom("ff0f42ffffffff07"),
  // An object that refers to a later one, and an invalid regular expression.
  bytesFrom("ff0f5e05"),
  bytesFrom("ff0f5222012800"),
];

export const clonedEverythingSubject: CodecSubject<Everything> = {
  codec: structuredCloneCodec(everything),
  // V8 writes a whole number as an integer or as a double, depending on its form in memory.
  bytesVary: true,
  samples: samplesOfEverything,
  generate: everythingFrom,
  invalidValues: notEverything,
  invalidBytes: [...invalidClones, bytesFrom("ff0f30"), bytesFrom("ff0f6f7b00")],
  golden: goldenEverything("structured-clone"),
};

/** What each version of Node has written into the golden file. */
function valueOfEachNode(): unknown {
  const shared = { beer: "Pils 🍺" };
  const fuse = Object.assign(new Error("a fuse"), { stack: "stack 2" });
  const failed = new TypeError("no current 🍺", { cause: fuse });
  return {
    text: ["", "é", "🍺"],
    shared: [shared, shared],
    atMs: 1_797_638_399_999,
    last: new Date(1_797_638_399_999),
    map: new Map<unknown, unknown>([
      [1, "a"],
      ["1", null],
    ]),
    set: new Set([undefined]),
    big: -(2n ** 100n),
    bytes: Uint8Array.of(0, 1, 255),
    floats: Float64Array.of(0.5),
    failed: Object.assign(failed, { stack: "stack 1" }),
    pattern: /a+🍺/giu,
    nested: [[], {}, [[-1, 1.5]]],
  };
}

const { versions } = golden("structured-clone.json") as {
  readonly versions: Readonly<Record<string, string>>;
};

// "as": the types of ES2023 lack this option, which Node 20 has.
const resizable = Reflect.construct(ArrayBuffer, [1, { maxByteLength: 9 }]) as ArrayBuffer;

export const clonedDataSubject: CodecSubject<unknown> = {
  codec: structuredCloneCodec(),
  bytesVary: true,
  samples: [
    undefined,
    null,
    -0,
    [[], new Set([1n]), new Map([[{}, new Date(0)]]), /a+/gi, new TypeError("t")],
    { views: [new Float64Array([1.5]), Buffer.from("a"), new BigInt64Array(3).subarray(1)] },
    new ArrayBuffer(9),
    "日本 é".repeat(9_000),
    Array.from({ length: 9 }),
  ],
  generate: (random) => new Map([[textFrom(random), { [textFrom(random)]: random() }]]),
  invalidValues: [
    () => 1,
    Symbol("s"),
    new SharedArrayBuffer(1),
    resizable,
    new WeakMap(),
    Promise.resolve(),
    new Array(100_000),
  ],
  invalidBytes: invalidClones,
  golden: [
    // `v8.serialize` returns this in every version of Node.
    { name: "Node 20.20", bytes: bytesFrom("ff0f30"), value: null, canonical: true },
    {
      name: "Node 26.10",
      bytes: bytesFrom("ff0f6f2201614900" + "7b01"),
      value: { a: 0 },
      canonical: true,
    },
    ...Object.entries(versions).map(([version, hex]) => ({
      name: `Node ${version}`,
      bytes: bytesFrom(hex),
      value: valueOfEachNode(),
      canonical: false,
    })),
  ],
};
