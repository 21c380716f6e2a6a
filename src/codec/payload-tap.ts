/** Gets the bytes that a codec decodes from inside any wrappers around it, such as compression. */
import type { Decoder } from "./schema.ts";

export class PayloadTap<T = unknown> {
  /** The codec uses this function as its `decode`. */
  readonly decode: (bytes: Uint8Array) => T;
  #observe: ((bytes: Uint8Array) => void) | undefined;

  constructor(decode: (bytes: Uint8Array) => T) {
    this.decode = (bytes) => {
      this.#observe?.(bytes);
      return decode(bytes);
    };
  }

  /**
   * @param outer The codec, or a wrapper around it. A wrapper may decode several values per payload.
   * @throws {Error} if the payload does not reach the codec.
   */
  unwrap(outer: Decoder, payload: Uint8Array): readonly Uint8Array[] {
    if (outer.decode === this.decode) return [payload];
    const parts: Uint8Array[] = [];
    this.#observe = (bytes) => parts.push(bytes);
    try {
      outer.decode(payload);
    } catch {
      // The caller inspects also the bytes that the codec refuses.
    } finally {
      this.#observe = undefined;
    }
    if (parts.length === 0) throw new Error("the payload cannot be unwrapped");
    return parts;
  }
}
