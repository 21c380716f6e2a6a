/** Encodes and decodes UTF-8. */

import { decodeUtf8 } from "../protocol/utf8.ts";
import { CodecError } from "../util/errors.ts";
import { Utf8Writer } from "../util/text/utf8-writer.ts";

/**
 * Shared by all codecs, because there can be thousands and each writer holds a buffer. Results stay
 * valid, because no byte is reused.
 */
export const utf8Writer: Utf8Writer = new Utf8Writer();

const decoderOmittingBom = new TextDecoder("utf-8", { fatal: true });

/**
 * Returns the text of `bytes`. One shared decoder is as fast as `node:buffer` (65 to 4000 bytes, Node
 * 20), and detects invalid UTF-8.
 *
 * @param bom Whether a byte order mark at the start stays in the text.
 * @throws {CodecError} if the bytes are not UTF-8, or more than a string can hold.
 */
export function readUtf8(bytes: Uint8Array, bom: "keep" | "omit"): string {
  try {
    return bom === "keep" ? decodeUtf8(bytes) : decoderOmittingBom.decode(bytes);
  } catch (cause) {
    throw new CodecError(`payload of ${bytes.length} bytes is not UTF-8 text`, {
      cause,
      details: { byteCount: bytes.length },
    });
  }
}
