/** The codec implementation that plexo/msgpack and plexo/cbor share. */

import { checkChoice } from "../../checks/choice.ts";
import { reasonOf } from "../../text/cause.ts";
import type { Codec } from "../codec.ts";
import { DataSearch } from "../data/data-search.ts";
import { depthMaxOf } from "../data/depth.ts";
import { misfitError } from "../data/misfit.ts";
import type { CodecSteps } from "../data/steps.ts";
import { BinaryFormat } from "./binary-format.ts";
import type { BinaryOptions } from "./codec-maker.ts";
import { withoutUndefined } from "./data-changes.ts";
import type { BinaryReader } from "./reader.ts";
import { type Notation, writeWholeNumbers } from "./whole-numbers.ts";

/** A format, and the library that writes it. */
export interface BinaryLibrary {
  /** The codec's name. */
  readonly name: string;
  /** The name of the format, for error messages. */
  readonly format: string;
  readonly integerMin: bigint;
  readonly integerMax: bigint;
  /** Encodes a value, with bigints as integers. Never reuses the memory of a result. */
  readonly write: (value: unknown) => Uint8Array;
  readonly notation: Notation;
  readonly makeReader: (depthMax: number, int64: "auto" | "bigint") => BinaryReader;
}

/** The libraries use twice as much stack per level as plexo does. */
const depthMaxMost = 1_000;

/** @throws {UsageError} if an option is out of range. */
export function makeBinaryCodec(
  library: BinaryLibrary,
  { toWire, checkWire, fromWire, schema }: CodecSteps<unknown>,
  options: BinaryOptions,
): Codec<unknown> {
  const depthMax = depthMaxOf(options, depthMaxMost);
  const int64 = checkChoice("int64", options.int64 ?? "auto", ["auto", "bigint"]);
  const format = new BinaryFormat(library, int64);
  const search = new DataSearch(format, depthMax);
  const reader = library.makeReader(depthMax, int64);
  return {
    name: library.name,

    encode(value) {
      let wire = toWire(value);
      checkWire?.(wire);
      format.hasWideInteger = false;
      if (search.hasUndefined(wire)) {
        wire = withoutUndefined(wire);
        checkWire?.(wire);
      }
      const bytes = written(library, wire);
      return format.hasWideInteger ? writeWholeNumbers(bytes, library.notation) : bytes;
    },

    decode(bytes) {
      return fromWire(reader.read(bytes));
    },

    get schema() {
      return schema?.({ int64 });
    },
  };
}

/** Reports any error of the library as an invalid value. */
function written({ write }: BinaryLibrary, value: unknown): Uint8Array {
  try {
    return write(value);
  } catch (cause) {
    throw misfitError({ subject: "value", pointer: "", reason: reasonOf(cause), cause });
  }
}
