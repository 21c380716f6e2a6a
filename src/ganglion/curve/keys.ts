/** Generates and parses CURVE keys, which are Z85 strings as in all ZeroMQ programs. */

import { newCurveKeys } from "../../io/curve-crypto.ts";
import { decodeZ85, encodeZ85 } from "../../protocol/zmtp/z85.ts";
import { UsageError } from "../../util/errors.ts";

/** A CURVE key pair. Each key is a Z85 string of 40 characters. */
export interface CurveKeys {
  /** Identifies this node. Give it to the peers. */
  readonly publicKey: string;
  /** Proves this node's identity. Never share it. */
  readonly secretKey: string;
}

const keyLength = 40;

/** Generates a new CURVE key pair. */
export function generateCurveKeys(): CurveKeys {
  const { publicKey, secretKey } = newCurveKeys();
  return { publicKey: encodeZ85(publicKey), secretKey: encodeZ85(secretKey) };
}

/**
 * @param what Names the key in the error. The error omits the key itself, which may be secret.
 * @throws {UsageError} if the text is not a key.
 */
export function parseKey(what: string, text: unknown): Uint8Array {
  const key = typeof text === "string" && text.length === keyLength ? decodeZ85(text) : undefined;
  if (key !== undefined) return key;
  throw new UsageError(`${what} is not a key: a key has ${keyLength} characters of Z85`);
}
