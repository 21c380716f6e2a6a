/**
 * The client side of the CURVE handshake. The client sends first, and knows the server's public
 * key.
 *
 * Source: RFC 26 (CurveZMQ), "HELLO", "WELCOME", "INITIATE", "READY".
 */
import { PeerError } from "../../errors.ts";
import { asciiBytes } from "./ascii.ts";
import { encodeCommand } from "./command.ts";
import { CurveBox, CurveParcels, sharedKey } from "./curve-box.ts";
import { type CurveCrypto, curveKeyByteCount } from "./curve-crypto.ts";
import { OwnNonces, PeerNonces, shortNonceByteCount } from "./curve-nonce.ts";
import { CurveTraffic } from "./curve-traffic.ts";
import { joinBytes } from "./join-bytes.ts";
import type { Mechanism, OwnEnd, Utterance } from "./mechanism.ts";
import { type Metadata, parseMetadata } from "./metadata.ts";

/** Keys of 32 bytes. */
export interface CurveClientKeys {
  readonly secretKey: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

const version = Uint8Array.of(1, 0);
const paddingByteCount = 72;
const signatureByteCount = 64;
const welcomeByteCount = 160;

export class CurveClient implements Mechanism {
  readonly name = "CURVE";
  readonly isServer = false;
  readonly #crypto: CurveCrypto;
  readonly #keys: CurveClientKeys;
  readonly #own: OwnEnd;
  /**
   * The transient key, used for this connection only. It gives forward secrecy: an attacker who
   * later obtains the permanent keys cannot decrypt the traffic.
   */
  readonly #shortSecretKey: Uint8Array;
  readonly #shortPublicKey: Uint8Array;
  readonly #ownNonces = new OwnNonces();
  readonly #peerNonces = new PeerNonces();
  /** Shared key of the client's transient key and the server's permanent key; set by `start`. */
  #helloKey: Uint8Array = new Uint8Array(0);
  /** Shared key of both transient keys; defined once WELCOME has arrived. */
  #key: Uint8Array | undefined;
  #peerMetadata: Metadata | undefined;
  #cipher: CurveTraffic | undefined;

  constructor(crypto: CurveCrypto, keys: CurveClientKeys, own: OwnEnd) {
    this.#crypto = crypto;
    this.#keys = keys;
    this.#own = own;
    this.#shortSecretKey = crypto.randomBytes(curveKeyByteCount);
    this.#shortPublicKey = crypto.publicKeyOf(this.#shortSecretKey);
  }

  start(): Utterance {
    this.#helloKey = sharedKey(this.#crypto, this.#shortSecretKey, this.#keys.serverKey);
    const nonce = this.#ownNonces.next();
    const signature = new CurveBox(this.#crypto, this.#helloKey, asciiBytes("CurveZMQHELLO---"));
    const data = joinBytes(
      version,
      new Uint8Array(paddingByteCount),
      this.#shortPublicKey,
      nonce,
      signature.seal(new Uint8Array(signatureByteCount), nonce),
    );
    return { frame: encodeCommand("HELLO", data), admits: false };
  }

  receive(name: string, data: Uint8Array): Utterance | undefined {
    const expected = this.#key === undefined ? "WELCOME" : "READY";
    if (name !== expected) throw unexpected(name, expected);
    if (this.#key === undefined) return this.#welcomed(data);
    this.#readied(data, this.#key);
    return undefined;
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get cipher(): CurveTraffic | undefined {
    return this.#cipher;
  }

  get awaited(): string {
    return this.#key === undefined
      ? "its WELCOME came: perhaps its public key is not the one that was given here"
      : `its READY came: perhaps it does not allow this end's key, or accepts no ${this.#own.socketType} peer`;
  }

  /** A client sends no ERROR. */
  reasonFor(): undefined {
    return undefined;
  }

  #welcomed(data: Uint8Array): Utterance {
    const parcels = new CurveParcels(this.#crypto, this.#helloKey, "WELCOME-");
    const content = data.length === welcomeByteCount ? parcels.open(data) : undefined;
    if (content === undefined) {
      throw new PeerError(
        "WELCOME cannot be decrypted: the server has another public key than given here",
      );
    }
    const serverShortKey = content.subarray(0, curveKeyByteCount);
    const cookie = content.subarray(curveKeyByteCount);
    this.#key = sharedKey(this.#crypto, this.#shortSecretKey, serverShortKey);
    const nonce = this.#ownNonces.next();
    const box = new CurveBox(this.#crypto, this.#key, asciiBytes("CurveZMQINITIATE"));
    const identity = joinBytes(
      this.#keys.publicKey,
      this.#vouch(serverShortKey),
      this.#own.metadata,
    );
    const initiate = joinBytes(cookie, nonce, box.seal(identity, nonce));
    // The server replies with READY, and may then send messages.
    return { frame: encodeCommand("INITIATE", initiate), admits: true };
  }

  /**
   * Proves that the transient key belongs to the client, using the client's permanent secret key.
   */
  #vouch(serverShortKey: Uint8Array): Uint8Array {
    const key = sharedKey(this.#crypto, this.#keys.secretKey, serverShortKey);
    const content = joinBytes(this.#shortPublicKey, this.#keys.serverKey);
    return new CurveParcels(this.#crypto, key, "VOUCH---").seal(content);
  }

  #readied(data: Uint8Array, key: Uint8Array): void {
    const nonce = this.#peerNonces.take(data.subarray(0, shortNonceByteCount));
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQREADY---"));
    const metadata = box.open(data.subarray(shortNonceByteCount), nonce);
    if (metadata === undefined)
      throw new PeerError("READY cannot be decrypted: it is not from the server");
    this.#peerMetadata = parseMetadata(metadata);
    this.#cipher = new CurveTraffic(this.#crypto, {
      key,
      isServer: false,
      ownNonces: this.#ownNonces,
      peerNonces: this.#peerNonces,
    });
  }
}

function unexpected(name: string, expected: string): PeerError {
  const hint = name === "HELLO" ? ": both ends are clients, and one has to be the server" : "";
  return new PeerError(`command ${name} in the CURVE handshake, ${expected} expected${hint}`, {
    details: { name, expected },
  });
}
