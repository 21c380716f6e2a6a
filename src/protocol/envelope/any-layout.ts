/**
 * The slow path for envelopes without the usual layout: reads any layout that Cap'n Proto allows.
 */
import { PeerError } from "../../util/errors.ts";
import { type CapnpStruct, readCapnpRoot } from "../capnp/reader.ts";
import { Chunk } from "../chunk.ts";
import type { Span } from "../span.ts";
import { clearId, type EnvelopeFields } from "./fields.ts";

const sequenceMax = BigInt(Number.MAX_SAFE_INTEGER);

/**
 * Reads `envelope` as the struct PlexoMessage (file 0xeed5242d4faed181):
 * `typeName @0 :Text; payload @1 :Data; origin @2 :UInt64; sequence @3 :UInt64; hops @4 :UInt8`,
 * of which plexo adds the last three. Does not validate the topic's bytes.
 * @returns The struct, which may have further fields.
 * @throws {PeerError} if the envelope is malformed, has no topic or no payload, or has a sequence
 *   above 2^53-1. `fields` then stays unchanged.
 */
export function readAnyLayout(envelope: Span, fields: EnvelopeFields): CapnpStruct {
  const { chunk, start, bytes } = envelope;
  const root = readCapnpRoot(bytes);
  const topic = root.text(0);
  if (topic === undefined || topic.start === topic.end) {
    throw new PeerError(
      `envelope of ${bytes.length} bytes without a topic; its type name must be given`,
      { details: { byteCount: bytes.length } },
    );
  }
  const payload = root.data(1);
  if (payload === undefined) {
    throw new PeerError(
      `envelope of ${bytes.length} bytes with a null payload; an empty one must be empty, not null`,
      { details: { byteCount: bytes.length } },
    );
  }
  const origin = root.uint64(0);
  const sequence = root.uint64(1);
  if (origin !== 0n && sequence > sequenceMax) {
    throw new PeerError(`envelope with sequence ${sequence}, at most ${sequenceMax} accepted`, {
      details: { sequence, sequenceMax },
    });
  }
  fields.topic.move(chunk, start + topic.start, start + topic.end);
  fields.payload.move(new Chunk(payload), 0, payload.length);
  // Cap'n Proto does not distinguish between a field that is 0 and one that is missing.
  if (origin === 0n) {
    clearId(fields);
    return root;
  }
  fields.labelled = true;
  fields.originHigh = Number(BigInt.asIntN(32, origin >> 32n));
  fields.originLow = Number(BigInt.asIntN(32, origin));
  fields.sequence = Number(sequence);
  fields.hops = Number(root.uint64(2) & 0xffn);
  return root;
}
