/** Creates targets for codecs, which may refuse input only by a CodecError. */
import type { Codec } from "../../src/codec/codec.ts";
import { CodecError, PeerError } from "../../src/util/errors.ts";
import { messageTarget } from "./message-target.ts";
import type { FuzzTarget } from "./target.ts";

/** @param dictionary Bytes with a meaning in the codec's format. */
export function codecTarget<T>(codec: Codec<T>, dictionary: readonly Uint8Array[]): FuzzTarget {
  return messageTarget<T>({
    dictionary,
    decode(bytes) {
      try {
        return codec.decode(bytes);
      } catch (error) {
        if (error instanceof CodecError) throw new PeerError(error.message);
        throw error;
      }
    },
    encode: (value) => codec.encode(value),
  });
}
