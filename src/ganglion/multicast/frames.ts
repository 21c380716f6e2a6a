/** Encodes a message for multicast: as one compact frame, or with one frame for each part. */

import type { Impulse } from "../../core/impulse.ts";
import { fieldsOf } from "../../core/metadata-fields.ts";
import { Chunk } from "../../protocol/chunk.ts";
import { CompactTopic } from "../../protocol/compact/topic.ts";
import { impulseIdByteCount, writeImpulseId } from "../../protocol/impulse-id-frame.ts";
import { idWithoutMark } from "../../protocol/requests/call-mark.ts";

/** Encodes the single compact frame. It always spells out the topic, as receivers may join late. */
export function compactMessageOf(topicBytes: Uint8Array, impulse: Impulse): Uint8Array {
  const { bytes, label } = impulse;
  const topic = new CompactTopic(topicBytes, 0, undefined);
  const fields = fieldsOf(impulse);
  const headByteCount = topic.headByteCount(label, true) + (fields?.length ?? 0);
  const message = new Chunk(new Uint8Array(headByteCount + bytes.length));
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
