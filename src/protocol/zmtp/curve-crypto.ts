/**
 * The cryptographic primitives that CURVE needs. The platform provides random bytes and key
 * agreement, and a crypto library provides the ciphers.
 */
export interface CurveCrypto extends CurveCiphers {
  /** Cryptographically secure random bytes. */
  randomBytes(byteCount: number): Uint8Array;
  /** X25519. @param secretKey 32 bytes. */
  publicKeyOf(secretKey: Uint8Array): Uint8Array;
  /**
   * X25519 key agreement.
   * @returns The shared secret; undefined for a public key that yields the same secret for every
   *   secret key.
   */
  agree(secretKey: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined;
}

/** The ciphers, with the signatures of `@noble/ciphers`. */
export interface CurveCiphers {
  /** Derives a subkey of 8 words from `key` and the first 16 bytes of an XSalsa20 nonce. */
  readonly hsalsa: (
    sigma: Uint32Array,
    key: Uint32Array,
    nonce: Uint32Array,
    out: Uint32Array,
  ) => void;
  /** @param output May be `data`. Default: a new array. */
  readonly salsa20: (
    key: Uint8Array,
    nonce: Uint8Array,
    data: Uint8Array,
    output?: Uint8Array,
  ) => Uint8Array;
  readonly poly1305: (message: Uint8Array, key: Uint8Array) => Uint8Array;
}

export const curveKeyByteCount = 32;
