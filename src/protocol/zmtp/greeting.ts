/**
 * Encodes and reads the ZMTP greeting: the first 64 bytes that each peer sends.
 *
 * Source: RFC 37 (ZMTP 3.1), "Formal Grammar" and "Version Negotiation".
 */
import { PeerError } from "../../util/errors.ts";
import { asciiBytes, asciiText } from "./ascii.ts";

export const greetingByteCount = 64;
/**
 * The length of the signature and major version. A peer may wait for these before it sends the rest
 * of its own greeting.
 */
export const greetingStartByteCount = 11;

/** The supported revisions. On the wire they differ in how subscriptions are sent. */
export type ZmtpRevision = "3.0" | "3.1";

const signatureStart = 0xff;
const paddingEndAt = 8;
const signatureEndAt = 9;
const versionMajorAt = 10;
const versionMinorAt = 11;
const mechanismAt = 12;
const mechanismBytesMax = 20;
const asServerAt = 32;

/**
 * Encodes a ZMTP 3.1 greeting, byte for byte like libzmq's. The last padding octet is 1, because
 * libzmq's ZMTP 1.0 peers expect a length there.
 * @param asServer The as-server field, for mechanisms with a server. libzmq neither sets nor reads
 *   it.
 */
export function encodeGreeting(mechanism: string, asServer = false): Uint8Array {
  const bytes = new Uint8Array(greetingByteCount);
  bytes[0] = signatureStart;
  bytes[paddingEndAt] = 1;
  bytes[signatureEndAt] = 0x7f;
  bytes[versionMajorAt] = 3;
  bytes[versionMinorAt] = 1;
  bytes.set(asciiBytes(mechanism), mechanismAt);
  if (asServer) bytes[asServerAt] = 1;
  return bytes;
}

/** Collects the peer's greeting, and rejects it as soon as it cannot be a ZMTP 3 greeting. */
export class GreetingReader {
  readonly #bytes = new Uint8Array(greetingByteCount);
  #count = 0;

  /**
   * Consumes the missing bytes of the greeting from the start of `chunk`.
   * @returns The number of bytes consumed.
   * @throws {PeerError} if the peer is older than 3.0, or not a ZMTP peer.
   */
  push(chunk: Uint8Array): number {
    const taken = chunk.subarray(0, greetingByteCount - this.#count);
    this.#bytes.set(taken, this.#count);
    this.#count += taken.length;
    // A ZMTP 1.0 peer never sends 64 bytes on its own, so detect it at the first wrong byte.
    checkSignature(this.#bytes, this.#count);
    checkVersion(this.#bytes, this.#count);
    return taken.length;
  }

  /** True once the peer's version is known and supported. */
  get begun(): boolean {
    return this.#count >= greetingStartByteCount;
  }

  get complete(): boolean {
    return this.#count === greetingByteCount;
  }

  get byteCount(): number {
    return this.#count;
  }

  /**
   * Compares all 20 octets of the mechanism field. The greeting must be complete.
   * @throws {PeerError} if the peer's mechanism is not `own`.
   */
  checkMechanism(own: string): void {
    const field = this.#bytes.subarray(mechanismAt, mechanismAt + mechanismBytesMax);
    let end = mechanismBytesMax;
    while (end > 0 && field[end - 1] === 0) end--;
    const peer = asciiText(field.subarray(0, end));
    if (peer === own) return;
    throw new PeerError(
      `the peer uses security mechanism "${peer}", this end "${own}"; use the same at both ends`,
      { details: { peer, own } },
    );
  }

  /** The revision in a complete greeting. RFC 37: versions above 3.1 must be accepted, as 3.1. */
  get revision(): ZmtpRevision {
    return this.#bytes[versionMajorAt] === 3 && this.#bytes[versionMinorAt] === 0 ? "3.0" : "3.1";
  }
}

function checkSignature(bytes: Uint8Array, count: number): void {
  const first = bytes[0] ?? 0;
  const last = bytes[signatureEndAt] ?? 0;
  const hasStart = count === 0 || first === signatureStart;
  // As in libzmq, only bit 0 of the last octet counts. A ZMTP 1.0 peer leaves it clear.
  const hasEnd = count <= signatureEndAt || (last & 1) === 1;
  if (hasStart && hasEnd) return;
  throw new PeerError(
    hasStart
      ? `greeting octet 9 is 0x${hex(last)}, 0x7f expected: the peer speaks ZMTP 1.0, 3.0 or later is needed`
      : `greeting begins with 0x${hex(first)}, 0xff expected: the peer speaks ZMTP 1.0 or no ZMTP at all`,
    { details: { first, last } },
  );
}

function checkVersion(bytes: Uint8Array, count: number): void {
  const major = bytes[versionMajorAt] ?? 0;
  if (count <= versionMajorAt || major >= 3) return;
  // In the old protocols, this octet is a revision number: 0 is ZMTP 1.0 and 1 is ZMTP 2.0.
  const version = major === 0 ? "1.0" : "2.0";
  throw new PeerError(`the peer speaks ZMTP ${version}, 3.0 or later is needed`, {
    details: { major },
  });
}

function hex(byte: number): string {
  return byte.toString(16).padStart(2, "0");
}
