/** The codec for plain text, compatible with pyplexo. The topic ends in `string_UTF-8`. */
import { CodecError } from "../util/errors.ts";
import type { Codec } from "./codec.ts";
import { readUtf8, utf8Writer } from "./utf8.ts";

const surrogateAlone = /\p{Surrogate}/u;

/**
 * Sends a string as UTF-8. A byte order mark is kept like any other character. Rejects strings with
 * a lone surrogate, which UTF-8 cannot represent, and payloads that are not valid UTF-8.
 */
export const stringCodec: Codec<string> = {
  name: "string_UTF-8",

  encode(value) {
    if (typeof value !== "string") {
      throw new CodecError(`stringCodec takes a string, not a value of type ${typeof value}`, {
        details: { type: typeof value },
      });
    }
    const bytes = utf8Writer.write(value);
    // If there are as many bytes as units, the text is ASCII, which contains no surrogate.
    if (bytes.length !== value.length && surrogateAlone.test(value)) {
      const index = value.search(surrogateAlone);
      throw new CodecError(
        `text of ${value.length} units has half a surrogate pair at index ${index}, ` +
          "which UTF-8 cannot express: a character was cut in two",
        { details: { index, unitCount: value.length } },
      );
    }
    return bytes;
  },

  decode(bytes) {
    return readUtf8(bytes, "keep");
  },
};
