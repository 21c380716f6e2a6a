/** Key agreement and random bytes for CURVE, from `node:crypto`. */
import { createPrivateKey, createPublicKey, diffieHellman, randomBytes } from "node:crypto";
import {
  type CurveCiphers,
  type CurveCrypto,
  curveKeyByteCount,
} from "../protocol/zmtp/curve-crypto.ts";

// The DER prefixes of a 32-byte X25519 key in the encodings that Node reads (RFC 8410).
const secretKeyHead = Buffer.from("302e020100300506032b656e04220420", "hex");
const publicKeyHead = Buffer.from("302a300506032b656e032100", "hex");

/** @param ciphers From `@noble/ciphers`, because the platform has no Salsa20. */
export function curveCryptoOf(ciphers: CurveCiphers): CurveCrypto {
  return {
    ...ciphers,
    randomBytes: (byteCount) => new Uint8Array(randomBytes(byteCount)),
    publicKeyOf,
    agree(secretKey, publicKey) {
      const key = Buffer.concat([publicKeyHead, publicKey]);
      try {
        return new Uint8Array(
          diffieHellman({
            privateKey: privateKeyOf(secretKey),
            publicKey: createPublicKey({ key, format: "der", type: "spki" }),
          }),
        );
      } catch {
        // With keys of 32 bytes this can fail only if the secret would be all zeros.
        return undefined;
      }
    },
  };
}

/** Generates an X25519 key pair. */
export function newCurveKeys(): { readonly publicKey: Uint8Array; readonly secretKey: Uint8Array } {
  const secretKey = new Uint8Array(randomBytes(curveKeyByteCount));
  return { publicKey: publicKeyOf(secretKey), secretKey };
}

function publicKeyOf(secretKey: Uint8Array): Uint8Array {
  const encoded = createPublicKey(privateKeyOf(secretKey)).export({ format: "der", type: "spki" });
  return new Uint8Array(encoded.subarray(publicKeyHead.length));
}

function privateKeyOf(secretKey: Uint8Array): ReturnType<typeof createPrivateKey> {
  const key = Buffer.concat([secretKeyHead, secretKey]);
  return createPrivateKey({ key, format: "der", type: "pkcs8" });
}
