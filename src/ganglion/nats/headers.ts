/** Writes and reads the headers of a message on NATS: its id, its trace and the time of sending. */
import type { JsMsg } from "@nats-io/jetstream";
import type { Match, MsgHdrs, PublishOptions } from "@nats-io/transport-node";
import type { Delivery } from "../../delivery.ts";
import { arrivedLabel, type Label } from "../../identity.ts";
import type { ArrivalNotes } from "../../impulse.ts";
import {
  idBlockByteCount,
  idFromText,
  idHeaderName,
  idTextOf,
  writeIdBlock,
} from "../../protocol/nats-headers.ts";
import { traceContextOf } from "../../trace-context.ts";
import type { NatsArrival } from "./arrival.ts";
import { sentAtFrom, sentAtHeaderName, sentAtText } from "./sent-at.ts";

const utf8 = new TextEncoder();
/**
 * The line `Nats-Msg-Id: TOPIC.ID` without the topic: the name, a dot, 32 digits and the end of the
 * line.
 */
const messageIdLineByteCount = 13 + 32 + 1 + 2;
const slabBytes = 256 * idBlockByteCount;

/** Optional headers, which few messages have. */
export type Marks = Pick<ArrivalNotes, "trace" | "sentAtMs" | "call">;

/** Has the call mark of a request or a reply, in hexadecimal digits. */
const callHeaderName = "Plexo-Call";

/** Writes headers. Nearly all contain only an id, which costs no string and no headers object. */
export class HeaderWriter {
  #slab = new Uint8Array(slabBytes);
  #at = 0;

  /** Returns the whole block, which is never overwritten; empty if there is nothing to write. */
  write(label: Label | undefined, marks: Marks | undefined, messageId?: string): Uint8Array {
    if (marks !== undefined || messageId !== undefined) {
      return utf8.encode(textOf({ label, marks, messageId }));
    }
    if (label === undefined) return new Uint8Array(0);
    if (this.#at === slabBytes) {
      this.#slab = new Uint8Array(slabBytes);
      this.#at = 0;
    }
    const start = this.#at;
    this.#at += idBlockByteCount;
    writeIdBlock(this.#slab, start, label);
    return this.#slab.subarray(start, this.#at);
  }
}

interface Headers {
  readonly label: Label | undefined;
  readonly marks: Marks | undefined;
  readonly messageId: string | undefined;
}

function textOf({ label, marks, messageId }: Headers): string {
  const lines = ["NATS/1.0"];
  if (messageId !== undefined) lines.push(`Nats-Msg-Id: ${messageId}`);
  if (marks !== undefined) lines.push(...linesOf(marks));
  if (label !== undefined) lines.push(`${idHeaderName}: ${idTextOf(label)}`);
  return `${lines.join("\r\n")}\r\n\r\n`;
}

function linesOf({ trace, sentAtMs, call }: Marks): string[] {
  const lines: string[] = [];
  if (trace !== undefined) lines.push(`traceparent: ${trace.traceparent}`);
  if (trace?.tracestate !== undefined) lines.push(`tracestate: ${trace.tracestate}`);
  if (sentAtMs !== undefined) lines.push(`${sentAtHeaderName}: ${sentAtText(sentAtMs)}`);
  if (call !== undefined) lines.push(`${callHeaderName}: ${hexOf(call)}`);
  return lines;
}

const hexPairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

function hexOf(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += hexPairs[byte];
  return text;
}

/** Undefined if there is no such header, or it is not hexadecimal. */
function callIn(headers: MsgHdrs): Uint8Array | undefined {
  const text = headerIn(headers, callHeaderName);
  if (text.length % 2 !== 0 || !/^[0-9a-f]+$/.test(text)) return undefined;
  const digitAt = (index: number): number => {
    const code = text.charCodeAt(index);
    return code < 0x61 ? code - 0x30 : code - 0x57;
  };
  const bytes = new Uint8Array(text.length / 2);
  for (let at = 0; at < bytes.length; at++) bytes[at] = digitAt(2 * at) * 16 + digitAt(2 * at + 1);
  return bytes;
}

/** The bytes that marks take in the headers, with their names. */
export function marksByteCount(marks: Marks | undefined): number {
  // All of it is ASCII, and each line ends with two characters.
  return marks === undefined ? 0 : linesOf(marks).reduce((sum, { length }) => sum + length + 2, 0);
}

/** The id by which a stream recognises a message: without the hops, which depend on the path. */
export function messageIdOf(topic: string, label: Label): string {
  return `${idTextOf({ ...label, hops: 0 }).slice(0, -2)}.${topic}`;
}

/** The bytes for the two ids of a message: that for a plexus, and that for a stream. */
export function idHeadersByteCount(topic: string): number {
  // A character of a topic may take several bytes.
  return idBlockByteCount + utf8.encode(topic).length + messageIdLineByteCount;
}

/** Describes the delivery of a message from a stream to its reactants. */
export function deliveryOf({ info, headers }: Pick<JsMsg, "info" | "headers">): Delivery {
  const id = headers?.get("Nats-Msg-Id") ?? "";
  const cause = headerIn(headers, "Plexo-Cause");
  return {
    messageId: id === "" ? `${info.stream}.${info.streamSequence}` : id,
    attempt: info.deliveryCount,
    sequence: info.streamSequence,
    cause: cause === "" ? undefined : cause,
  };
}

/** The part of a message that is needed to read its headers. */
interface Headed {
  readonly headers?: MsgHdrs | undefined;
}

/**
 * The options for `publish`, which only asks headers for their bytes (client library 3.3 to 3.5).
 * @param reply The subject for answers.
 */
export function publishOptionsOf(headers: Uint8Array, reply?: string): PublishOptions {
  const options = reply === undefined ? {} : { reply };
  if (headers.length === 0) return options;
  return { ...options, headers: { encode: () => headers } as unknown as MsgHdrs };
}

/** An incoming message, read by the client library or by `ShortArrivals`. */
export interface Received extends Headed {
  readonly subject: string;
  readonly data: Uint8Array;
  /** The subject on which the sender expects an answer. */
  readonly reply?: string;
  /** Set by `ShortArrivals`, in which case there are no headers. */
  readonly id?: Label;
}

/** What the client library calls `Match.IgnoreCase`. */
const anyCase = "insensitive" as Match;

/**
 * The first value of a header, whatever the case of its name; "" if there is none. The name
 * `Nats-Msg-Id` has to be exact, as for the server.
 */
export function headerIn(headers: MsgHdrs | undefined, name: string): string {
  return headers?.get(name, anyCase) ?? "";
}

/** Several headers are one list. Source: W3C Trace Context, 3.3. */
export function traceStateIn(headers: MsgHdrs | undefined): string {
  return headers?.values("tracestate", anyCase).join(",") ?? "";
}

/**
 * Reads a message.
 * @param isRequest True if its sender wants an answer. @throws {PeerError} if its id is invalid.
 */
export function arrivalOf({ data: bytes, id, headers }: Received, isRequest = false): NatsArrival {
  if (id !== undefined) return { bytes, label: arrivedLabel(id), notes: undefined };
  if (headers === undefined) {
    return { bytes, label: undefined, notes: isRequest ? { isRequest } : undefined };
  }
  const text = headerIn(headers, idHeaderName);
  const trace = traceContextOf(headerIn(headers, "traceparent"), traceStateIn(headers));
  const sentAtMs = sentAtFrom(headerIn(headers, sentAtHeaderName));
  const call = callIn(headers);
  return {
    bytes,
    label: text === "" ? undefined : arrivedLabel(idFromText(text)),
    notes:
      trace === undefined && sentAtMs === undefined && call === undefined && !isRequest
        ? undefined
        : { trace, sentAtMs, call, isRequest },
  };
}
