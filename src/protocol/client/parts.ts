/** Joins the parts of a long payload; see "Flow control" in docs/protocols/client.md. */
import { PeerError } from "../../util/errors.ts";
import type { LinePayload } from "./lines.ts";

export class Parts {
  /** The characters or bytes so far. */
  length = 0;
  #parts: LinePayload[] = [];

  add(part: LinePayload): void {
    // Empty parts would take memory without counting.
    if (part.length > 0) this.#parts.push(part);
    this.length += part.length;
  }

  /** Returns the whole payload. @throws {PeerError} if it has both text and bytes. */
  end(last: LinePayload): LinePayload {
    if (this.length === 0) return last;
    const [parts, length] = [[...this.#parts, last], this.length + last.length];
    this.#parts = [];
    this.length = 0;
    if (parts.every((part) => typeof part === "string")) return parts.join("");
    const whole = new Uint8Array(length);
    let at = 0;
    for (const part of parts) {
      if (typeof part === "string") throw new PeerError("a payload has parts of text and of bytes");
      whole.set(part, at);
      at += part.length;
    }
    return whole;
  }
}
