import { UsageError } from "../errors.ts";

const decoder = new TextDecoder("utf-8", { fatal: true });

/**
 * Decodes a text file, or a line of one. The decoder drops a leading byte order mark.
 * @param name What the error calls the text, such as its path.
 * @throws {UsageError} if it is not UTF-8. The error does not show the contents.
 */
export function decodeFileText(bytes: Uint8Array, name = "it"): string {
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    throw new UsageError(`${name} is not UTF-8 text; save the file as UTF-8`, { cause });
  }
}
