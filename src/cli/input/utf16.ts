/** Detects UTF-16 input, and converts it to UTF-8. */
import { Buffer } from "node:buffer";
import { TextDecoder } from "node:util";
import { CodecError } from "plexo";

/**
 * Converts input that begins with a UTF-16 byte order mark, as Windows PowerShell writes it. Other
 * input passes unchanged.
 * @throws {CodecError} if what follows the mark is not UTF-16.
 */
export async function* asUtf8(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let begin: Uint8Array | undefined = new Uint8Array(0);
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    let bytes = chunk;
    if (begin !== undefined) {
      bytes = Buffer.concat([begin, chunk]);
      const isIncomplete = bytes.length === 0 || (bytes.length === 1 && (bytes[0] ?? 0) >= 0xfe);
      begin = isIncomplete ? bytes : undefined;
      if (isIncomplete) continue;
      decoder = decoderOf(bytes);
    }
    yield decoder === undefined ? bytes : recoded(decoder, bytes);
  }
  if (begin !== undefined) yield begin;
  if (decoder !== undefined) yield recoded(decoder);
}

function decoderOf([first, second]: Uint8Array): TextDecoder | undefined {
  if (first === 0xff && second === 0xfe) return new TextDecoder("utf-16le", { fatal: true });
  if (first === 0xfe && second === 0xff) return new TextDecoder("utf-16be", { fatal: true });
  return undefined;
}

/** @param bytes Undefined at the end of the input. */
function recoded(decoder: TextDecoder, bytes?: Uint8Array): Uint8Array {
  try {
    return Buffer.from(decoder.decode(bytes, { stream: bytes !== undefined }));
  } catch (cause) {
    throw new CodecError("the input begins like UTF-16, but is not; save it as UTF-8", { cause });
  }
}

/**
 * Whether a line is UTF-16 without a byte order mark that was decoded as UTF-8. Then every second
 * character is a control character, NUL for Latin letters.
 */
export function looksLikeUtf16(line: string): boolean {
  return line.length > 1 && (hasControlFrom(line, 0) || hasControlFrom(line, 1));
}

const sampleLength = 100;

/** Whether every second character from `start` on is below U+0007, as the high bytes of most scripts are. */
function hasControlFrom(line: string, start: number): boolean {
  for (let index = start; index < Math.min(line.length, sampleLength); index += 2) {
    if (line.charCodeAt(index) > 6) return false;
  }
  return true;
}
