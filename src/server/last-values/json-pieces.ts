/** Writes and reads a JSON object whose arrays are too large for one string. Their elements are objects or arrays. */
import { Buffer } from "node:buffer";

/** Each piece costs a call to the thread pool, so small elements share one. */
const pieceLengthMin = 262_144;
const [quote, backslash, openBrace, closeBrace, openBracket, closeBracket] = Buffer.from('"\\{}[]');
/** Inside the object, and inside one of its arrays. */
const elementDepth = 2;

/** @param members At least one. */
export function* jsonPiecesOf(
  members: object,
  arrays: Readonly<Record<string, Iterable<object>>>,
): Generator<string> {
  let piece = JSON.stringify(members).slice(0, -1);
  for (const [name, elements] of Object.entries(arrays)) {
    piece += `,${JSON.stringify(name)}:[`;
    let separator = "";
    for (const element of elements) {
      piece += separator + JSON.stringify(element);
      separator = ",";
      if (piece.length < pieceLengthMin) continue;
      yield piece;
      piece = "";
    }
    piece += "]";
  }
  yield `${piece}}`;
}

/**
 * @param revive Converts an element as soon as it is complete, before its array is known.
 * @throws {SyntaxError} (rejects)
 */
export async function parseJsonPieces(
  chunks: AsyncIterable<Buffer>,
  revive: (element: unknown) => unknown,
): Promise<unknown> {
  const scanner = new ElementScanner();
  const elements: unknown[] = [];
  /** The text without the elements, in which `[index]` stands for each one. */
  let outline = "";
  let parts: Buffer[] = [];
  for await (const chunk of chunks) {
    let start = 0;
    for (const { offset, isEnd } of scanner.boundariesIn(chunk)) {
      const text = String(Buffer.concat([...parts, chunk.subarray(start, offset)]));
      parts = [];
      start = offset;
      outline += isEnd ? `[${elements.length}]` : text;
      if (isEnd) elements.push(revive(JSON.parse(text)));
    }
    parts.push(chunk.subarray(start));
  }
  if (scanner.isInElement) throw new SyntaxError("the JSON text ends early");
  return JSON.parse(outline + String(Buffer.concat(parts)), (_name, value: unknown) =>
    Array.isArray(value) && typeof value[0] === "number" ? elements[value[0]] : value,
  );
}

/** Finds where the elements begin and end. `JSON.parse` checks the syntax. */
class ElementScanner {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  get isInElement(): boolean {
    return this.#depth > elementDepth;
  }

  boundariesIn(chunk: Buffer): { offset: number; isEnd: boolean }[] {
    const boundaries = [];
    for (let offset = 0; offset < chunk.length; offset++) {
      const byte = chunk[offset];
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === quote) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === backslash;
      else if (byte === openBrace || byte === openBracket) {
        if (this.#depth === elementDepth) boundaries.push({ offset, isEnd: false });
        this.#depth += 1;
      } else if (byte === closeBrace || byte === closeBracket) {
        this.#depth -= 1;
        if (this.#depth === elementDepth) boundaries.push({ offset: offset + 1, isEnd: true });
      }
    }
    return boundaries;
  }
}
