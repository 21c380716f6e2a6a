/**
 * The short nonces of CURVE. Each peer numbers its boxes from 1, so that the receiver detects
 * reordering and replay.
 *
 * Source: RFC 26 (CurveZMQ), "Connection Nonces".
 */
import { PeerError } from "../../util/errors.ts";
import { readUint32, writeUint32 } from "../big-endian.ts";

export const shortNonceByteCount = 8;

/** Generates the nonces of outgoing boxes. */
export class NonceCounter {
  readonly #bytes = new Uint8Array(shortNonceByteCount);
  #high = 0;
  #low = 0;

  /** Returns the next nonce. Later calls overwrite its bytes. */
  next(): Uint8Array {
    this.#low = (this.#low + 1) >>> 0;
    if (this.#low === 0) this.#high += 1;
    writeUint32(this.#bytes, 0, this.#high);
    writeUint32(this.#bytes, 4, this.#low);
    return this.#bytes;
  }
}

/** Checks the nonces of incoming boxes. */
export class NonceChecker {
  #high = 0;
  #low = 0;

  /**
   * @returns `nonce`.
   * @throws {PeerError} unless it is greater than all earlier ones.
   */
  check(nonce: Uint8Array): Uint8Array {
    const high = readUint32(nonce, 0);
    const low = readUint32(nonce, 4);
    if (high < this.#high || (high === this.#high && low <= this.#low)) {
      throw new PeerError(
        "a nonce of the peer is not greater than the one before: it was replayed",
      );
    }
    this.#high = high;
    this.#low = low;
    return nonce;
  }
}
