/** Frames a message once, so that it can be copied to several subscribers. */

import type { Impulse } from "../../core/impulse.ts";
import { fieldsOf } from "../../core/metadata-fields.ts";
import { Chunk, noChunk } from "../../protocol/chunk.ts";
import type { CompactTopic } from "../../protocol/compact/topic.ts";
import { frameHeadByteCount, writeFrameHead } from "../../protocol/zmtp/frame.ts";
import { topicMessageByteCount, writeTopicMessage } from "../../protocol/zmtp/topic-message.ts";
import type { PubSubSynapse } from "./synapse.ts";

/** A publisher reuses one instance for all its messages. */
export class SharedMessage {
  readonly #plain = new WrittenMessage();
  readonly #numbered = new WrittenMessage();

  /**
   * All frames of the message. They are rewritten only if the last call was for another message.
   * Copy them immediately: the next message overwrites them.
   */
  bytesOf(synapse: PubSubSynapse, impulse: Impulse): Uint8Array {
    if (this.#plain.impulse !== impulse) this.#plain.write(synapse.topicBytes, impulse);
    return this.#plain.bytes;
  }

  /** Like `bytesOf`, in the compact form, for subscribers that know the topic's number. */
  numberedBytesOf(topic: CompactTopic, impulse: Impulse): Uint8Array {
    if (this.#numbered.impulse !== impulse) this.#numbered.writeNumbered(topic, impulse);
    return this.#numbered.bytes;
  }

  /** Releases the impulse and its value when all subscribers have the message. */
  forget(): void {
    this.#plain.impulse = undefined;
    this.#numbered.impulse = undefined;
  }
}

class WrittenMessage {
  impulse: Impulse | undefined;
  #memory = noChunk;
  /** The part of the memory that is in use. */
  bytes: Uint8Array = this.#memory.bytes;

  write(topic: Uint8Array, impulse: Impulse): void {
    const payload = impulse.bytes;
    this.#makeRoom(topicMessageByteCount(topic, payload.length));
    writeTopicMessage(this.#memory, 0, topic, payload);
    this.impulse = impulse;
  }

  writeNumbered(topic: CompactTopic, impulse: Impulse): void {
    const { bytes: payload, label } = impulse;
    const fields = fieldsOf(impulse);
    const headByteCount = topic.headByteCount(label, false) + (fields?.length ?? 0);
    const bodyByteCount = headByteCount + payload.length;
    this.#makeRoom(frameHeadByteCount(bodyByteCount) + bodyByteCount);
    const headAt = writeFrameHead(this.#memory.bytes, 0, 0, bodyByteCount);
    this.#memory.put(payload, topic.writeHead(this.#memory, headAt, label, false, fields));
    this.impulse = impulse;
  }

  #makeRoom(byteCount: number): void {
    // Creating a view costs more than a copy, and consecutive messages often have the same length.
    if (byteCount === this.bytes.length) return;
    if (byteCount > this.#memory.bytes.length) this.#memory = new Chunk(new Uint8Array(byteCount));
    this.bytes = this.#memory.bytes.subarray(0, byteCount);
  }
}
