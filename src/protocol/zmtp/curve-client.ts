/**
 * The client side of the CURVE handshake. The client sends first, and knows the server's public
 * key.
 *
 * Source: RFC 26 (CurveZMQ), "HELLO", "WELCOME", "INITIATE", "READY".
 */
import { PeerError } from "../../util/errors.ts";
import { asciiBytes } from "./ascii.ts";
import { encodeCommand } from "./command.ts";
import { CurveBox, LongNonceBox, sharedKey } from "./curve-box.ts";
import { type CurveCrypto, curveKeyByteCount } from "./curve-crypto.ts";
import { CurveMessageCipher } from "./curve-message-cipher.ts";
import { NonceChecker, NonceCounter, shortNonceByteCount } from "./curve-nonce.ts";
import { joinBytes } from "./join-bytes.ts";
import type { HandshakeFrame, LocalProperties, Mechanism } from "./mechanism.ts";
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
  readonly #local: LocalProperties;
  /**
   * The transient key, used for this connection only. It gives forward secrecy: an attacker who
   * later obtains the permanent keys cannot decrypt the traffic.
   */
  readonly #transientSecretKey: Uint8Array;
  readonly #transientPublicKey: Uint8Array;
  readonly #ownNonces = new NonceCounter();
  readonly #peerNonces = new NonceChecker();
  /** Shared key of the client's transient key and the server's permanent key; set by `start`. */
  #helloKey: Uint8Array = new Uint8Array(0);
  /** Shared key of both transient keys; defined once WELCOME has arrived. */
  #key: Uint8Array | undefined;
  #peerMetadata: Metadata | undefined;
  #cipher: CurveMessageCipher | undefined;

  constructor(crypto: CurveCrypto, keys: CurveClientKeys, local: LocalProperties) {
    this.#crypto = crypto;
    this.#keys = keys;
    this.#local = local;
    this.#transientSecretKey = crypto.randomBytes(curveKeyByteCount);
    this.#transientPublicKey = crypto.publicKeyOf(this.#transientSecretKey);
  }

  start(): HandshakeFrame {
    this.#helloKey = sharedKey(this.#crypto, this.#transientSecretKey, this.#keys.serverKey);
    const nonce = this.#ownNonces.next();
    const signature = new CurveBox(this.#crypto, this.#helloKey, asciiBytes("CurveZMQHELLO---"));
    const data = joinBytes(
      version,
      new Uint8Array(paddingByteCount),
      this.#transientPublicKey,
      nonce,
      signature.seal(new Uint8Array(signatureByteCount), nonce),
    );
    return { frame: encodeCommand("HELLO", data), admits: false };
  }

  receive(name: string, data: Uint8Array): HandshakeFrame | undefined {
    const expected = this.#key === undefined ? "WELCOME" : "READY";
    if (name !== expected) throw unexpected(name, expected);
    if (this.#key === undefined) return this.#receiveWelcome(data);
    this.#receiveReady(data, this.#key);
    return undefined;
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get cipher(): CurveMessageCipher | undefined {
    return this.#cipher;
  }

  get pendingStep(): string {
    return this.#key === undefined
      ? "its WELCOME arrived: perhaps its public key is not the one configured here"
      : `its READY arrived: perhaps it does not allow this end's key, or accepts no ${this.#local.socketType} peer`;
  }

  /** A client sends no ERROR. */
  reasonFor(): undefined {
    return undefined;
  }

  #receiveWelcome(data: Uint8Array): HandshakeFrame {
    const welcomeBox = new LongNonceBox(this.#crypto, this.#helloKey, "WELCOME-");
    const content = data.length === welcomeByteCount ? welcomeBox.open(data) : undefined;
    if (content === undefined) {
      throw new PeerError(
        "WELCOME cannot be decrypted: the server's public key is not the one configured here",
      );
    }
    const serverTransientKey = content.subarray(0, curveKeyByteCount);
    const cookie = content.subarray(curveKeyByteCount);
    this.#key = sharedKey(this.#crypto, this.#transientSecretKey, serverTransientKey);
    const nonce = this.#ownNonces.next();
    const box = new CurveBox(this.#crypto, this.#key, asciiBytes("CurveZMQINITIATE"));
    const identity = joinBytes(
      this.#keys.publicKey,
      this.#vouch(serverTransientKey),
      this.#local.metadata,
    );
    const initiate = joinBytes(cookie, nonce, box.seal(identity, nonce));
    // The server replies with READY, and may then send messages.
    return { frame: encodeCommand("INITIATE", initiate), admits: true };
  }

  /**
   * Proves that the transient key belongs to the client, using the client's permanent secret key.
   */
  #vouch(serverTransientKey: Uint8Array): Uint8Array {
    const key = sharedKey(this.#crypto, this.#keys.secretKey, serverTransientKey);
    const content = joinBytes(this.#transientPublicKey, this.#keys.serverKey);
    return new LongNonceBox(this.#crypto, key, "VOUCH---").seal(content);
  }

  #receiveReady(data: Uint8Array, key: Uint8Array): void {
    const nonce = this.#peerNonces.check(data.subarray(0, shortNonceByteCount));
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQREADY---"));
    const metadata = box.open(data.subarray(shortNonceByteCount), nonce);
    if (metadata === undefined)
      throw new PeerError("READY cannot be decrypted: it is not from the server");
    this.#peerMetadata = parseMetadata(metadata);
    this.#cipher = new CurveMessageCipher(this.#crypto, {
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
