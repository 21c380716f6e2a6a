/** Encodes a message for multicast: as one compact frame, or with one frame for each part. */

import type { Impulse } from "../../core/impulse.ts";
import { fieldsOf, withSchemaOf } from "../../core/metadata-fields.ts";
import { Chunk } from "../../protocol/chunk.ts";
import { CompactTopic } from "../../protocol/compact/topic.ts";
import { impulseIdByteCount, writeImpulseId } from "../../protocol/impulse-id-frame.ts";
import { idWithoutMark } from "../../protocol/requests/call-mark.ts";

/** One EPGM message. */
export type Frames = readonly Uint8Array[];

/** No topic is a NUL, so pyplexo and earlier releases ignore a preface as a message of another type. */
export const prefaceTopic: Uint8Array = Uint8Array.of(0);

/** Carries the fields of the frames that follow it. Undefined if there are none, or they do not fit. */
export function prefaceOf(impulse: Impulse, bytesMax: number): Frames | undefined {
  const roomBytes = bytesMax - prefaceTopic.length;
  const fields = withSchemaOf(impulse, fieldsOf(impulse), roomBytes);
  return fields === undefined || fields.length > roomBytes ? undefined : [prefaceTopic, fields];
}

/** Encodes the single compact frame. It always spells out the topic, as receivers may join late. */
export function compactMessageOf(
  topicBytes: Uint8Array,
  impulse: Impulse,
  bytesMax: number,
): Uint8Array {
  const { bytes, label } = impulse;
  const topic = new CompactTopic(topicBytes, 0, undefined);
  const byteCount = topic.headByteCount(label, true) + bytes.length;
  const fields = withSchemaOf(impulse, fieldsOf(impulse), bytesMax - byteCount);
  const message = new Chunk(new Uint8Array(byteCount + (fields?.length ?? 0)));
  message.put(bytes, topic.writeHead(message, 0, label, true, fields));
  return message.bytes;
}

/** Topic, payload and, for nodes that read it, the id. */
export function framesOf(topicBytes: Uint8Array, impulse: Impulse, withId: boolean): Uint8Array[] {
  const [bytes, label] = [impulse.bytes, idWithoutMark(impulse)];
  if (label === undefined || !withId) return [topicBytes, bytes];
  const id = new Uint8Array(impulseIdByteCount);
  writeImpulseId(new DataView(id.buffer), 0, label);
  return [topicBytes, bytes, id];
}
