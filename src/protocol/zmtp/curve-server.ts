/**
 * The server side of the CURVE handshake. Clients know the server's public key, and the server
 * decides which clients to allow.
 *
 * Source: RFC 26 (CurveZMQ), "HELLO", "WELCOME", "INITIATE", "READY", "ERROR".
 */
import { PeerError } from "../../errors.ts";
import { asciiBytes } from "./ascii.ts";
import { encodeCommand } from "./command.ts";
import { areSame, CurveBox, CurveParcels, sharedKey } from "./curve-box.ts";
import { type CurveCrypto, curveKeyByteCount } from "./curve-crypto.ts";
import { OwnNonces, PeerNonces, shortNonceByteCount } from "./curve-nonce.ts";
import { CurveTraffic } from "./curve-traffic.ts";
import { joinBytes } from "./join-bytes.ts";
import type { Mechanism, OwnEnd, Utterance } from "./mechanism.ts";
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
const shortKeyAt = 74;
const signatureNonceAt = shortKeyAt + curveKeyByteCount;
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
  readonly #own: OwnEnd;
  readonly #ownNonces = new OwnNonces();
  readonly #peerNonces = new PeerNonces();
  /**
   * Opens the cookie that the client returns. The cookie holds all the state that the server needs
   * for INITIATE, so the server stores nothing else. Each connection has its own cookie key, so
   * that a cookie cannot be replayed on another one. The first valid INITIATE discards the key.
   */
  #cookies: CurveParcels | undefined;
  #peerMetadata: Metadata | undefined;
  #cipher: CurveTraffic | undefined;
  #reason: string | undefined;

  constructor(crypto: CurveCrypto, options: CurveServerOptions, own: OwnEnd) {
    this.#crypto = crypto;
    this.#options = options;
    this.#own = own;
  }

  /** The client sends first. */
  start(): undefined {
    return undefined;
  }

  receive(name: string, data: Uint8Array): Utterance {
    const expected = this.#cookies === undefined ? "HELLO" : "INITIATE";
    if (name !== expected) {
      throw new PeerError(`command ${name} in the CURVE handshake, ${expected} expected`, {
        details: { name, expected },
      });
    }
    return this.#cookies === undefined ? this.#greeted(data) : this.#initiated(data, this.#cookies);
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get cipher(): CurveTraffic | undefined {
    return this.#cipher;
  }

  get awaited(): string {
    return this.#cookies === undefined
      ? "its HELLO came: perhaps both ends are servers, and one has to be the client"
      : "its INITIATE came";
  }

  /**
   * Only an authenticated plexo client gets a reason. Non-plexo clients get none: after an ERROR
   * libzmq never reconnects, even if the server later allows its key.
   */
  reasonFor(): string | undefined {
    return this.#reason;
  }

  #greeted(data: Uint8Array): Utterance {
    if (data.length !== helloByteCount || data[0] !== versionMajor) {
      throw new PeerError(
        `HELLO of ${data.length} bytes and version ${data[0]}, ${helloByteCount} and ${versionMajor} expected`,
        { details: { byteCount: data.length, version: data[0] } },
      );
    }
    const clientShortKey = data.subarray(shortKeyAt, signatureNonceAt);
    const key = sharedKey(this.#crypto, this.#options.secretKey, clientShortKey);
    const nonce = this.#peerNonces.take(data.subarray(signatureNonceAt, signatureAt));
    const signature = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQHELLO---"));
    if (signature.open(data.subarray(signatureAt), nonce) === undefined) {
      throw new PeerError(
        "HELLO cannot be decrypted: the client was given another server key than this end's",
      );
    }
    const shortSecretKey = this.#crypto.randomBytes(curveKeyByteCount);
    const cookieKey = this.#crypto.randomBytes(curveKeyByteCount);
    this.#cookies = new CurveParcels(this.#crypto, cookieKey, "COOKIE--");
    const content = joinBytes(
      this.#crypto.publicKeyOf(shortSecretKey),
      this.#cookies.seal(joinBytes(clientShortKey, shortSecretKey)),
    );
    const welcome = new CurveParcels(this.#crypto, key, "WELCOME-").seal(content);
    return { frame: encodeCommand("WELCOME", welcome), admits: false };
  }

  #initiated(data: Uint8Array, cookies: CurveParcels): Utterance {
    const cookie = cookies.open(data.subarray(0, cookieByteCount));
    if (cookie === undefined)
      throw new PeerError("INITIATE contains another cookie than the client was given");
    const clientShortKey = cookie.subarray(0, curveKeyByteCount);
    const shortSecretKey = cookie.subarray(curveKeyByteCount);
    const key = sharedKey(this.#crypto, shortSecretKey, clientShortKey);
    const boxAt = cookieByteCount + shortNonceByteCount;
    const nonce = this.#peerNonces.take(data.subarray(cookieByteCount, boxAt));
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQINITIATE"));
    const identity = box.open(data.subarray(boxAt), nonce);
    const metadataAt = curveKeyByteCount + vouchByteCount;
    if (identity === undefined || identity.length < metadataAt) {
      throw new PeerError("INITIATE cannot be decrypted: it is not from the sender of HELLO");
    }
    const clientKey = identity.subarray(0, curveKeyByteCount);
    const vouchKey = sharedKey(this.#crypto, shortSecretKey, clientKey);
    const vouch = identity.subarray(curveKeyByteCount, metadataAt);
    this.#checkVouch(
      new CurveParcels(this.#crypto, vouchKey, "VOUCH---").open(vouch),
      clientShortKey,
    );
    this.#cookies = undefined;
    const metadata = parseMetadata(identity.subarray(metadataAt));
    if (plexoIdentity(metadata) !== undefined) this.#reason = refusedStatus;
    this.#options.allow(clientKey);
    this.#reason = undefined;
    this.#peerMetadata = metadata;
    return this.#ready(key);
  }

  #checkVouch(vouch: Uint8Array | undefined, clientShortKey: Uint8Array): void {
    const expected = joinBytes(clientShortKey, this.#options.publicKey);
    if (vouch !== undefined && areSame(vouch, expected)) return;
    throw new PeerError("the client has not proved that the public key it shows is its own");
  }

  #ready(key: Uint8Array): Utterance {
    const nonce = this.#ownNonces.next();
    const box = new CurveBox(this.#crypto, key, asciiBytes("CurveZMQREADY---"));
    const frame = encodeCommand("READY", joinBytes(nonce, box.seal(this.#own.metadata, nonce)));
    this.#cipher = new CurveTraffic(this.#crypto, {
      key,
      isServer: true,
      ownNonces: this.#ownNonces,
      peerNonces: this.#peerNonces,
    });
    return { frame, admits: true };
  }
}
