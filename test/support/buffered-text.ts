import type { Readable } from "node:stream";

/** Reads all that a stream has buffered. Since Node 26, one `read()` may return only the first chunk. */
export function readBufferedText(stream: Readable): string {
  return String(stream.read(stream.readableLength) ?? "");
}
