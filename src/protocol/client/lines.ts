/** Writes and reads the lines of the client protocol; see "Frames" in docs/protocols/client.md. */
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { PeerError } from "../../util/errors.ts";
import { base64Of, bytesOfBase64 } from "../../util/text/base64.ts";
import { Utf8Writer } from "../../util/text/utf8-writer.ts";
import { decodeUtf8 } from "../utf8.ts";
import type { ClientHeader, ServerHeader } from "./frames.ts";

type Header = Readonly<Record<string, unknown>>;

const writer = new Utf8Writer();

/** Returns a line without its LF. @param payload From `payloadText`. */
export function lineOf(header: ClientHeader | ServerHeader, payload?: string): string {
  const text = JSON.stringify(header);
  return payload === undefined ? text : `${text}\t${payload}`;
}

/**
 * Calls `each` with every line of a frame. Consecutive lines with the same header share its object.
 * @throws {PeerError} at the first header that is no JSON object.
 */
export function readLines(
  frame: string,
  each: (header: Header, payload: string | undefined) => void,
): void {
  let lastText: string | undefined;
  let header: Header = {};
  // Not by `split`, which would allocate all lines at once.
  for (let start = 0; start < frame.length; ) {
    const end = frame.indexOf("\n", start);
    const line = end < 0 ? frame.slice(start) : frame.slice(start, end);
    start += line.length + 1;
    if (line === "") continue;
    const tab = line.indexOf("\t");
    const text = tab < 0 ? line : line.slice(0, tab);
    if (text !== lastText) header = parseHeader(text);
    lastText = text;
    each(header, tab < 0 ? undefined : line.slice(tab + 1));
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

/** Returns a payload as it stands in a line, and the header's `isBase64`. */
export function payloadText(
  bytes: Uint8Array,
  isJson: boolean,
): { text: string; isBase64: true | undefined } {
  try {
    const text = isJson ? decodeUtf8(bytes) : undefined;
    if (text?.includes("\n") === false) return { text, isBase64: undefined };
  } catch {
    // The bytes are not UTF-8.
  }
  return { text: base64Of(bytes), isBase64: true };
}

/**
 * Reverses `payloadText`. The bytes never change, but may be a view into a buffer of 16 KiB.
 * @throws {PeerError} if the base64 is malformed.
 */
export function payloadBytes(text: string, isBase64: boolean | undefined): Uint8Array {
  const bytes = isBase64 ? bytesOfBase64(text) : writer.write(text);
  if (bytes === undefined) throw new PeerError("a payload is not padded base64");
  return bytes;
}
