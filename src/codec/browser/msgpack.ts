/** "plexo/msgpack" for browsers. It uses the same build of msgpackr as in Node, which needs no `eval`. */

// @ts-expect-error This build of the package has no types.
import library from "msgpackr/index-no-eval";
import { type BinaryCodecMaker, codecMaker } from "../binary/codec-factory.ts";
import { type Msgpackr, messagePackLibrary } from "../msgpack/library.ts";

export const msgpackCodec: BinaryCodecMaker = codecMaker("msgpackCodec", () =>
  // "as": the default export of a CommonJS module is its `exports`.
  messagePackLibrary(library as Msgpackr),
);
