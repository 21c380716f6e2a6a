/**
 * Writes, reads and validates ZMTP frame headers. After the greeting, a stream consists of frames:
 * a flags octet; the body size in one octet, or in eight (network byte order) if LONG is set; and
 * the body.
 *
 * Source: RFC 37 (ZMTP 3.1), "Framing".
 */
import { PeerError } from "../../util/errors.ts";
import { readUint32, writeUint32 } from "../big-endian.ts";

export const frameFlags = {
  /** Further frames of this message follow. */
  more: 0x01,
  /** The size takes eight octets. */
  long: 0x02,
  /** A command, not a message. */
  command: 0x04,
} as const;

const shortBodyBytesMax = 255;
/** The header length (flags and size) of a frame whose body has at most 255 bytes. */
export const shortHeadByteCount = 2;
const longHeadByteCount = 9;
const highWordUnit = 2 ** 32;

/** The header length for a body of `bodyByteCount` bytes. */
export function frameHeadByteCount(bodyByteCount: number): number {
  return bodyByteCount > shortBodyBytesMax ? longHeadByteCount : shortHeadByteCount;
}

/**
 * Writes a frame header, in the short form if the body is short enough.
 *
 * @param flags `more` or `command` or 0. LONG is added if necessary.
 * @returns The offset of the body: `frameHeadByteCount(bodyByteCount)` after `offset`.
 */
export function writeFrameHead(
  target: Uint8Array,
  offset: number,
  flags: number,
  bodyByteCount: number,
): number {
  if (bodyByteCount <= shortBodyBytesMax) {
    target[offset] = flags;
    target[offset + 1] = bodyByteCount;
    return offset + shortHeadByteCount;
  }
  target[offset] = flags | frameFlags.long;
  writeUint32(target, offset + 1, Math.floor(bodyByteCount / highWordUnit));
  writeUint32(target, offset + 5, bodyByteCount);
  return offset + longHeadByteCount;
}

/** The length of a header that begins with `flags`. */
export function frameHeadByteCountByFlags(flags: number): number {
  return (flags & frameFlags.long) === 0 ? shortHeadByteCount : longHeadByteCount;
}

/**
 * Reads the body size from a complete header at `offset`. Above 2^53 the result is inexact, but
 * still exceeds every limit.
 */
export function readBodyByteCount(source: Uint8Array, offset: number, flags: number): number {
  if ((flags & frameFlags.long) === 0) return source[offset + 1] ?? 0;
  return readUint32(source, offset + 1) * highWordUnit + readUint32(source, offset + 5);
}

/** Validates frame headers. Message frames are rejected until `allowMessages` is called. */
export class FrameRules {
  #commandBytesMax: number;
  #messageBytesMax = -1;
  #keptBytesMax = Number.POSITIVE_INFINITY;
  #repairsCommandFlags = false;

  constructor(commandBytesMax: number) {
    this.#commandBytesMax = commandBytesMax;
  }

  allowMessages(messageBytesMax: number): void {
    this.#messageBytesMax = messageBytesMax;
  }

  /** Commands may be as long as messages from now on. */
  allowLongCommands(): void {
    this.#commandBytesMax = Math.max(this.#commandBytesMax, this.#messageBytesMax);
  }

  /** From now on, the reader skips the bodies of longer message frames, and delivers them empty. */
  skipBodiesAbove(keptBytesMax: number): void {
    this.#keptBytesMax = keptBytesMax;
  }

  /** False if the reader must skip the body of a frame that `check` has accepted. */
  keepsBody(flags: number, bodyByteCount: number): boolean {
    return bodyByteCount <= this.#keptBytesMax || (flags & frameFlags.command) !== 0;
  }

  /**
   * From now on, the header `04 00` starts a long command, whose size follows. libzmq 4.3.4 omits
   * LONG if the topic of SUBSCRIBE or CANCEL has at most 255 bytes but the body has more. No other
   * frame begins like this, because a command body is never empty.
   */
  repairCommandFlags(): void {
    this.#repairsCommandFlags = true;
  }

  /**
   * Reads the flags at `offset`, and adds LONG if the peer omitted it.
   * @param end The end of the received bytes in `source`, which may be before the size.
   */
  readFlags(source: Uint8Array, offset: number, end: number): number {
    const flags = source[offset] ?? 0;
    if (flags !== frameFlags.command || !this.#repairsCommandFlags) return flags;
    const lacksLong = offset + 1 < end && source[offset + 1] === 0;
    return lacksLong ? flags | frameFlags.long : flags;
  }

  /** Fast check: true if a short frame is an acceptable message frame. For others, call `check`. */
  acceptsShortFrame(flags: number, bodyByteCount: number): boolean {
    return flags <= frameFlags.more && bodyByteCount <= this.#messageBytesMax;
  }

  /**
   * Validates a header before memory for the body is allocated.
   * @throws {PeerError} if the flags are invalid, or the body is too long.
   */
  check(flags: number, bodyByteCount: number): void {
    const isCommand = (flags & frameFlags.command) !== 0;
    const bytesMax = isCommand ? this.#commandBytesMax : this.#messageBytesMax;
    if (
      flags > (frameFlags.command | frameFlags.long | frameFlags.more) ||
      bodyByteCount > bytesMax ||
      (isCommand && (flags & frameFlags.more) !== 0)
    ) {
      throw headError(flags, bodyByteCount, bytesMax);
    }
  }
}

function headError(flags: number, bodyByteCount: number, bytesMax: number): PeerError {
  const hex = `0x${flags.toString(16).padStart(2, "0")}`;
  if (flags > 7) {
    return new PeerError(`frame flags ${hex}: bits 7-3 are reserved and must be zero`, {
      details: { flags },
    });
  }
  const isCommand = (flags & frameFlags.command) !== 0;
  if (isCommand && (flags & frameFlags.more) !== 0) {
    return new PeerError(`frame flags ${hex}: a command has one frame, so MORE must be zero`, {
      details: { flags },
    });
  }
  if (bytesMax < 0) {
    return new PeerError(
      `message frame of ${bodyByteCount} bytes before the handshake was over: READY comes first`,
      { details: { flags, bodyByteCount } },
    );
  }
  const kind = isCommand ? "command" : "message";
  return new PeerError(`${kind} frame of ${bodyByteCount} bytes, at most ${bytesMax} accepted`, {
    details: { flags, bodyByteCount, bytesMax },
  });
}
