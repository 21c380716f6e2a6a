/** Writes and reads the headers of a NATS message: its id, trace context, send time and key. */
import type { Match, MsgHdrs, PublishOptions } from "@nats-io/transport-node";
import type { Delivery } from "../../core/delivery.ts";
import { arrivedLabel, type Label } from "../../core/impulse-id.ts";
import {
  type BoundId,
  bareIdBlockByteCount,
  type HeaderList,
  idBlockByteCount,
  idHeaderName,
  idTextOf,
  isTextOfHash,
  linesByteCount,
  schemaLineByteCount,
  topicHashHeaderName,
  topicHashTextOf,
  versionLine,
  writeIdBlock,
} from "../../protocol/nats-headers.ts";
import { isCopy } from "../../protocol/requests/call-mark.ts";
import { IdOnlyFields } from "../../protocol/schema-id.ts";
import { PeerError } from "../../util/errors.ts";
import {
  type Arrival,
  firstOf,
  type HeaderFields,
  headerNames,
  headersOf,
  isOfSubjectRequest,
  type Marks,
  noFields,
  readArrival,
  withoutKeptMarks,
} from "../shared/marks.ts";

const utf8 = new TextEncoder();
/**
 * The length of the `Nats-Msg-Id` line without the topic: the header name, 32 digits, a dot and the
 * line ending.
 */
const messageIdLineByteCount = 13 + 32 + 1 + 2;
/**
 * A stream captures whole namespaces, but refuses a message that expects another stream. Requests and
 * replies expect one that cannot exist, since no name has a dot. Subscribers get them all the same.
 */
const expectedStreamHeaderName = "Nats-Expected-Stream";
const noStream = ".";
/** Only a dead letter has this header. */
export const attemptsHeaderName = "Plexo-Attempts";
/** On a dead letter: the `Nats-Msg-Id` of its job. */
export const jobIdHeaderName = "Plexo-Job-Id";
const slabBytes = 256 * idBlockByteCount;

/** Writes header blocks. Most contain only an id, and need no string or headers object. */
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

  /** Like `write`, but omits optional headers that do not fit into `roomBytes`. */
  writeWithin(roomBytes: number, headers: Headers): Uint8Array {
    let block = this.write(headers);
    if (block.length <= roomBytes) return block;
    const marks = headers.marks && withoutKeptMarks(headers.marks);
    const call = marks?.call;
    for (const fewer of [
      { marks: headers.marks && { ...headers.marks, schemaRecord: undefined } },
      { marks },
      { marks, topicHash: undefined },
      { marks: call && { call }, topicHash: undefined },
    ]) {
      block = this.write({ ...headers, ...fewer });
      if (block.length <= roomBytes) break;
    }
    return block;
  }
}

interface Headers {
  readonly label?: Label | undefined;
  /** Undefined if the message has no room for this header. */
  readonly topicHash?: number | undefined;
  readonly marks: Marks | undefined;
  readonly messageId?: string | undefined;
  /** One more header, as name and value. Only together with `messageId`. */
  readonly line?: string | undefined;
}

function textOf({ label, topicHash, marks, messageId, line }: Headers): string {
  let text = versionLine;
  if (messageId !== undefined) text += `Nats-Msg-Id: ${messageId}\r\n`;
  if (line !== undefined) text += `${line}\r\n`;
  for (const [name, value] of marks ? headerListOf(marks) : []) text += `${name}: ${value}\r\n`;
  if (label !== undefined) text += `${idHeaderName}: ${idTextOf(label)}\r\n`;
  if (label !== undefined && topicHash !== undefined) {
    text += `${topicHashHeaderName}: ${topicHashTextOf(topicHash)}\r\n`;
  }
  return `${text}\r\n`;
}

/** The headers of a message are measured several times before they are written. */
let last: { readonly marks: Marks; readonly headers: HeaderList } | undefined;

export function headerListOf(marks: Marks): HeaderList {
  if (last?.marks === marks) return last.headers;
  const headers = headersOf(marks);
  if (isCopy(marks.call)) headers.push([expectedStreamHeaderName, noStream]);
  last = { marks, headers };
  return headers;
}

/** The length of the optional headers in bytes, including their names. */
export function marksByteCount(marks: Marks | undefined): number {
  if (marks instanceof IdOnlyFields) return schemaLineByteCount;
  return marks === undefined ? 0 : linesByteCount(headerListOf(marks));
}

/**
 * The id by which a stream deduplicates a message. It omits the hop count, which varies by path.
 */
export function messageIdOf(topic: string, label: Label): string {
  return `${idTextOf({ ...label, hops: 0 }).slice(0, -2)}.${topic}`;
}

/** A stream has one table of ids for all its subjects, so the id of a key includes the subject. */
export function messageIdOfKey(subject: string, idempotencyKey: string): string {
  return `key.${encodeURIComponent(idempotencyKey)}:${subject}`;
}

/** The length in bytes of the two id headers: one for plexo, one for the stream. */
export function idHeadersByteCount(topic: string): number {
  // A character of a topic may take several bytes.
  return bareIdBlockByteCount + utf8.encode(topic).length + messageIdLineByteCount;
}

/** Describes the delivery of a message from a stream to its reactants. */
export function deliveryOf(
  headers: MsgHdrs | undefined,
  info: {
    readonly stream: string;
    readonly streamSequence: number;
    readonly deliveryCount: number;
  },
  storedAt: Date,
  topicHash: number,
): Delivery {
  const hasCopiedHeaders = isCopied(headers, topicHash);
  const cause = hasCopiedHeaders ? "" : headerIn(headers, "Plexo-Cause");
  return {
    messageId: ownIdIn(headers, hasCopiedHeaders) || `${info.stream}.${info.streamSequence}`,
    attempt: info.deliveryCount,
    sequence: info.streamSequence,
    storedAt,
    cause: cause === "" ? undefined : cause,
    service: hasCopiedHeaders ? undefined : letterOriginOf(headers)?.service,
  };
}

/** The `Nats-Msg-Id`; "" if there is none, or if it is that of another message. */
export function ownIdIn(headers: MsgHdrs | undefined, hasCopiedHeaders: boolean): string {
  const id = headers?.get("Nats-Msg-Id") ?? "";
  // A client that copied the headers may have set its own id.
  return hasCopiedHeaders && /^(?:[0-9a-f]{32}|dead-letter|key)\./.test(id) ? "" : id;
}

/** The service that has given up on a job, and the job's sequence number. */
export interface LetterOrigin {
  readonly service: string;
  readonly jobSequence: number;
  /** The pattern of the subscription that has failed. Undefined for a topic, or if the letter names none. */
  readonly target: string | undefined;
}

/**
 * Reads a dead letter's id, `dead-letter.STREAM.SEQUENCE.SERVICE[.TARGET]`. Undefined for another
 * message, and for the letter of a program without a service, which has its own 16 digits there.
 */
export function letterOriginOf(headers: MsgHdrs | undefined): LetterOrigin | undefined {
  const match = /^dead-letter\.[^.]+\.(\d+)\.([^.]+)(?:\.(.+))?/.exec(
    headers?.get("Nats-Msg-Id") ?? "",
  );
  const service = match?.[2];
  if (service === undefined || /^[0-9a-f]{16}$/.test(service)) return undefined;
  return { service, jobSequence: Number(match?.[1]), target: match?.[3] };
}

/** The part of a message that is needed to read its headers. */
interface WithHeaders {
  readonly headers?: MsgHdrs | undefined;
}

/**
 * The options for `publish`, which calls only `encode` on the headers (client library 3.3 to 3.5).
 * @param reply The reply subject.
 */
export function publishOptionsOf(headers: Uint8Array, reply?: string): PublishOptions {
  const options: PublishOptions = reply === undefined ? {} : { reply };
  if (headers.length > 0) options.headers = { encode: () => headers } as unknown as MsgHdrs;
  return options;
}

/** An incoming message, parsed by the client library or by `ShortMessageParser`. */
export interface ReceivedMessage extends WithHeaders {
  readonly subject: string;
  readonly data: Uint8Array;
  /** The subject on which the sender expects a reply. */
  readonly reply?: string;
  /** Set by `ShortMessageParser` if the headers end with the id, as those of plexo do. */
  readonly id?: BoundId | undefined;
  /** Set by `ShortMessageParser` if there are other headers. It never sets `headers`. */
  readonly fields?: HeaderFields | undefined;
}

const fieldNames = new Map<string, string>();
for (const name of [...headerNames, attemptsHeaderName]) {
  fieldNames.set(name, name).set(name.toLowerCase(), name);
}

/** plexo's spelling of a header's name; undefined if it does not read that header from `fieldsIn`. */
export function fieldNameOf(name: string): string | undefined {
  return fieldNames.get(name) ?? fieldNames.get(name.toLowerCase());
}

/** @throws {PeerError} if the headers are malformed. */
export function fieldsIn(message: ReceivedMessage): HeaderFields {
  if (message.fields !== undefined) return message.fields;
  const headers = parsedHeadersOf(message);
  if (headers === undefined) return noFields;
  const fields: Record<string, readonly string[]> = {};
  for (const [given, values] of headers) {
    const name = fieldNameOf(given);
    if (name !== undefined) fields[name] = fields[name]?.concat(values) ?? values;
  }
  return fields;
}

/** The client library parses the headers when they are first read. */
function parsedHeadersOf(message: ReceivedMessage): MsgHdrs | undefined {
  try {
    return message.headers;
  } catch (cause) {
    throw new PeerError("the headers of a NATS message are malformed", { cause });
  }
}

/** What the client library calls `Match.IgnoreCase`. */
const anyCase = "insensitive" as Match;

/**
 * The first value of a header, matched case-insensitively; "" if there is none. Not for
 * `Nats-Msg-Id`, which the server matches exactly.
 */
export function headerIn(headers: MsgHdrs | undefined, name: string): string {
  return headers?.get(name, anyCase) ?? "";
}

/** True for a request or a reply that no stream has stored. */
export function isUnstored(headers: MsgHdrs | undefined): boolean {
  return headers?.get(expectedStreamHeaderName) === noStream;
}

/** Joins repeated headers into one list. Sources: W3C Trace Context, 3.3, and W3C Baggage. */
export function listIn(headers: MsgHdrs | undefined, name: "tracestate" | "baggage"): string {
  return headers?.values(name, anyCase).join(",") ?? "";
}

/** Whether a client copied plexo's headers from a message of another topic. */
export function isCopied(headers: MsgHdrs | undefined, topicHash: number): boolean {
  return isOtherHash(headerIn(headers, topicHashHeaderName), topicHash);
}

/** Like `isCopied`. */
export function hasCopiedFields(
  { id }: ReceivedMessage,
  fields: HeaderFields,
  topicHash: number,
): boolean {
  if (id !== undefined) return id.topicHash !== undefined && id.topicHash !== topicHash;
  return isOtherHash(firstOf(fields[topicHashHeaderName]) ?? "", topicHash);
}

function isOtherHash(text: string, topicHash: number): boolean {
  return text !== "" && !isTextOfHash(text, topicHash);
}

/**
 * Reads a message. If its headers were copied from another topic, only the trace context is used.
 * @param topicHash The hash of the topic on which the message arrived.
 * @param isRequest True if the sender expects a reply.
 * @throws {PeerError} if its headers are malformed, or its id is invalid.
 */
export function arrivalOf(message: ReceivedMessage, topicHash: number, isRequest = false): Arrival {
  const { data: bytes, id } = message;
  const fields = fieldsIn(message);
  const isOfOtherTopic = hasCopiedFields(message, fields, topicHash);
  const label = id === undefined || isOfOtherTopic ? undefined : arrivedLabel(id);
  if (fields === noFields) {
    if (label !== undefined) return { bytes, label, notes: id?.schema };
    return { bytes, label: undefined, notes: isRequest ? { isRequest } : undefined };
  }
  // A stream does not store the reply subject, so there `reply` is undefined, and a request keeps its mark.
  const hasCopiedHeaders =
    isOfOtherTopic || (message.reply === "" && isOfSubjectRequest((name) => firstOf(fields[name])));
  const arrival = readArrival(bytes, fields, hasCopiedHeaders, isRequest);
  // A dead letter of plexo 0.4 or earlier has the id of its original, and would pass for a duplicate.
  const isLetter = fields[attemptsHeaderName] !== undefined;
  return { bytes, label: isLetter ? undefined : (label ?? arrival.label), notes: arrival.notes };
}
