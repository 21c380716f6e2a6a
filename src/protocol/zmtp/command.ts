/**
 * Encodes and parses ZMTP commands: frames with a name and data that control the connection.
 *
 * Source: RFC 37 (ZMTP 3.1), "Formal Grammar", "The NULL Security Mechanism" (ERROR) and "Connection
 * Heartbeating" (PING, PONG).
 */

import { PeerError, UsageError } from "../../util/errors.ts";
import { readUint16, writeUint16 } from "../big-endian.ts";
import type { Span } from "../span.ts";
import { asciiBytes, asciiText, isVisible } from "./ascii.ts";
import { frameFlags, frameHeadByteCount, writeFrameHead } from "./frame.ts";

export interface Command {
  readonly name: string;
  /** A view of the body. */
  readonly data: Uint8Array;
}

export interface Ping {
  /** The peer asks for the connection to be closed after this much silence; 0 for no limit. */
  readonly ttlMs: number;
  /** Returned with the PONG; at most 16 bytes. A view of the command. */
  readonly context: Uint8Array;
}

const pingContextBytesMax = 16;

const ttlBytes = 2;
const ttlUnitMs = 100;
/** The longest time-to-live that a PING can ask for. */
export const pingTtlMsMax: number = 0xffff * ttlUnitMs;
const reasonBytesMax = 255;

/** @throws {PeerError} if the name is empty, longer than the body, or contains anything but letters. */
export function parseCommand(body: Uint8Array): Command {
  const nameByteCount = body[0] ?? 0;
  const nameEnd = 1 + nameByteCount;
  if (nameByteCount === 0 || nameEnd > body.length) {
    throw new PeerError(
      `command of ${body.length} bytes gives its name ${nameByteCount} bytes: it needs at least 1 and has to fit`,
      { details: { bodyByteCount: body.length, nameByteCount } },
    );
  }
  const name = asciiText(body.subarray(1, nameEnd));
  if (!/^[A-Za-z]+$/.test(name)) {
    throw new PeerError(`command name "${name}" has other characters than letters`, {
      details: { name },
    });
  }
  return { name, data: body.subarray(nameEnd) };
}

/** Returns a whole frame, including its header. */
export function encodeCommand(name: string, data: Uint8Array): Uint8Array {
  const bodyByteCount = 1 + name.length + data.length;
  const frame = new Uint8Array(frameHeadByteCount(bodyByteCount) + bodyByteCount);
  const nameAt = writeFrameHead(frame, 0, frameFlags.command, bodyByteCount);
  frame[nameAt] = name.length;
  frame.set(asciiBytes(name), nameAt + 1);
  frame.set(data, nameAt + 1 + name.length);
  return frame;
}

/** The command that carries control messages between plexo peers. Other peers ignore it. */
const talkCommandName = "TALK";

/** The length of the command name, including its length prefix. */
export const talkCommandHeadByteCount: number = 1 + talkCommandName.length;

/** The body of a TALK frame, up to its data. */
export const talkCommandHead: Uint8Array = Uint8Array.of(
  talkCommandName.length,
  ...asciiBytes(talkCommandName),
);

/** Returns the data of a TALK command; undefined for other commands. Faster than `parseCommand`. */
export function parseTalkCommand({ chunk, start, end }: Span): Uint8Array | undefined {
  if (end - start < talkCommandHeadByteCount) return undefined;
  for (let index = 0; index < talkCommandHeadByteCount; index++) {
    if (chunk.bytes[start + index] !== talkCommandHead[index]) return undefined;
  }
  return chunk.cut(start + talkCommandHeadByteCount, end);
}

/**
 * @param ttlMs 0 for none. Rounded up to a tenth of a second; at most 6,553,500.
 * @throws {UsageError} if the context has more than 16 bytes.
 */
export function encodePing(ttlMs: number, context: Uint8Array): Uint8Array {
  if (context.length > pingContextBytesMax) {
    throw new UsageError(
      `PING context of ${context.length} bytes, at most ${pingContextBytesMax} allowed`,
      { details: { byteCount: context.length, bytesMax: pingContextBytesMax } },
    );
  }
  const ttl = Math.ceil(ttlMs / ttlUnitMs);
  const data = new Uint8Array(ttlBytes + context.length);
  writeUint16(data, 0, ttl);
  data.set(context, ttlBytes);
  return encodeCommand("PING", data);
}

/** @throws {PeerError} if the time-to-live is truncated, or the context exceeds 16 bytes. */
export function parsePing(data: Uint8Array): Ping {
  if (data.length < ttlBytes) {
    throw new PeerError(`PING with ${data.length} bytes, at least ${ttlBytes} needed for its TTL`, {
      details: { byteCount: data.length, bytesMin: ttlBytes },
    });
  }
  const ttl = readUint16(data, 0);
  return { ttlMs: ttl * ttlUnitMs, context: checkContext("PING", data.subarray(ttlBytes)) };
}

export function encodePong(context: Uint8Array): Uint8Array {
  return encodeCommand("PONG", context);
}

/** The context of a PONG. @throws {PeerError} if it is longer than 16 bytes. */
export function parsePong(data: Uint8Array): Uint8Array {
  return checkContext("PONG", data);
}

/**
 * @param reason Truncated to 255 characters. Characters that ERROR cannot contain, such as spaces,
 *   become `_`.
 */
export function encodeError(reason: string): Uint8Array {
  const text = asciiBytes(reason.slice(0, reasonBytesMax)).map((byte, index) =>
    reason.charCodeAt(index) < 0x80 && isVisible(byte) ? byte : 0x5f,
  );
  const data = new Uint8Array(1 + text.length);
  data[0] = text.length;
  data.set(text, 1);
  return encodeCommand("ERROR", data);
}

/**
 * The meanings of ZAP status codes (RFC 27), which libzmq sends as the reason if it authenticates
 * peers.
 */
const statusMeanings: Readonly<Record<string, string>> = {
  "400": "it does not accept this end's key or credentials",
  "500": "it could not check this end's key or credentials",
};

/** Formats the reason of an ERROR for display: explains status codes, and turns `_` into spaces. */
export function explainReason(reason: string): string {
  return Object.hasOwn(statusMeanings, reason)
    ? `${reason}, ${statusMeanings[reason]}`
    : reason.replaceAll("_", " ");
}

/** Returns the reason of an ERROR as text. @throws {PeerError} if it is truncated. */
export function parseError(data: Uint8Array): string {
  const reasonByteCount = data[0] ?? 0;
  if (data.length < 1 + reasonByteCount) {
    throw new PeerError(
      `ERROR with ${data.length} bytes claims a reason of ${reasonByteCount} bytes`,
      { details: { byteCount: data.length, reasonByteCount } },
    );
  }
  return asciiText(data.subarray(1, 1 + reasonByteCount));
}

function checkContext(name: string, context: Uint8Array): Uint8Array {
  if (context.length > pingContextBytesMax) {
    throw new PeerError(
      `${name} context of ${context.length} bytes, at most ${pingContextBytesMax} accepted`,
      { details: { byteCount: context.length, bytesMax: pingContextBytesMax } },
    );
  }
  return context;
}
