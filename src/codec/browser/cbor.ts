/** "plexo/cbor" for browsers. It uses the same build of cbor-x as in Node, which needs no `eval`. */

// @ts-expect-error The types of the package describe its ES module.
import library from "cbor-x/index-no-eval";
import { type BinaryCodecMaker, codecMaker } from "../binary/codec-factory.ts";
import { type CborX, cborLibrary } from "../cbor/library.ts";

export const cborCodec: BinaryCodecMaker = codecMaker("cborCodec", () =>
  // "as": the default export of a CommonJS module is its `exports`.
  cborLibrary(library as CborX),
);
