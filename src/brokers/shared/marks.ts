/** Writes and reads a message's metadata as text fields: NATS headers, or MQTT user properties. */
import type { ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import { arrivedLabel, type Label } from "../../core/impulse-id.ts";
import { traceContextOf } from "../../core/trace-context.ts";
import { changeOf } from "../../protocol/kept/change-id.ts";
import {
  idFromText,
  idHeaderName,
  schemaHeaderName,
  topicHashHeaderName,
} from "../../protocol/nats-headers.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import { idFieldsOf, isSchemaId } from "../../protocol/schema-id.ts";
import { checkCount } from "../../util/checks/ranges.ts";
import { sentAtFrom, sentAtHeaderName, sentAtText } from "./sent-at-header.ts";

/** Optional headers. A message with nothing but a schema id has an `IdOnlyFields`. */
export type Marks = Pick<
  ArrivalMetadata,
  | "trace"
  | "sentAtMs"
  | "call"
  | "key"
  | "staleAfterMs"
  | "version"
  | "changeId"
  | "schemaId"
  | "schemaRecord"
> & {
  /** See `clientHeaderName`. */
  readonly client?: string | undefined;
};

/** Names the publishing member of a group, which ignores the message if the broker returns it. */
export const clientHeaderName = "Plexo-Client";

/** Omits the headers of a kept value, which are the first to go if a message is too long. */
export function withoutKeptMarks({ trace, sentAtMs, call, schemaId }: Marks): Marks {
  return { trace, sentAtMs, call, schemaId };
}

const schemaRecordHeaderName = "Plexo-Schema-Record";
/** Both an MQTT string and the headers in a NATS stream end at 65,535 bytes. */
export const marksBytesMax = 60_000;
/** Room for the headers' names, the ids and the address for a reply. */
export const otherHeadersBytes = 1_024;

/** @throws {UsageError} if the option is invalid. */
export function schemaBytesMaxOf(options: { schemaBytesMax?: number | undefined }): number {
  return checkCount("schemaBytesMax", options.schemaBytesMax ?? Number.POSITIVE_INFINITY, 0);
}

/**
 * Adds the schema that a message carries. Readers fetch a schema that does not fit.
 * @param roomBytes What the broker's limit leaves beside the payload.
 */
export function withSchemaMark<Given extends Marks | undefined>(
  { schemaRecord }: Impulse,
  marks: Given,
  roomBytes: number,
  schemaBytesMax: number,
): Given | Marks {
  if (schemaRecord === undefined || marks === undefined) return marks;
  if (schemaRecord.length > schemaBytesMax) return marks;
  const all = { ...marks, schemaRecord };
  const byteCount = headersOf(all).reduce((sum, [, value]) => sum + value.length, 0);
  return byteCount <= Math.min(marksBytesMax, roomBytes - otherHeadersBytes) ? all : marks;
}

/** Carries the call mark of a request or a reply, in hexadecimal. */
export const callHeaderName = "Plexo-Call";

/** Names and values, all in ASCII. */
export function headersOf(marks: Marks): [string, string][] {
  const { trace, sentAtMs, call, key, staleAfterMs, version, schemaId, client } = marks;
  const headers: [string, string][] = [];
  if (trace?.traceparent) headers.push(["traceparent", trace.traceparent]);
  if (trace?.tracestate !== undefined) headers.push(["tracestate", trace.tracestate]);
  if (trace?.baggage !== undefined) headers.push(["baggage", trace.baggage]);
  if (sentAtMs !== undefined) headers.push([sentAtHeaderName, sentAtText(sentAtMs)]);
  if (call !== undefined) headers.push([callHeaderName, hexOf(call)]);
  if (key !== undefined) headers.push([keyHeaderName, keyText(key)]);
  if (staleAfterMs !== undefined) headers.push([staleAfterHeaderName, `${staleAfterMs}`]);
  if (version !== undefined) headers.push([versionHeaderName, `${version}`]);
  if (marks.changeId !== undefined) headers.push([changeHeaderName, marks.changeId]);
  if (schemaId !== undefined) headers.push([schemaHeaderName, schemaId]);
  if (marks.schemaRecord !== undefined) headers.push([schemaRecordHeaderName, marks.schemaRecord]);
  if (client !== undefined) headers.push([clientHeaderName, client]);
  return headers;
}

/** A received message. */
export interface Arrival {
  readonly bytes: Uint8Array;
  readonly label: Label | undefined;
  readonly notes: ArrivalMetadata | undefined;
  /**
   * For a message from a stream: settles when the server has its ack or NAK. The next message of
   * the topic waits for it.
   */
  readonly confirmed?: Promise<void> | undefined;
}

/** The value of a header, or the values of a repeated one. */
type HeaderValue = string | readonly string[] | undefined;

/** The headers of a received message, by name. */
export type HeaderFields = Readonly<Record<string, HeaderValue>>;

export const noFields: HeaderFields = {};

export function firstOf(value: HeaderValue): string | undefined {
  return typeof value === "object" ? value[0] : value;
}

/** Repeated headers form one list. Sources: W3C Trace Context, 3.3, and W3C Baggage. */
function listOf(value: HeaderValue): string | undefined {
  return typeof value === "object" ? value.join(",") : value;
}

/**
 * Reads a message's headers.
 * @param isCopied True if a client copied the headers from a message of another topic. Only the
 *   trace context is used then.
 * @param isRequest True if the sender expects a reply.
 * @throws {PeerError} if the id is invalid.
 */
export function readArrival(
  bytes: Uint8Array,
  fields: HeaderFields,
  isCopied: boolean,
  isRequest: boolean,
): Arrival {
  const own = isCopied ? noFields : fields;
  const text = firstOf(own[idHeaderName]) ?? "";
  const trace = traceContextOf(
    firstOf(fields["traceparent"]),
    listOf(fields["tracestate"]),
    listOf(fields["baggage"]),
  );
  const sentAtMs = sentAtFrom(firstOf(own[sentAtHeaderName]) ?? "");
  const call = callFrom(firstOf(own[callHeaderName]));
  // An empty header is the empty key.
  const key = keyFrom(firstOf(own[keyHeaderName]));
  const limitText = firstOf(own[staleAfterHeaderName]);
  const staleAfterMs = limitText === "0" ? 0 : integerFrom(limitText);
  const version = integerFrom(firstOf(own[versionHeaderName]));
  const changeText = firstOf(own[changeHeaderName]);
  const changeId = changeOf(changeText) && changeText;
  const schemaText = firstOf(own[schemaHeaderName]);
  const onlyId = isSchemaId(schemaText) ? idFieldsOf(schemaText) : undefined;
  const schemaId = onlyId?.schemaId;
  const record = onlyId && firstOf(own[schemaRecordHeaderName]);
  const schemaRecord = record !== undefined && /^[ -~]+$/.test(record) ? record : undefined;
  const isPlain =
    (trace ?? sentAtMs ?? call ?? key ?? staleAfterMs ?? version ?? schemaRecord) === undefined &&
    !isRequest;
  return {
    bytes,
    label: text === "" ? undefined : arrivedLabel(idFromText(text)),
    notes: isPlain
      ? onlyId
      : {
          trace,
          sentAtMs,
          call,
          key,
          staleAfterMs,
          version,
          changeId,
          schemaId,
          schemaRecord,
          isRequest,
        },
  };
}

/** Returns the first value of a header; "" or undefined if there is none. */
type HeaderOf = (name: string) => string | undefined;

/** Each request has at least one of these headers, and the native reply of a plexus has none. */
const requestHeaderNames = [idHeaderName, topicHashHeaderName, callHeaderName];

/**
 * The schema id of a native reply. Undefined if the responder has copied the request's headers, as
 * `Msg.respond()` of nats-py 2.16 does, because the id is then that of the request.
 */
export function schemaIdOfReply(headerOf: HeaderOf): string | undefined {
  const id = headerOf(schemaHeaderName);
  return isSchemaId(id) && !requestHeaderNames.some(headerOf) ? id : undefined;
}

/**
 * Whether these are the headers of a request to a `subject`, which has no topic, and so no id or topic
 * hash. A message that has such headers and expects no reply has copied them.
 */
export function isOfSubjectRequest(headerOf: HeaderOf): boolean {
  return !headerOf(idHeaderName) && callFrom(headerOf(callHeaderName))?.[0] === callRoles.open;
}

const hexPairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

function hexOf(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += hexPairs[byte];
  return text;
}

/** Reads the call mark; undefined if the text is empty or not hexadecimal. */
function callFrom(text: string | undefined): Uint8Array | undefined {
  if (!text || text.length % 2 !== 0 || !/^[0-9a-f]+$/.test(text)) return undefined;
  const digitAt = (index: number): number => {
    const code = text.charCodeAt(index);
    return code < 0x61 ? code - 0x30 : code - 0x57;
  };
  const bytes = new Uint8Array(text.length / 2);
  for (let at = 0; at < bytes.length; at++) bytes[at] = digitAt(2 * at) * 16 + digitAt(2 * at + 1);
  return bytes;
}

// The headers of a kept value: `Plexo-Key: tank%201` and `Plexo-Stale-After-Ms: 5000`.

const keyHeaderName = "Plexo-Key";
const staleAfterHeaderName = "Plexo-Stale-After-Ms";
const versionHeaderName = "Plexo-Version";
const changeHeaderName = "Plexo-Change";

/** The id, the topic hash, and all that `headersOf` writes. */
export const headerNames: readonly string[] = [
  idHeaderName,
  topicHashHeaderName,
  "traceparent",
  "tracestate",
  "baggage",
  sentAtHeaderName,
  callHeaderName,
  keyHeaderName,
  staleAfterHeaderName,
  versionHeaderName,
  changeHeaderName,
  schemaHeaderName,
  schemaRecordHeaderName,
  clientHeaderName,
];

/** See `Impulse.key`. */
const keyLengthMax = 256;

/** Percent-encodes a key. A lone surrogate becomes U+FFFD, as on other transports. */
function keyText(key: string): string {
  if (/^[\w.-]*$/.test(key)) return key;
  return encodeURIComponent(key.replace(/\p{Surrogate}/gu, "\uFFFD"));
}

/** Undefined if there is no text, if it is not percent-encoded UTF-8, or if the key is too long. */
function keyFrom(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  try {
    const key = decodeURIComponent(text);
    return key.length <= keyLengthMax ? key : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined unless the text is a positive integer. */
function integerFrom(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  let number = 0;
  for (let at = 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < (at === 0 ? 1 : 0) || digit > 9) return undefined;
    number = number * 10 + digit;
  }
  return number > 0 && Number.isSafeInteger(number) ? number : undefined;
}
