/** Payloads of the simulated messages: a key and a number. */

const contentBytes = 8;
const poolBytes = 256 * 1024;

/**
 * Makes payloads of one length. What stands behind their content is never read, so there they overlap: many
 * long ones would take more time than the protocol.
 */
export class Payloads {
  readonly #byteCount: number;
  #pool = new ArrayBuffer(0);
  #at = 0;

  constructor(byteCount: number) {
    this.#byteCount = byteCount;
  }

  /** @param key An integer from 0 to 255. */
  make(key: string, number: number): Uint8Array {
    if (this.#at + this.#byteCount > this.#pool.byteLength) {
      this.#pool = new ArrayBuffer(poolBytes);
      this.#at = 0;
    }
    const payload = new Uint8Array(this.#pool, this.#at, this.#byteCount);
    this.#at += contentBytes;
    payload[0] = Number(key);
    for (let index = 1; index < 5; index++) payload[index] = number >>> (8 * (index - 1));
    return payload;
  }
}

export function contentOf(payload: Uint8Array): { key: string; number: number } {
  const [key = 0, first = 0, second = 0, third = 0, fourth = 0] = payload;
  return { key: String(key), number: first | (second << 8) | (third << 16) | (fourth << 24) };
}
