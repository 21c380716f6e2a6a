/** Sends messages in the compact form on one connection. */

import type { Impulse } from "../../core/impulse.ts";
import { fieldsOf, withSchemaOf } from "../../core/metadata-fields.ts";
import { byReferenceBytesMin, type SendBuffer } from "../../io/send-buffer.ts";
import { AnnouncedTopics } from "../../protocol/compact/announced-topics.ts";
import type { CompactTopic } from "../../protocol/compact/topic.ts";
import { frameHeadByteCount, writeFrameHead } from "../../protocol/zmtp/frame.ts";

export class CompactSender {
  readonly #announced = new AnnouncedTopics();

  /** True if the peer knows the topic by its number. */
  knows({ number }: CompactTopic): boolean {
    return this.#announced.has(number);
  }

  /** Sends one message. @returns Its length including the frame header. */
  send(output: SendBuffer, topic: CompactTopic, impulse: Impulse, messageBytesMax: number): number {
    const { bytes: payload, label } = impulse;
    // Read once: each read of a byte array's length takes 2 ns (Node 20).
    const payloadByteCount = payload.length;
    const isNamed = !this.knows(topic);
    const fields = withSchemaOf(impulse, fieldsOf(impulse), messageBytesMax - payloadByteCount);
    const fieldsByteCount = fields === undefined ? 0 : fields.length;
    const headByteCount = topic.headByteCount(label, isNamed) + fieldsByteCount;
    const bodyByteCount = headByteCount + payloadByteCount;
    const byteCount = frameHeadByteCount(bodyByteCount) + bodyByteCount;
    const isCopied = payloadByteCount < byReferenceBytesMin;
    const at = output.reserve(isCopied ? byteCount : byteCount - payloadByteCount);
    const { chunk } = output;
    const headAt = writeFrameHead(chunk.bytes, at, 0, bodyByteCount);
    const payloadAt = topic.writeHead(chunk, headAt, label, isNamed, fields);
    if (isCopied) chunk.put(payload, payloadAt);
    else output.append(payload);
    if (isNamed && topic.number !== 0) this.#announced.add(topic.number);
    return byteCount;
  }
}
