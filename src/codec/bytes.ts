/** The codec for raw bytes. The topic ends in `bytes`. */
import { CodecError } from "../util/errors.ts";
import type { Codec } from "./codec.ts";

/**
 * Sends bytes as they are. They are copied on both sides: on encode because the sender may change
 * its array while the message waits, on decode because the buffer is reused. To avoid the copies,
 * use `transmitRaw` and `reactRaw`.
 */
export const bytesCodec: Codec<Uint8Array> = {
  name: "bytes",

  encode(value) {
    if (!(value instanceof Uint8Array)) {
      throw new CodecError(`bytesCodec takes a Uint8Array, not a value of type ${typeof value}`, {
        details: { type: typeof value },
      });
    }
    return new Uint8Array(value);
  },

  decode(bytes) {
    return new Uint8Array(bytes);
  },
};
