/**
 * Writes a publisher's messages for non-plexo subscribers: a topic frame and a payload frame.
 *
 * Source: RFC 37 (ZMTP 3.1), "Messages" and "The Publish-Subscribe Pattern" (a message starts with its
 * topic).
 */
import type { Chunk } from "../chunk.ts";
import { frameFlags, frameHeadByteCount, writeFrameHead } from "./frame.ts";

/** The number of bytes before a payload: the topic frame, and the header of the payload frame. */
export function topicHeadByteCount(topic: Uint8Array, payloadByteCount: number): number {
  return frameHeadByteCount(topic.length) + topic.length + frameHeadByteCount(payloadByteCount);
}

/** The length of a whole message. */
export function topicMessageByteCount(topic: Uint8Array, payloadByteCount: number): number {
  return topicHeadByteCount(topic, payloadByteCount) + payloadByteCount;
}

/**
 * Writes everything before the payload at `offset`. The caller ensures that there is room, and then
 * writes the payload, which may go to another buffer.
 * @returns The offset of the payload in `target`.
 */
export function writeTopicHead(
  target: Chunk,
  offset: number,
  topic: Uint8Array,
  payloadByteCount: number,
): number {
  const topicAt = writeFrameHead(target.bytes, offset, frameFlags.more, topic.length);
  target.put(topic, topicAt);
  return writeFrameHead(target.bytes, topicAt + topic.length, 0, payloadByteCount);
}

/** Writes a whole message at `offset`. The caller ensures that there is room. */
export function writeTopicMessage(
  target: Chunk,
  offset: number,
  topic: Uint8Array,
  payload: Uint8Array,
): void {
  target.put(payload, writeTopicHead(target, offset, topic, payload.length));
}
