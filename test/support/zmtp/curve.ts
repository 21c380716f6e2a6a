/** CURVE in tests: keys, predictable random numbers, and two sessions that talk to each other. */

import { poly1305 } from "@noble/ciphers/_poly1305.js";
import { hsalsa, salsa20 } from "@noble/ciphers/salsa.js";
import { curveCryptoOf } from "../../../src/io/curve-crypto.ts";
import { CurveClient } from "../../../src/protocol/zmtp/curve-client.ts";
import type { CurveCrypto } from "../../../src/protocol/zmtp/curve-crypto.ts";
import { CurveServer } from "../../../src/protocol/zmtp/curve-server.ts";
import { FrameSealer } from "../../../src/protocol/zmtp/frame-sealer.ts";
import type { MechanismFactory } from "../../../src/protocol/zmtp/mechanism.ts";
import { Session, type SessionOptions } from "../../../src/protocol/zmtp/session.ts";
import { encodeZ85 } from "../../../src/protocol/zmtp/z85.ts";
import { PeerError } from "../../../src/util/errors.ts";
import { hexOf, Recorder } from "./recorder.ts";

export const realCrypto: CurveCrypto = curveCryptoOf({ hsalsa, salsa20, poly1305 });

/** A secret key of 32 equal bytes, like those in the recordings. */
export function keyOf(byte: number): Uint8Array {
  return new Uint8Array(32).fill(byte);
}

/** Crypto with predictable random bytes. The first 32 are the short-term secret key. */
export function cryptoWith(shortSecretKey: Uint8Array): CurveCrypto {
  let isFirst = true;
  return {
    ...realCrypto,
    randomBytes(byteCount) {
      if (!isFirst) return new Uint8Array(byteCount).fill(0xab);
      isFirst = false;
      return shortSecretKey.slice();
    },
  };
}

export const serverSecretKey: Uint8Array = keyOf(0x11);
export const serverKey: Uint8Array = realCrypto.publicKeyOf(serverSecretKey);
const clientSecretKey: Uint8Array = keyOf(0x22);
export const clientKey: Uint8Array = realCrypto.publicKeyOf(clientSecretKey);

export function clientBy(
  crypto: CurveCrypto = realCrypto,
  expectedKey: Uint8Array = serverKey,
): MechanismFactory {
  const keys = { secretKey: clientSecretKey, publicKey: clientKey, serverKey: expectedKey };
  return (own) => new CurveClient(crypto, keys, own);
}

/** A server that accepts only the client of these tests. */
export function serverBy(
  crypto: CurveCrypto = realCrypto,
  allowedKey: Uint8Array = clientKey,
): MechanismFactory {
  const options = {
    secretKey: serverSecretKey,
    publicKey: serverKey,
    allow: (key: Uint8Array) => {
      if (hexOf(key) !== hexOf(allowedKey)) throw new PeerError("this client is not allowed");
    },
  };
  return (own) => new CurveServer(crypto, options, own);
}

/** The options of a libzmq socket that talks to a server or a client of these tests. */
export const libzmqCurve = {
  client: {
    curveServerKey: encodeZ85(serverKey),
    curvePublicKey: encodeZ85(clientKey),
    curveSecretKey: encodeZ85(clientSecretKey),
  },
  server: {
    curveServer: true,
    curvePublicKey: encodeZ85(serverKey),
    curveSecretKey: encodeZ85(serverSecretKey),
  },
} as const;

/** A session that encrypts what it sends, like a connection does. */
export class CurveEnd extends Recorder {
  readonly session: Session;
  /** The sent bytes, encrypted or not, with one chunk for each part. */
  readonly sentChunks: Uint8Array[] = [];
  error: unknown;
  #sealer: FrameSealer | undefined;

  constructor(options: SessionOptions) {
    super();
    this.session = new Session(options, this);
  }

  override send(bytes: Uint8Array): void {
    this.sentChunks.push(...(this.#sealer?.seal(bytes) ?? [bytes]));
  }

  override ready(...[peer, cipher]: Parameters<Recorder["ready"]>): this {
    if (cipher !== undefined) this.#sealer = new FrameSealer(cipher);
    return super.ready(peer, cipher);
  }

  receive(chunk: Uint8Array): void {
    try {
      this.session.receive(chunk, 0);
    } catch (error) {
      this.error = error;
    }
  }
}

/** Exchanges bytes between two sessions until neither has anything more to send. */
export function converse(one: CurveEnd, other: CurveEnd): void {
  for (const end of [one, other]) if (end.session.state === "idle") end.session.start(0);
  while (one.sentChunks.length + other.sentChunks.length > 0) {
    for (const chunk of one.sentChunks.splice(0)) other.receive(chunk.slice());
    for (const chunk of other.sentChunks.splice(0)) one.receive(chunk.slice());
  }
}
