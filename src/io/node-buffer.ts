/** Adapts bytes for libraries that accept only Node's `Buffer`. */
import { Buffer } from "node:buffer";

/** A view of the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function utf8Length(text: string): number {
  return Buffer.byteLength(text);
}
