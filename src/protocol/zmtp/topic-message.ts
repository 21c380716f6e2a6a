/**
 * Writes a publisher's messages: a topic frame, a payload frame and, for plexo peers, a third frame
 * with the message id.
 *
 * Source: RFC 37 (ZMTP 3.1), "Messages" and "The Publish-Subscribe Pattern" (a message starts with its
 * topic).
 */
import type { Chunk } from "../chunk.ts";
import { impulseIdByteCount, writeImpulseId } from "../impulse-id-frame.ts";
import { checkId, type Label } from "../message-id.ts";
import { frameFlags, frameHeadByteCount, writeFrameHead } from "./frame.ts";

/** The number of bytes before a payload: the topic frame, and the header of the payload frame. */
export function topicHeadByteCount(topic: Uint8Array, payloadByteCount: number): number {
  return frameHeadByteCount(topic.length) + topic.length + frameHeadByteCount(payloadByteCount);
}

/** The length of a whole message. */
export function topicMessageByteCount(
  topic: Uint8Array,
  payloadByteCount: number,
  labelled: boolean,
): number {
  const idByteCount = labelled ? idFrameByteCount : 0;
  return topicHeadByteCount(topic, payloadByteCount) + payloadByteCount + idByteCount;
}

/**
 * Writes everything before the payload at `offset`. The caller ensures that there is room, then
 * writes the payload and, if there is an id, calls `writeIdFrame`. Those two may go to other
 * buffers.
 * @returns The offset of the payload in `target`.
 * @throws {UsageError} before anything is written, if the id is out of range.
 */
export function writeTopicHead(
  target: Chunk,
  offset: number,
  topic: Uint8Array,
  payloadByteCount: number,
  id: Label | undefined,
): number {
  if (id !== undefined) checkId(id);
  const topicAt = writeFrameHead(target.bytes, offset, frameFlags.more, topic.length);
  target.put(topic, topicAt);
  const flags = id === undefined ? 0 : frameFlags.more;
  return writeFrameHead(target.bytes, topicAt + topic.length, flags, payloadByteCount);
}

/** The length of the frame that `writeIdFrame` writes. */
export const idFrameByteCount: number = frameHeadByteCount(impulseIdByteCount) + impulseIdByteCount;

/** Writes the id frame, which follows the payload. The caller ensures that there is room. */
export function writeIdFrame(target: Chunk, offset: number, id: Label): void {
  writeImpulseId(target.view, writeFrameHead(target.bytes, offset, 0, impulseIdByteCount), id);
}

/**
 * Writes a whole message at `offset`. The caller ensures that there is room.
 * @throws {UsageError} before anything is written, if the id is out of range.
 */
export function writeTopicMessage(
  target: Chunk,
  offset: number,
  topic: Uint8Array,
  payload: Uint8Array,
  id: Label | undefined,
): void {
  const payloadAt = writeTopicHead(target, offset, topic, payload.length, id);
  target.put(payload, payloadAt);
  if (id !== undefined) writeIdFrame(target, payloadAt + payload.length, id);
}
