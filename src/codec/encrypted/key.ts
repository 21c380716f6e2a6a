/** A key with the number that identifies it in messages. */
export interface EncryptionKey {
  /** From 0 to 2^32 - 1. Never reuse it for another key. */
  readonly id: number;
  /** 32 random bytes, from `randomBytes(32)` of `node:crypto`. Do not use a password. */
  readonly key: Uint8Array;
}
