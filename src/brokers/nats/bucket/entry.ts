/** An entry of a bucket, which is a value or a delete marker. */
import type { MsgHdrs } from "@nats-io/transport-node";
import { Impulse } from "../../../core/impulse.ts";
import { anyWriter, type ServerEntry, type Stamp } from "../../../core/server-store.ts";
import { versionOf } from "../../../protocol/kept/version.ts";
import { siteSuffix } from "../../../protocol/nats-bucket.ts";
import { topicHashOf } from "../../../protocol/nats-headers.ts";
import { arrivalOf, deliveryOf, headerIn, messageIdOf, type ReceivedMessage } from "../headers.ts";

/** A message that a server has stored, in a bucket or in a stream. */
export interface StoredMessage extends ReceivedMessage {
  readonly stream: string;
  readonly sequence: number;
  /** Milliseconds since 1970 by the server's clock, with a fraction. */
  readonly storedAtMs: number;
}

const operationHeaderName = "KV-Operation";
/** The header line that makes a message a delete marker. */
export const deleteMarkerLine: string = `${operationHeaderName}: DEL`;

/** True for a delete marker that a client has written. */
export function isWithdrawalMarker(headers: MsgHdrs | undefined): boolean {
  const operation = headerIn(headers, operationHeaderName);
  return operation === "DEL" || operation === "PURGE";
}

/** Also true for the markers that nats-server 2.11 leaves when an entry expires. */
export function isMarker(headers: MsgHdrs | undefined): boolean {
  return isWithdrawalMarker(headers) || headerIn(headers, "Nats-Marker-Reason") !== "";
}

/** Returns an impulse that owns its bytes. @throws {PeerError} if the message's id is invalid. */
export function impulseOf(topic: string, message: StoredMessage): Impulse {
  const { stream, sequence, storedAtMs, headers } = message;
  const topicHash = topicHashOf(topic);
  const { bytes, label, notes } = arrivalOf(message, topicHash);
  const info = { stream, streamSequence: sequence, deliveryCount: 1 };
  const stored = deliveryOf(headers, info, new Date(storedAtMs), topicHash);
  // A message has the same id in the bucket as in the stream.
  const delivery = label ? { ...stored, messageId: messageIdOf(topic, label) } : stored;
  return Impulse.ofBytes(topic, new Uint8Array(bytes), undefined, label, { ...notes, delivery });
}

/** Marks a record. Its value is the version and the writer, with a space between them. */
const recordHeaderName = "Plexo-Record";

const keyFieldHeaderName = "Plexo-Key-Field";

/** The header lines that make an entry a record. */
export function recordLinesOf({ version, writer, keyField }: Stamp): string[] {
  const lines = [`${recordHeaderName}: ${version} ${writer}`];
  if (keyField !== undefined) lines.push(`${keyFieldHeaderName}: ${encodeURIComponent(keyField)}`);
  return lines;
}

function keyFieldIn(headers: MsgHdrs | undefined): string | undefined {
  try {
    return decodeURIComponent(headerIn(headers, keyFieldHeaderName)) || undefined;
  } catch {
    // The value is usable without it.
    return undefined;
  }
}

const onlyVersionHeaderName = "Plexo-Only-Version";

/** The header lines that say what a program's delete marker withdraws. */
export function withdrawalLinesOf(stamp: Stamp | undefined): string[] {
  return stamp?.onlyVersion === undefined ? [] : [`${onlyVersionHeaderName}: ${stamp.onlyVersion}`];
}

function versionIn(headers: MsgHdrs | undefined, name: string): number | undefined {
  const text = headerIn(headers, name);
  return /^\d{1,16}$/.test(text) ? Number(text) : undefined;
}

/** Only plexo 0.10 and earlier have written these, around an override. */
const oldHeaderNames = {
  /** On a program's marker that withdraws its own value. */
  withdraws: "Plexo-Withdraws",
  /** On a deletion that was written again: its first version. */
  deletedVersion: "Plexo-Deleted-Version",
  /** On a program's value: the version of the site's deletion behind it. */
  deletesBelow: "Plexo-Deletes-Below",
} as const;

export function entryOf({ headers, storedAtMs }: StoredMessage, impulse: Impulse): ServerEntry {
  const [, given, writer] = /^(\d{1,16}) (\S+)$/.exec(headerIn(headers, recordHeaderName)) ?? [];
  // An entry that was written again after an override has a higher version than its change.
  const ofChange = impulse.version ?? versionIn(headers, oldHeaderNames.deletedVersion);
  const version = versionOf(given ? { version: ofChange ?? Number(given) } : impulse);
  const onlyVersion = versionIn(headers, onlyVersionHeaderName);
  const isOwn = onlyVersion !== undefined || headerIn(headers, oldHeaderNames.withdraws) !== "";
  return {
    version: version ?? Math.floor(storedAtMs) * 1_000,
    writer,
    onlyVersion,
    isForAll: isWithdrawalMarker(headers) && writer === undefined && !isOwn,
    keyField: keyFieldIn(headers),
    impulse: isMarker(headers) ? undefined : impulse,
  };
}

/** Whether `siteEntryOf` may find a change, which is cheaper to ask. */
export function concernsSite({ subject, headers }: StoredMessage): boolean {
  if (subject.endsWith(siteSuffix)) return true;
  return [recordHeaderName, oldHeaderNames.deletesBelow].some((name) => headerIn(headers, name));
}

/** The site's change in an entry. Earlier releases have stored it in the entry of the programs. */
export function siteEntryOf(message: StoredMessage, impulse: Impulse): ServerEntry | undefined {
  const entry = entryOf(message, impulse);
  if (entry.writer !== undefined) return entry;
  if (message.subject.endsWith(siteSuffix)) return { ...entry, writer: anyWriter };
  const version = versionIn(message.headers, oldHeaderNames.deletesBelow);
  return version === undefined ? undefined : { version, writer: anyWriter };
}

/** Converts a server's timestamp (RFC 3339). `Date.parse` alone would drop its microseconds. */
export function storedAtMsOf(timestamp: string): number {
  const [fraction = ""] = /\.\d+/.exec(timestamp) ?? [];
  return Date.parse(timestamp.replace(fraction, "")) + Number(fraction) * 1_000;
}
