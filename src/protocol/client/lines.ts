/** Writes and reads the lines of the client protocol; see "Frames" in docs/protocols/client.md. */
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { PeerError } from "../../util/errors.ts";
import { base64Of } from "../../util/text/base64.ts";
import { Utf8Writer } from "../../util/text/utf8-writer.ts";
import { decodeUtf8 } from "../utf8.ts";
import type { ClientHeader, ServerHeader } from "./frames.ts";

type Header = Readonly<Record<string, unknown>>;

/** Text stands in its line, and bytes follow the lines of their frame. */
export type LinePayload = string | Uint8Array;

/** A line whose payload is not text. */
export class BinaryLine {
  readonly header: string;
  /** Never changes. */
  readonly payload: Uint8Array;
  readonly length: number;

  constructor(header: string, payload: Uint8Array) {
    this.header = header;
    this.payload = payload;
    this.length = header.length + payload.length;
  }
}

/** Without its LF. */
export type Line = string | BinaryLine;

/** A binary frame begins with the length of its lines. */
export const textLengthBytes = 4;

const writer = new Utf8Writer();

export function lineOf(header: ClientHeader | ServerHeader, payload?: LinePayload): Line {
  return withPayload(JSON.stringify(header), payload);
}

export function withPayload(header: string, payload: LinePayload | undefined): Line {
  if (payload === undefined) return header;
  return typeof payload === "string" ? `${header}\t${payload}` : new BinaryLine(header, payload);
}

/** For a peer that reads no binary frames. */
export function asText(line: Line): string {
  if (typeof line === "string") return line;
  return `${line.header.slice(0, -1)},"isBase64":true}\t${base64Of(line.payload)}`;
}

/**
 * Calls `each` with every line of a frame. Consecutive lines with the same header share its object.
 * @throws {PeerError} at the first header that is no JSON object, or if a binary frame is malformed.
 */
export function readLines(
  frame: string | Uint8Array,
  each: (header: Header, payload: LinePayload | undefined) => void,
): void {
  const binary = typeof frame === "string" ? undefined : new BinaryFrame(frame);
  const lines = typeof frame === "string" ? frame : (binary?.lines ?? "");
  let lastText: string | undefined;
  let header: Header = {};
  // Not by `split`, which would allocate all lines at once.
  for (let start = 0; start < lines.length; ) {
    const end = lines.indexOf("\n", start);
    const line = end < 0 ? lines.slice(start) : lines.slice(start, end);
    start += line.length + 1;
    if (line === "") continue;
    const tab = line.indexOf("\t");
    const headerEnd = tab >= 0 ? tab : binary ? line.lastIndexOf("}") + 1 : line.length;
    const text = line.slice(0, headerEnd);
    if (text !== lastText) header = parseHeader(text);
    lastText = text;
    if (tab >= 0) each(header, line.slice(tab + 1));
    else each(header, headerEnd < line.length ? binary?.take(line.slice(headerEnd)) : undefined);
  }
}

class BinaryFrame {
  readonly lines: string;
  readonly #bytes: Uint8Array;
  #at: number;

  /** @throws {PeerError} */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#at = textLengthBytes;
    try {
      const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(0);
      this.lines = decodeUtf8(this.#next(length));
    } catch (cause) {
      throw new PeerError("a binary frame does not begin with its lines", { cause });
    }
  }

  /** Returns the next payload. @throws {PeerError} */
  take(digits: string): Uint8Array {
    const payload = this.#next(/^\d+$/.test(digits) ? Number(digits) : Number.NaN);
    // A short payload that waits in a queue must not keep a long frame in memory.
    return payload.length * 2 < payload.buffer.byteLength ? payload.slice() : payload;
  }

  #next(length: number): Uint8Array {
    const { buffer, byteOffset, length: end } = this.#bytes;
    if (!(this.#at + length <= end)) throw new PeerError("a payload's length exceeds its frame");
    this.#at += length;
    // Not by `subarray`, which would return a Buffer in Node.
    return new Uint8Array(buffer, byteOffset + this.#at - length, length);
  }
}

function parseHeader(text: string): Header {
  try {
    const header: unknown = parseBoundedJson(text);
    if (isObject(header)) return header;
  } catch {
    // The parser's message would quote the text, which may contain a token.
  }
  throw new PeerError("a header is not a JSON object");
}

/** Returns JSON on one line as text, and else the bytes themselves. */
export function linePayloadOf(bytes: Uint8Array, isJson: boolean): LinePayload {
  try {
    const text = isJson ? decodeUtf8(bytes) : undefined;
    if (text?.includes("\n") === false) return text;
  } catch {
    // The bytes are not UTF-8.
  }
  return bytes;
}

/** Reverses `linePayloadOf`. The bytes never change, but may be a view into a larger buffer. */
export function payloadBytes(payload: LinePayload): Uint8Array {
  return typeof payload === "string" ? writer.write(payload) : payload;
}
