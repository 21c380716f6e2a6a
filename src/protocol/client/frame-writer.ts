/** Collects the lines of one frame; see "Frames" in docs/protocols/client.md. */
import { encodeUtf8 } from "../utf8.ts";
import { type Line, textLengthBytes } from "./lines.ts";

export class FrameWriter {
  #text = "";
  #payloads: Uint8Array[] = [];
  #payloadBytes = 0;

  /** The characters and bytes so far. */
  get length(): number {
    return this.#text.length + this.#payloadBytes;
  }

  add(line: Line): void {
    const text = typeof line === "string" ? line : this.#addPayload(line.header, line.payload);
    this.#text = this.#text === "" ? text : `${this.#text}\n${text}`;
  }

  #addPayload(header: string, payload: Uint8Array): string {
    this.#payloads.push(payload);
    this.#payloadBytes += payload.length;
    return `${header}${payload.length}`;
  }

  /**
   * Returns the frame, and starts the next.
   * @param memory Provides the bytes of a binary frame.
   */
  take(memory?: { take(length: number): Uint8Array }): string | Uint8Array {
    const [text, payloads] = [this.#text, this.#payloads];
    this.#text = "";
    if (payloads.length === 0) return text;
    const lines = encodeUtf8(text);
    const length = textLengthBytes + lines.length + this.#payloadBytes;
    const frame = memory?.take(length) ?? new Uint8Array(length);
    new DataView(frame.buffer).setUint32(0, lines.length);
    let at = textLengthBytes;
    for (const part of [lines, ...payloads]) {
      frame.set(part, at);
      at += part.length;
    }
    this.#payloads = [];
    this.#payloadBytes = 0;
    return frame;
  }
}
