/**
 * "plexo/encrypted": encrypts and authenticates the bytes of any codec, on any transport. The topic
 * shows it: `json` becomes `json_xchacha20-poly1305`. Needs the package `@noble/ciphers`.
 *
 * On the wire are the key's id (4 bytes, big-endian), a random nonce (24), the ciphertext and its
 * tag (16). With nonces of 24 bytes, a key can encrypt 2^80 messages before two of them share a
 * nonce with a probability of 2^-33, so you need not count messages.
 *
 * It hides the content and detects changes. It does not hide that a message is sent, by whom, its
 * length and its type, and it does not prevent replays of recorded messages. For more, see
 * docs/security.md and docs/protocols/security.md.
 */
import type { Codec } from "./codec.ts";
import { makeEncryptedCodec } from "./encrypted/encrypted-codec.ts";
import type { EncryptionKey } from "./encrypted/key.ts";
import { requireCiphers } from "./encrypted/require-library.ts";

export type { EncryptionKey };

/**
 * Wraps `codec` so that its bytes are encrypted.
 *
 * The ciphertext is not bound to the message type. Use one key per type if an attacker could pass
 * one type off as another.
 *
 * @param keys The first key encrypts; all of them decrypt. To change the key while programs run,
 *   add the new key after the old one everywhere, then move it to the front everywhere, then remove
 *   the old one everywhere.
 * @throws {UsageError} if the argument is not a codec, a key is invalid, two keys have the same id,
 *   or the package is not installed. Errors never contain a key.
 */
export function encryptedCodec<T>(
  codec: Codec<T>,
  keys: readonly [EncryptionKey, ...EncryptionKey[]],
): Codec<T> {
  return makeEncryptedCodec(codec, keys, requireCiphers);
}
