/**
 * "plexo/encrypted": encrypts and authenticates the bytes of any codec, on any transport. The topic
 * shows it: `json` becomes `json_xchacha20-poly1305`. Needs the package `@noble/ciphers`.
 *
 * On the wire are the key's id (4 bytes, big-endian), a random nonce (24), the ciphertext and its
 * tag (16). With nonces of 24 bytes, a key can encrypt 2^80 messages before two of them share a
 * nonce with a probability of 2^-33, so you need not count messages.
 *
 * It hides the content and detects changes. It does not hide that a message is sent, by whom, its
 * length and its type, and it does not prevent replays of recorded messages. docs/wrapping.md has
 * more.
 */
import { CodecError, UsageError } from "../errors.ts";
import { checkCodec } from "./check-codec.ts";
import type { Codec } from "./codec.ts";
import { type Cipher, loadCipher } from "./encrypted/cipher.ts";

/** A key with the number that identifies it in messages. */
export interface EncryptionKey {
  /** From 0 to 2^32 - 1. Never reuse it for another key. */
  readonly id: number;
  /** 32 random bytes, from `randomBytes(32)` of `node:crypto`. Do not use a password. */
  readonly key: Uint8Array;
}

interface Prepared {
  /** The id of the key, as written in messages. */
  readonly head: Uint8Array;
  readonly cipher: Cipher;
}

const keyBytes = 32;
const idMax = 2 ** 32 - 1;
const idBytes = 4;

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
  checkCodec("encryptedCodec", codec);
  checkKeys(keys);
  const cipherOf = loadCipher();
  const name = `${codec.name}_xchacha20-poly1305`;
  const prepare = ({ id, key }: EncryptionKey): Prepared => {
    const head = headOf(id);
    // Authenticate the codec name too, so that another codec with the same key rejects the message.
    const context = Uint8Array.of(...head, ...new TextEncoder().encode(name));
    // A copy, because the caller may change the array afterwards.
    return { head, cipher: cipherOf(Uint8Array.from(key), context) };
  };
  const own = prepare(keys[0]);
  const known = new Map(keys.map((each) => [each.id, prepare(each)]));

  return {
    name,

    encode(value) {
      const sealed = own.cipher.encrypt(codec.encode(value));
      const bytes = new Uint8Array(idBytes + sealed.length);
      bytes.set(own.head);
      bytes.set(sealed, idBytes);
      return bytes;
    },

    decode(bytes) {
      if (bytes.length < idBytes) throw refused("too short to name its key");
      const id = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
      const found = known.get(id);
      if (found === undefined)
        throw refused(`encrypted with the key ${id}, which is not known here`);
      let opened: Uint8Array;
      try {
        opened = found.cipher.decrypt(bytes.subarray(idBytes));
      } catch {
        throw refused(`changed on its way, or encrypted with another key of the same id, ${id}`);
      }
      return codec.decode(opened);
    },

    get schema() {
      return codec.schema;
    },

    isSecret: true,
  };
}

function checkKeys(keys: readonly EncryptionKey[]): void {
  // JavaScript callers may pass anything.
  const isKey = (each: EncryptionKey | undefined): boolean => {
    const { id = -1, key } = each ?? {};
    return Number.isInteger(id) && id >= 0 && id <= idMax && key instanceof Uint8Array;
  };
  const given: unknown = keys;
  if (!Array.isArray(given) || keys.length === 0 || !keys.every(isKey)) {
    // The error must not show the keys.
    throw new UsageError("give encryptedCodec at least one key, as in [{ id: 1, key: 32 bytes }]");
  }
  for (const { id, key } of keys) {
    if (key.length !== keyBytes) {
      throw new UsageError(`the key ${id} has ${key.length} bytes; give ${keyBytes}`);
    }
  }
  if (new Set(keys.map(({ id }) => id)).size < keys.length) {
    throw new UsageError("two keys given to encryptedCodec have the same id");
  }
}

function headOf(id: number): Uint8Array {
  const head = new Uint8Array(idBytes);
  new DataView(head.buffer).setUint32(0, id);
  return head;
}

function refused(reason: string): CodecError {
  return new CodecError(`payload refused: ${reason}`, { details: { reason } });
}
