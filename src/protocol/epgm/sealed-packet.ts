/**
 * Encrypts and authenticates (seals) PGM packets, so that only holders of the group key can read
 * and write them.
 *
 *   header (16 bytes, in clear, its type marked) | nonce (11) | encrypted rest of the packet | tag (16)
 *
 * The header is authenticated as well, with its checksum taken as 0. Each session has its own key,
 * derived from the group's key and the TSI. Every nonce begins with the type. For data, the sequence
 * number, the trail and the number of times that sequence numbers have wrapped follow, which together
 * determine the encrypted content. For an SPM, the sequence number and random bytes of the session
 * follow. For all other packets, the rest is random.
 *
 * A TSI has 48 random bits, too few for all sessions that use a key over the years. So the number of
 * wraps starts at a random value, and the nonce of an SPM ends with random bytes of its session.
 */
import { readUint32, writeUint32 } from "../big-endian.ts";
import { writeChecksum } from "./checksum.ts";
import { headerBytes, packetTypes } from "./packet.ts";
import { distance } from "./sequence.ts";

/** Marks the type of a sealed packet. libzmq does not know the resulting type, and ignores the packet. */
const sealedFlag = 0x20;

const typeAt = 4;
const checksumAt = 6;
const nonceTailBytes = 11;
/** The random bytes after the sequence number of an SPM. */
const saltBytes = 7;
const tagBytes = 16;

/** How many bytes sealing adds to a packet. */
export const sealBytes: number = nonceTailBytes + tagBytes;

/** The maximum number of cached session keys. */
const keysMax = 4_096;

/** ChaCha20-Poly1305 (RFC 8439) and a key derivation function, provided by the platform. */
export interface SealCrypto {
  /**
   * @param tsi 8 bytes.
   * @returns The 32 bytes of the session's key.
   */
  deriveKey(tsi: Uint8Array): Uint8Array;
  /** @returns The encrypted bytes and the tag of 16 bytes. */
  seal(key: Uint8Array, nonce: Uint8Array, clear: Uint8Array, secret: Uint8Array): Uint8Array;
  /** @returns undefined if it was not sealed with this key. */
  open(
    key: Uint8Array,
    nonce: Uint8Array,
    clear: Uint8Array,
    sealed: Uint8Array,
  ): Uint8Array | undefined;
  randomBytes(count: number): Uint8Array;
}

/**
 * - `unsealed`: the packet is not sealed; any host may have sent it.
 * - `forged`: the packet was not sealed with this key, or was modified.
 */
export type OpenFailure = "unsealed" | "forged";

/** Whether a datagram looks like a sealed packet. Needs no key. */
export function isSealed(datagram: Uint8Array): boolean {
  const type = datagram[typeAt] ?? 0;
  return (
    (type & sealedFlag) !== 0 &&
    sealedTypes.has(type & ~sealedFlag) &&
    datagram.length >= headerBytes + sealBytes
  );
}

const sealedTypes: ReadonlySet<number> = new Set(Object.values(packetTypes));

export class PacketSeal {
  readonly #crypto: SealCrypto;
  readonly #keys = new Map<string, Uint8Array>();
  /** The highest sequence number of each session of this process, and how often it has wrapped. */
  readonly #sent = new Map<string, { sequence: number; wraps: number }>();
  readonly #salt: Uint8Array;

  constructor(crypto: SealCrypto) {
    this.#crypto = crypto;
    this.#salt = crypto.randomBytes(saltBytes);
  }

  /** @param packet A whole packet, which is not changed. */
  seal(packet: Uint8Array): Uint8Array {
    const type = packet[typeAt] ?? 0;
    const sealed = new Uint8Array(packet.length + sealBytes);
    sealed.set(packet.subarray(0, headerBytes));
    sealed[typeAt] = type | sealedFlag;
    const clear = clearOf(sealed);
    const nonce = this.#nonce(packet, type);
    const secret = packet.subarray(headerBytes);
    const body = this.#crypto.seal(this.#key(clear), nonce, clear, secret);
    sealed.set(nonce.subarray(1), headerBytes);
    sealed.set(body, headerBytes + nonceTailBytes);
    writeChecksum(sealed);
    return sealed;
  }

  /**
   * Verifies and decrypts a datagram.
   * @returns The original packet, or the reason for the failure.
   */
  open(sealed: Uint8Array): Uint8Array | OpenFailure {
    const type = sealed[typeAt] ?? 0;
    if ((type & sealedFlag) === 0) return "unsealed";
    if (sealed.length < headerBytes + sealBytes) return "forged";
    const clear = clearOf(sealed);
    const nonce = new Uint8Array(nonceTailBytes + 1);
    nonce[0] = type & ~sealedFlag;
    nonce.set(sealed.subarray(headerBytes, headerBytes + nonceTailBytes), 1);
    const body = sealed.subarray(headerBytes + nonceTailBytes);
    const secret = this.#crypto.open(this.#key(clear), nonce, clear, body);
    if (secret === undefined) return "forged";
    const packet = new Uint8Array(headerBytes + secret.length);
    packet.set(clear);
    packet[typeAt] = type & ~sealedFlag;
    packet.set(secret, headerBytes);
    writeChecksum(packet);
    return packet;
  }

  #nonce(packet: Uint8Array, type: number): Uint8Array {
    const nonce = new Uint8Array(nonceTailBytes + 1);
    nonce[0] = type;
    switch (type) {
      case packetTypes.odata:
      case packetTypes.rdata:
        nonce.set(packet.subarray(headerBytes, headerBytes + 8), 1);
        writeUint24(nonce, 9, this.#wraps(packet));
        break;
      case packetTypes.spm:
        nonce.set(packet.subarray(headerBytes, headerBytes + 4), 1);
        nonce.set(this.#salt, 5);
        break;
      default:
        nonce.set(this.#crypto.randomBytes(nonceTailBytes), 1);
    }
    return nonce;
  }

  /**
   * A random number plus the number of times that the session's sequence numbers had wrapped when this
   * packet was sent first.
   */
  #wraps(packet: Uint8Array): number {
    const key = sessionOf(packet);
    const sequence = readUint32(packet, headerBytes);
    const sent = this.#sent.get(key);
    if (sent === undefined) {
      const wraps = readUint32(this.#salt, 0);
      this.#sent.set(key, { sequence, wraps });
      return wraps;
    }
    if (distance(sent.sequence, sequence) > 0) {
      if (sequence < sent.sequence) sent.wraps += 1;
      sent.sequence = sequence;
      return sent.wraps;
    }
    // A higher number than the current one belongs to a repair from before the last wrap.
    return sequence > sent.sequence ? sent.wraps - 1 : sent.wraps;
  }

  #key(header: Uint8Array): Uint8Array {
    const session = sessionOf(header);
    const known = this.#keys.get(session);
    if (known !== undefined) return known;
    if (this.#keys.size >= keysMax) this.#keys.clear();
    const key = this.#crypto.deriveKey(tsiOf(header));
    this.#keys.set(session, key);
    return key;
  }
}

/** The part that is authenticated, but not encrypted. */
function clearOf(sealed: Uint8Array): Uint8Array {
  const clear = sealed.slice(0, headerBytes);
  clear[checksumAt] = 0;
  clear[checksumAt + 1] = 0;
  return clear;
}

/**
 * Returns the GSI and the source's port, which is the first port in packets from the source, and
 * the second in packets to it.
 */
function tsiOf(header: Uint8Array): Uint8Array {
  const type = (header[typeAt] ?? 0) & ~sealedFlag;
  const portAt = type === packetTypes.nak || type === packetTypes.spmr ? 2 : 0;
  const tsi = new Uint8Array(8);
  tsi.set(header.subarray(8, 14));
  tsi.set(header.subarray(portAt, portAt + 2), 6);
  return tsi;
}

function sessionOf(header: Uint8Array): string {
  const tsi = tsiOf(header);
  return `${readUint32(tsi, 0)}.${readUint32(tsi, 4)}`;
}

function writeUint24(target: Uint8Array, at: number, word: number): void {
  const bytes = new Uint8Array(4);
  writeUint32(bytes, 0, word);
  target.set(bytes.subarray(1), at);
}
