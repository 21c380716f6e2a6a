/** The subjects and the wire format of direct requests; see docs/protocols/requests.md. */

import { ByteReader } from "../../../protocol/byte-reader.ts";
import { ByteWriter } from "../../../protocol/byte-writer.ts";
import { idHeaderName, idTextOf } from "../../../protocol/nats-headers.ts";
import { valuesSubjectOf } from "../control-subjects.ts";
import { type Arrival, headersOf, readArrival } from "../marks.ts";

/** Addressees besides a peer: all replicas, and those that have unsubscribed from the request topic. */
export const toReplicas = "all";
export const toUnsubscribed = "relay";

export function directSubjectOf(topic: string, to: string): string {
  return valuesSubjectOf(topic, `$to-${to}`);
}

/** The inverse of `directSubjectOf`; undefined for other subjects. */
export function topicOfDirectSubject(subject: string): string | undefined {
  return /^(.+)\.\$values\.\$to-\w+$/.exec(subject)?.[1];
}

export interface DirectRequest {
  readonly kind: "request";
  /** The sequence number in the message's id. */
  readonly sequence: number;
  readonly mark: Uint8Array;
  readonly payload: Uint8Array;
}

export type DirectMessage =
  | { readonly kind: "probe" | "switched" | "subscribe" }
  | DirectRequest
  | { readonly kind: "receipt"; readonly sequences: readonly number[] }
  | { readonly kind: "relay"; readonly arrival: Arrival };

/** The lower kinds are those of kept values and call frames. */
export const pathKind = 32;
const firstKind = 33;
const kinds = ["probe", "switched", "subscribe", "request", "receipt", "relay"] as const;

export function encodeDirectMessage(message: DirectMessage): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(firstKind + kinds.indexOf(message.kind));
  if (message.kind === "request") {
    writer.varint(message.sequence);
    writer.block(message.mark);
    writer.bytes(message.payload);
  } else if (message.kind === "receipt") {
    for (const sequence of message.sequences) writer.varint(sequence);
  } else if (message.kind === "relay") writeRelayed(writer, message.arrival);
  return writer.finish();
}

/**
 * Returns undefined for an unknown kind.
 * @throws {PeerError} if the message is malformed.
 */
export function decodeDirectMessage(bytes: Uint8Array): DirectMessage | undefined {
  const reader = new ByteReader(bytes);
  const kind = kinds[reader.byte() - firstKind];
  if (kind === "request")
    return { kind, sequence: reader.varint(), mark: reader.block(), payload: reader.rest() };
  if (kind === "relay") return { kind, arrival: readRelayed(reader) };
  if (kind !== "receipt") return kind && { kind };
  const sequences: number[] = [];
  while (!reader.isAtEnd) sequences.push(reader.varint());
  return { kind, sequences };
}

function writeRelayed(writer: ByteWriter, { bytes, label, notes }: Arrival): void {
  const headers = headersOf(notes ?? {});
  // The receiver counts the hop through the broker again.
  if (label) headers.push([idHeaderName, idTextOf({ ...label, hops: label.hops - 1 })]);
  writer.block(bytes);
  for (const text of headers.flat()) writer.text(text);
}

function readRelayed(reader: ByteReader): Arrival {
  const bytes = reader.block();
  const headers = new Map<string, string[]>();
  while (!reader.isAtEnd) headers.set(reader.text(), [reader.text()]);
  return readArrival(bytes, Object.fromEntries(headers), false, false);
}

const paths = ["topic", "invited", "direct"] as const;

/** How a requester sends to a replica. `invited` is `direct`, but not yet confirmed by `switched`. */
export type Path = (typeof paths)[number];

export function encodePath(topic: string, path: Path): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(pathKind);
  writer.text(topic);
  writer.byte(paths.indexOf(path));
  return writer.finish();
}

/** @throws {PeerError} if the message is malformed. */
export function decodePath(bytes: Uint8Array): { topic: string; path: Path } {
  const reader = new ByteReader(bytes.subarray(1));
  return { topic: reader.text(), path: paths[reader.byte()] ?? "topic" };
}
