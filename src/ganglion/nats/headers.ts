/** Writes and reads the headers of a message on NATS: its id, its trace and the time of sending. */
import type { DeliveryInfo } from "@nats-io/jetstream";
import type { Match, MsgHdrs, PublishOptions } from "@nats-io/transport-node";
import type { Delivery } from "../../delivery.ts";
import { arrivedLabel, type Label } from "../../identity.ts";
import type { ArrivalNotes } from "../../impulse.ts";
import {
  type BoundId,
  bareIdBlockByteCount,
  idBlockByteCount,
  idFromText,
  idHeaderName,
  idTextOf,
  topicHashHeaderName,
  topicHashTextOf,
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
  write(headers: Headers): Uint8Array {
    const { label, topicHash, marks, messageId } = headers;
    if (marks !== undefined || messageId !== undefined) return utf8.encode(textOf(headers));
    if (label === undefined) return new Uint8Array(0);
    if (topicHash === undefined) return utf8.encode(textOf(headers));
    if (this.#at === slabBytes) {
      this.#slab = new Uint8Array(slabBytes);
      this.#at = 0;
    }
    const start = this.#at;
    this.#at += idBlockByteCount;
    writeIdBlock(this.#slab, start, label, topicHash);
    return this.#slab.subarray(start, this.#at);
  }
}

interface Headers {
  readonly label?: Label | undefined;
  /** Undefined if the message has no room for it. */
  readonly topicHash?: number | undefined;
  readonly marks: Marks | undefined;
  readonly messageId?: string | undefined;
}

function textOf({ label, topicHash, marks, messageId }: Headers): string {
  const lines = ["NATS/1.0"];
  if (messageId !== undefined) lines.push(`Nats-Msg-Id: ${messageId}`);
  if (marks !== undefined) lines.push(...linesOf(marks));
  if (label !== undefined) lines.push(`${idHeaderName}: ${idTextOf(label)}`);
  if (label !== undefined && topicHash !== undefined) {
    lines.push(`${topicHashHeaderName}: ${topicHashTextOf(topicHash)}`);
  }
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
function callIn(headers: MsgHdrs | undefined): Uint8Array | undefined {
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
  return bareIdBlockByteCount + utf8.encode(topic).length + messageIdLineByteCount;
}

/** Describes the delivery of a message from a stream to its reactants. */
export function deliveryOf(
  headers: MsgHdrs | undefined,
  info: Pick<DeliveryInfo, "stream" | "streamSequence" | "deliveryCount">,
  storedAt: Date,
  topicHash: number,
): Delivery {
  const id = headers?.get("Nats-Msg-Id") ?? "";
  const isCopy = isCopied(headers, topicHash);
  // The client that copied the headers may have set an id of its own.
  const hasOwnId = id !== "" && !(isCopy && /^(?:[0-9a-f]{32}|dead-letter)\./.test(id));
  const cause = isCopy ? "" : headerIn(headers, "Plexo-Cause");
  return {
    messageId: hasOwnId ? id : `${info.stream}.${info.streamSequence}`,
    attempt: info.deliveryCount,
    sequence: info.streamSequence,
    storedAt,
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
  readonly id?: BoundId;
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

/** Whether plexo's headers were made for a message of another topic, and copied to this one. */
export function isCopied(headers: MsgHdrs | undefined, topicHash: number): boolean {
  const text = headerIn(headers, topicHashHeaderName);
  return text !== "" && text !== topicHashTextOf(topicHash);
}

/**
 * Reads a message. Of copied headers, only the trace counts.
 * @param topicHash That of the topic on which it arrived.
 * @param isRequest True if its sender wants a reply.
 * @throws {PeerError} if its id is invalid.
 */
export function arrivalOf(
  { data: bytes, id, headers }: Received,
  topicHash: number,
  isRequest = false,
): NatsArrival {
  if (id !== undefined) {
    const isOfTopic = id.topicHash === undefined || id.topicHash === topicHash;
    return { bytes, label: isOfTopic ? arrivedLabel(id) : undefined, notes: undefined };
  }
  if (headers === undefined) {
    return { bytes, label: undefined, notes: isRequest ? { isRequest } : undefined };
  }
  const own = isCopied(headers, topicHash) ? undefined : headers;
  const text = headerIn(own, idHeaderName);
  const trace = traceContextOf(headerIn(headers, "traceparent"), traceStateIn(headers));
  const sentAtMs = sentAtFrom(headerIn(own, sentAtHeaderName));
  const call = callIn(own);
  return {
    bytes,
    label: text === "" ? undefined : arrivedLabel(idFromText(text)),
    notes:
      trace === undefined && sentAtMs === undefined && call === undefined && !isRequest
        ? undefined
        : { trace, sentAtMs, call, isRequest },
  };
}
