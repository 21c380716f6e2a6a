/**
 * The server side of the CURVE handshake. Clients know the server's public key, and the server
 * decides which clients to allow.
 *
 * Source: RFC 26 (CurveZMQ), "HELLO", "WELCOME", "INITIATE", "READY", "ERROR".
 */
import { PeerError } from "../../util/errors.ts";
import { asciiBytes } from "./ascii.ts";
import { encodeCommand } from "./command.ts";
import { CurveBox, constantTimeEqual, LongNonceBox, sharedKey } from "./curve-box.ts";
import { type CurveCrypto, curveKeyByteCount } from "./curve-crypto.ts";
import { CurveMessageCipher } from "./curve-message-cipher.ts";
import { NonceChecker, NonceCounter, shortNonceByteCount } from "./curve-nonce.ts";
import { joinBytes } from "./join-bytes.ts";
import type { HandshakeFrame, LocalProperties, Mechanism } from "./mechanism.ts";
import { type Metadata, parseMetadata, plexoIdentity } from "./metadata.ts";

export interface CurveServerOptions {
  /** 32 bytes, like every key. */
  readonly secretKey: Uint8Array;
  readonly publicKey: Uint8Array;
  /**
   * Checks whether a client may connect. The handshake has proved that the client owns `clientKey`.
   * @throws {PeerError} if the client is not allowed, with a message that says what to do.
   */
  allow(clientKey: Uint8Array): void;
}

const versionMajor = 1;
const transientKeyAt = 74;
const signatureNonceAt = transientKeyAt + curveKeyByteCount;
const signatureAt = signatureNonceAt + shortNonceByteCount;
const helloByteCount = 194;
const cookieByteCount = 96;
const vouchByteCount = 96;
/** The ERROR reason for a client that is not allowed: a ZAP status code (RFC 27). */
const refusedStatus = "400";

export class CurveServer implements Mechanism {
  readonly name = "CURVE";
  readonly isServer = true;
  readonly #crypto: CurveCrypto;
  readonly #options: CurveServerOptions;
  readonly #local: LocalProperties;
  readonly #ownNonces = new NonceCounter();
  readonly #peerNonces = new NonceChecker();
  /**
   * Opens the cookie that the client returns. The cookie holds all the state that the server needs
   * for INITIATE, so the server stores nothing else. Each connection has its own cookie key, so
   * that a cookie cannot be replayed on another one. The first valid INITIATE discards the key.
   */
  #cookieBox: LongNonceBox | undefined;
  #peerMetadata: Metadata | undefined;
  #cipher: CurveMessageCipher | undefined;
  #reason: string | undefined;

  constructor(crypto: CurveCrypto, options: CurveServerOptions, local: LocalProperties) {
    this.#crypto = crypto;
    this.#options = options;
    this.#local = local;
  }

  /** The client sends first. */
  start(): undefined {
    return undefined;
  }

  receive(name: string, data: Uint8Array): HandshakeFrame {
    const expected = this.#cookieBox === undefined ? "HELLO" : "INITIATE";
    if (name !== expected) {
      throw new PeerError(`command ${name} in the CURVE handshake, ${expected} expected`, {
        details: { name, expected },
      });
    }
    return this.#cookieBox === undefined
      ? this.#receiveHello(data)
      : this.#receiveInitiate(data, this.#cookieBox);
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get cipher(): CurveMessageCipher | undefined {
    return this.#cipher;
  }

  get pendingStep(): string {
    return this.#cookieBox === undefined
      ? "its HELLO arrived: perhaps both ends are servers, and one has to be the client"
      : "its INITIATE arrived";
  }

  /**
   * Only an authenticated plexo client gets a reason. Non-plexo clients get none: after an ERROR
   * libzmq never reconnects, even if the server later allows its key.
   */
  reasonFor(): string | undefined {
    return this.#reason;
  }

  #receiveHello(data: Uint8Array): HandshakeFrame {
    if (data.length !== helloByteCount || data[0] !== versionMajor) {
      throw new PeerError(
        `HELLO of ${data.length} bytes and version ${data[0]}, ${helloByteCount} and ${versionMajor} expected`,
        { details: { byteCount: data.length, version: data[0] } },
      );
    }
    const clientTransientKey = data.subarray(transientKeyAt, signatureNonceAt);
    const key = sharedKey(this.#crypto, this.#options.secretKey, clientTransientKey);
    const nonce = this.#peerNonces.check(data.subarray(signatureNonceAt, signatureAt));
    const signature = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQHELLO---"));
    if (signature.open(data.subarray(signatureAt), nonce) === undefined) {
      throw new PeerError(
        "HELLO cannot be decrypted: the client has the wrong public key for this server",
      );
    }
    const transientSecretKey = this.#crypto.randomBytes(curveKeyByteCount);
    const cookieKey = this.#crypto.randomBytes(curveKeyByteCount);
    this.#cookieBox = new LongNonceBox(this.#crypto, cookieKey, "COOKIE--");
    const content = joinBytes(
      this.#crypto.publicKeyOf(transientSecretKey),
      this.#cookieBox.seal(joinBytes(clientTransientKey, transientSecretKey)),
    );
    const welcome = new LongNonceBox(this.#crypto, key, "WELCOME-").seal(content);
    return { frame: encodeCommand("WELCOME", welcome), admits: false };
  }

  #receiveInitiate(data: Uint8Array, cookieBox: LongNonceBox): HandshakeFrame {
    const cookie = cookieBox.open(data.subarray(0, cookieByteCount));
    if (cookie === undefined)
      throw new PeerError("INITIATE contains the wrong cookie: it is not the one sent in WELCOME");
    const clientTransientKey = cookie.subarray(0, curveKeyByteCount);
    const transientSecretKey = cookie.subarray(curveKeyByteCount);
    const key = sharedKey(this.#crypto, transientSecretKey, clientTransientKey);
    const boxAt = cookieByteCount + shortNonceByteCount;
    const nonce = this.#peerNonces.check(data.subarray(cookieByteCount, boxAt));
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQINITIATE"));
    const identity = box.open(data.subarray(boxAt), nonce);
    const metadataAt = curveKeyByteCount + vouchByteCount;
    if (identity === undefined || identity.length < metadataAt) {
      throw new PeerError("INITIATE cannot be decrypted: it is not from the sender of HELLO");
    }
    const clientKey = identity.subarray(0, curveKeyByteCount);
    const vouchKey = sharedKey(this.#crypto, transientSecretKey, clientKey);
    const vouch = identity.subarray(curveKeyByteCount, metadataAt);
    this.#checkVouch(
      new LongNonceBox(this.#crypto, vouchKey, "VOUCH---").open(vouch),
      clientTransientKey,
    );
    this.#cookieBox = undefined;
    const metadata = parseMetadata(identity.subarray(metadataAt));
    if (plexoIdentity(metadata) !== undefined) this.#reason = refusedStatus;
    this.#options.allow(clientKey);
    this.#reason = undefined;
    this.#peerMetadata = metadata;
    return this.#makeReady(key);
  }

  #checkVouch(vouch: Uint8Array | undefined, clientTransientKey: Uint8Array): void {
    const expected = joinBytes(clientTransientKey, this.#options.publicKey);
    if (vouch !== undefined && constantTimeEqual(vouch, expected)) return;
    throw new PeerError("the client has not proved that it owns the public key it presents");
  }

  #makeReady(key: Uint8Array): HandshakeFrame {
    const nonce = this.#ownNonces.next();
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQREADY---"));
    const frame = encodeCommand("READY", joinBytes(nonce, box.seal(this.#local.metadata, nonce)));
    this.#cipher = new CurveMessageCipher(this.#crypto, {
      key,
      isServer: true,
      ownNonces: this.#ownNonces,
      peerNonces: this.#peerNonces,
    });
    return { frame, admits: true };
  }
}
