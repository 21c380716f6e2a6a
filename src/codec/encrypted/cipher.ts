/** XChaCha20-Poly1305 with a random nonce for each message, which precedes the ciphertext. */
import { createRequire } from "node:module";
import type * as chacha from "@noble/ciphers/chacha.js";
import type * as utils from "@noble/ciphers/utils.js";
import { isBundled, loadUnbundled } from "../optional-package.ts";

type Library = typeof chacha & typeof utils;

export interface Cipher {
  encrypt(bytes: Uint8Array): Uint8Array;
  /** Throws if the message was encrypted with another key or context, or has been changed. */
  decrypt(bytes: Uint8Array): Uint8Array;
}

const wanted = { name: "@noble/ciphers", version: "2", neededBy: "encryptedCodec" };

/**
 * Returns the function that creates ciphers. `context` is associated data: authenticated, but not
 * encrypted.
 *
 * @throws {UsageError} if the package is not installed.
 */
export function loadCipher(): (key: Uint8Array, context: Uint8Array) => Cipher {
  const { managedNonce, xchacha20poly1305 } = load();
  return managedNonce(xchacha20poly1305);
}

function load(): Library {
  try {
    return (
      isBundled
        ? { ...require("@noble/ciphers/chacha.js"), ...require("@noble/ciphers/utils.js") }
        : {
            ...createRequire(import.meta.url)("@noble/ciphers/chacha.js"),
            ...createRequire(import.meta.url)("@noble/ciphers/utils.js"),
          }
    ) as Library;
  } catch (cause) {
    const modules = ["@noble/ciphers/chacha.js", "@noble/ciphers/utils.js"];
    return loadUnbundled(wanted, modules, cause) as Library;
  }
}
