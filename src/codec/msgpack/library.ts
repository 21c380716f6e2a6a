/** Describes MessagePack: msgpackr writes it, and plexo's own reader reads it. */
import type { BinaryLibrary } from "../binary/binary-codec.ts";
import { messagePackByteLayout } from "./byte-layout.ts";
import { MessagePackReader } from "./reader.ts";

/**
 * The part of msgpackr that is used. Its own types would force every user of plexo to install it.
 */
export interface Msgpackr {
  readonly Packr: new (
    options: object,
  ) => {
    pack(value: unknown): Uint8Array;
  };
}

export function messagePackLibrary({ Packr }: Msgpackr): BinaryLibrary {
  const packr = new Packr({ useRecords: false, variableMapSize: true });
  return {
    name: "msgpack",
    format: "MessagePack",
    integerMin: -(2n ** 63n),
    integerMax: 2n ** 64n - 1n,
    write: (value) => packr.pack(value),
    byteLayout: messagePackByteLayout,
    makeReader: (depthMax, int64) => new MessagePackReader(depthMax, int64),
  };
}
