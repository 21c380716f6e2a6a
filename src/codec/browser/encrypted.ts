/** "plexo/encrypted" for browsers. */
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { managedNonce } from "@noble/ciphers/utils.js";
import { makeEncryptedCodec } from "../encrypted/encrypted-codec.ts";
import type * as entry from "../encrypted.ts";

export const encryptedCodec: typeof entry.encryptedCodec = (codec, keys) =>
  makeEncryptedCodec(codec, keys, () => ({ managedNonce, xchacha20poly1305 }));
