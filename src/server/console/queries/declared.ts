/** Judges stored values by the type that the server has declared. */
import type { Neuron } from "plexo";
import type { SchemaText } from "plexo/network";
import { readingTimeOf } from "../../../inspect/monitor/reading-time.ts";
import { decideCurrent, type ValueStatus } from "../../catalog/current-value.ts";
import { Rejection, type RejectionCode } from "../../catalog/rejection.ts";
import type { StoredMessage } from "../history/chunk.ts";
import type { Reading } from "../history/line.ts";
import type { Track } from "../history/track.ts";
import { reasonsOfSender } from "../history/type-history.ts";
import type { Context } from "./context.ts";
import { seamMs } from "./pieces.ts";

/** Undefined unless the server has declared the topic as a kept type. */
export function declaredOf(context: Context, topic: string): Neuron | undefined {
  const neuron = context.catalog?.declarations.get(topic)?.neuron;
  return neuron?.isKept ? neuron : undefined;
}

/** Whether the declared type gives a message another meaning, or cannot rule that out. */
export function mayMislead(context: Context, topic: string, message: StoredMessage): boolean {
  const { schema, schemaId } = message.format;
  if (schema === undefined)
    return schemaId !== undefined && context.catalog?.declarations.has(topic) === true;
  return refusalOf(context, topic, message.payload, schema.text) === "conflict";
}

/** Judges the values that the senders of one key had at `atMs`. */
export function judgedAt(
  context: Context,
  neuron: Neuron,
  readings: readonly Reading[],
  atMs: number,
): Reading[] {
  const all = readings
    .toSorted((one, other) => one.rank - other.rank)
    .map((reading) => ({ reading, ...statusOf(context, neuron, reading, atMs) }));
  decideCurrent(all);
  return all.map(({ reading, doubt, stale }) => {
    if (stale === undefined || (reading.problem && !doubt)) return reading;
    // The page explains a reason as one of the value's own sender.
    const status = stale.reason === "unreadable" && !doubt ? "replaced" : stale.reason;
    return { ...reading, problem: { status, timeMs: stale.sinceMs, sinceMs: undefined } };
  });
}

function statusOf(context: Context, neuron: Neuron, reading: Reading, atMs: number): ValueStatus {
  const { message, source, problem } = reading;
  const sinceMs = expiryOf(context, neuron, reading, atMs);
  return {
    doubt: doubtOf(context, neuron, reading),
    stale: sinceMs <= atMs ? { reason: "expired", sinceMs } : undefined,
    sentMs: message?.timeMs ?? source.firstMs,
    hasLiveSender: problem === undefined || !reasonsOfSender.has(problem.status),
    isPreferred: false,
  };
}

/**
 * A history begins with snapshots of unknown age, so this consults the history that has their messages.
 * @returns Since when a track's first value had been expired at `atMs`; Infinity if it was not.
 */
export function inheritedExpiryOf(
  context: Context,
  topic: string,
  { snapshot, expiry, origin }: Track,
  atMs: number,
): number {
  if (snapshot === undefined || expiry === undefined || atMs >= expiry.renewedMs) return Infinity;
  const { timeMs, sequence } = snapshot;
  const before = context.histories
    .filter(({ firstMs = Infinity, endMs }) => firstMs < timeMs && endMs + seamMs >= timeMs)
    .flatMap(
      (history) => history.typesFor(context.reader).get(topic)?.plots.tracks.get(origin.key) ?? [],
    )
    .filter((each) => each.origin.sender.id === origin.sender.id)
    .filter((each) => each.origin.sender !== origin.sender && (each.snapshot?.timeMs ?? 0) < timeMs)
    .find(({ lastMs, lastSequence }) => lastMs > timeMs || lastSequence === sequence);
  return before === undefined ? Infinity : expiryOfTrack(context, topic, before, atMs);
}

function expiryOfTrack(context: Context, topic: string, track: Track, atMs: number): number {
  const ownMs = track.expiry?.sinceMsAt(atMs) ?? Infinity;
  return Math.min(ownMs, inheritedExpiryOf(context, topic, track, atMs));
}

function expiryOf(context: Context, neuron: Neuron, reading: Reading, atMs: number): number {
  const { name, staleAfterMs = Infinity } = neuron;
  const { message, track } = reading;
  const dueMs = message === undefined ? Infinity : readingTimeOf(message) + staleAfterMs;
  if (track === undefined || message?.role === "message") return dueMs;
  return Math.min(dueMs, expiryOfTrack(context, name, track, atMs));
}

/** As `Candidate.doubt`. Of a truncated or dropped message, only the schema can be judged. */
function doubtOf(
  context: Context,
  neuron: Neuron,
  { message, track }: Reading,
): "mismatch" | "refused" | "unreadable" | undefined {
  const { payload = new Uint8Array(), byteCount, format } = message ?? {};
  const isWhole = payload.length === byteCount;
  // Readers compare only a schema that the message names.
  const named = format?.schemaId === undefined ? undefined : format.schema;
  const schema = message === undefined ? track?.origin.schema : named;
  const refusal = refusalOf(context, neuron.name, payload, schema?.text);
  if (refusal !== "conflict") return refusal && isWhole ? "unreadable" : undefined;
  const isInvalid = isWhole && refusalOf(context, neuron.name, payload, undefined) !== undefined;
  return isInvalid || neuron.mismatch !== "accept" ? "refused" : "mismatch";
}

function refusalOf(
  context: Context,
  topic: string,
  payload: Uint8Array,
  schema: SchemaText | undefined,
): RejectionCode | undefined {
  try {
    context.catalog?.find(topic)?.checkPayload(payload, schema);
    return undefined;
  } catch (error) {
    if (error instanceof Rejection) return error.code;
    throw error;
  }
}
