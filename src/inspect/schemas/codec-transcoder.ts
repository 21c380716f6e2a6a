/** Makes a transcoder from a codec whose values are plain data. */
import type { Codec } from "../../codec/codec.ts";
import type { Transcoder } from "./transcoder.ts";
import { jsonOfValue } from "./value-to-json.ts";

/** @param valueOf Parses JSON text into a value that the codec can encode. */
export function transcoderOf(
  codec: Codec<unknown>,
  valueOf: (json: string) => unknown,
): Transcoder {
  return {
    decode: (payload) => codec.decode(payload),
    toJson: (payload) => jsonOfValue(codec.decode(payload)),
    jsonOf: jsonOfValue,
    fromJson: (json) => codec.encode(valueOf(json)),
  };
}
