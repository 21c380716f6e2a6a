/**
 * CURVE boxes: authenticated encryption between two peers.
 *
 * The cipher is XSalsa20-Poly1305, as in NaCl's `crypto_box` and `crypto_secretbox`. A nonce has 24
 * bytes. The key and the first 16 bytes of the nonce yield a subkey, which is derived once because
 * it is the same for all messages in one direction. Each message adds a short nonce of 8 bytes.
 *
 * Source: RFC 26 (CurveZMQ), "Cryptographic Notation"; D. J. Bernstein, "Extending the Salsa20 nonce".
 */
import { PeerError } from "../../util/errors.ts";
import { asciiBytes } from "./ascii.ts";
import type { CurveCrypto } from "./curve-crypto.ts";
import { joinBytes } from "./join-bytes.ts";

/** How much longer a box is than its plaintext. The authentication tag comes first. */
export const boxTagByteCount = 16;
/** The key stream begins with the one-time Poly1305 key. */
const tagKeyByteCount = 32;
const noncePrefixByteCount = 16;
/** Larger workspaces are not reused. */
const workspaceBytesMax = 64 * 1024;

const sigma = wordsOf(asciiBytes("expand 32-byte k"));

export class CurveBox {
  readonly #crypto: CurveCrypto;
  readonly #key: Uint8Array;
  /** Reused for all boxes, because the ciphers are twice as fast on word-aligned bytes. */
  #workspace = new Uint8Array(0);

  /**
   * @param key From `sharedKey`, or any 32 random bytes.
   * @param noncePrefix The first 16 bytes of all nonces.
   */
  constructor(crypto: CurveCrypto, key: Uint8Array, noncePrefix: Uint8Array) {
    this.#crypto = crypto;
    this.#key = deriveSubkey(crypto, key, noncePrefix);
  }

  /**
   * Returns a buffer in which the caller prepares the plaintext for `sealWorkspace`.
   * @returns 32 zero bytes, followed by `byteCount` bytes. The next call reuses the memory.
   */
  workspace(byteCount: number): Uint8Array {
    const wanted = tagKeyByteCount + byteCount;
    if (wanted > workspaceBytesMax) return new Uint8Array(wanted);
    if (wanted > this.#workspace.length) {
      this.#workspace = new Uint8Array(Math.min(workspaceBytesMax, 2 * wanted));
    }
    return this.#workspace.subarray(0, wanted).fill(0, 0, tagKeyByteCount);
  }

  /** @returns The box, which is a view of `workspace`. */
  sealWorkspace(workspace: Uint8Array, nonce: Uint8Array): Uint8Array {
    this.#crypto.salsa20(this.#key, nonce, workspace, workspace);
    const tagKey = workspace.subarray(0, tagKeyByteCount);
    const tag = this.#crypto.poly1305(workspace.subarray(tagKeyByteCount), tagKey);
    workspace.set(tag, tagKeyByteCount - boxTagByteCount);
    return workspace.subarray(tagKeyByteCount - boxTagByteCount);
  }

  /** @param nonce The short nonce (the last 8 bytes). It must never be reused. */
  seal(content: Uint8Array, nonce: Uint8Array): Uint8Array {
    const workspace = this.workspace(content.length);
    workspace.set(content, tagKeyByteCount);
    return this.sealWorkspace(workspace, nonce).slice();
  }

  /** @returns The plaintext in new memory; undefined if authentication fails. */
  open(box: Uint8Array, nonce: Uint8Array): Uint8Array | undefined {
    if (box.length < boxTagByteCount) return undefined;
    const workspace = this.workspace(box.length - boxTagByteCount);
    workspace.set(box.subarray(boxTagByteCount), tagKeyByteCount);
    const opened = this.#crypto.salsa20(this.#key, nonce, workspace);
    const tagKey = opened.subarray(0, tagKeyByteCount);
    const tag = this.#crypto.poly1305(workspace.subarray(tagKeyByteCount), tagKey);
    if (!constantTimeEqual(tag, box.subarray(0, boxTagByteCount))) return undefined;
    return opened.subarray(tagKeyByteCount);
  }
}

/** A handshake box with a random long nonce (16 bytes), which is sent in front of the box. */
export class LongNonceBox {
  readonly #crypto: CurveCrypto;
  readonly #key: Uint8Array;
  readonly #name: Uint8Array;

  /** @param name The first 8 bytes of all nonces. */
  constructor(crypto: CurveCrypto, key: Uint8Array, name: string) {
    this.#crypto = crypto;
    this.#key = key;
    this.#name = asciiBytes(name);
  }

  /** @returns The 16 random bytes of the nonce, and the box. */
  seal(content: Uint8Array): Uint8Array {
    const nonce = this.#crypto.randomBytes(noncePrefixByteCount);
    return joinBytes(nonce, this.#box(nonce).seal(content, nonce.subarray(8)));
  }

  /** @returns The plaintext; undefined if authentication fails. */
  open(sealed: Uint8Array): Uint8Array | undefined {
    if (sealed.length < noncePrefixByteCount) return undefined;
    const nonce = sealed.subarray(0, noncePrefixByteCount);
    return this.#box(nonce).open(sealed.subarray(noncePrefixByteCount), nonce.subarray(8));
  }

  #box(nonce: Uint8Array): CurveBox {
    return new CurveBox(this.#crypto, this.#key, joinBytes(this.#name, nonce.subarray(0, 8)));
  }
}

/**
 * Precomputes the key for all boxes between two key pairs, like `crypto_box_beforenm`.
 * @throws {PeerError} if the public key yields the same shared secret for every secret key.
 */
export function sharedKey(
  crypto: CurveCrypto,
  secretKey: Uint8Array,
  publicKey: Uint8Array,
): Uint8Array {
  const shared = crypto.agree(secretKey, publicKey);
  if (shared === undefined)
    throw new PeerError("the peer's public key is invalid: it yields an all-zero shared secret");
  return deriveSubkey(crypto, shared, new Uint8Array(noncePrefixByteCount));
}

/** Compares in constant time, wherever the arrays differ. */
export function constantTimeEqual(one: Uint8Array, other: Uint8Array): boolean {
  let difference = one.length ^ other.length;
  for (const [index, byte] of one.entries()) difference |= byte ^ (other[index] ?? 0);
  return difference === 0;
}

function deriveSubkey(crypto: CurveCrypto, key: Uint8Array, prefix: Uint8Array): Uint8Array {
  const extended = new Uint32Array(8);
  crypto.hsalsa(sigma, wordsOf(key), wordsOf(prefix), extended);
  return new Uint8Array(extended.buffer);
}

/** In the platform's byte order, as the crypto library expects. */
function wordsOf(bytes: Uint8Array): Uint32Array {
  return new Uint32Array(bytes.slice().buffer);
}
