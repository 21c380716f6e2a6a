/** Converts ZMTP text. Names, socket types and error reasons are ASCII. */
import { decodeUtf8 } from "../utf8.ts";

const questionMark = 0x3f;

/** Encodes `text`, which must be ASCII or Latin-1 (one byte per character). */
export function asciiBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
  return bytes;
}

/** Decodes bytes for display and comparison. Anything but visible ASCII and spaces becomes `?`. */
export function asciiText(bytes: Uint8Array): string {
  // One call, because V8 keeps a string that is joined from characters as a tree of all its pieces.
  return decodeUtf8(bytes.every(isPrintable) ? bytes : bytes.map(printableOf));
}

function isPrintable(byte: number): boolean {
  return isVisible(byte) || byte === 0x20;
}

function printableOf(byte: number): number {
  return isPrintable(byte) ? byte : questionMark;
}

/** True for `VCHAR` of RFC 5234: printing characters without the space. */
export function isVisible(byte: number): boolean {
  return byte > 0x20 && byte < 0x7f;
}
