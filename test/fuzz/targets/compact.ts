import { Chunk } from "../../../src/protocol/chunk.ts";
import { encodeFields, type MessageFields } from "../../../src/protocol/compact/fields.ts";
import { CompactReader } from "../../../src/protocol/compact/reader.ts";
import { CompactTopic } from "../../../src/protocol/compact/topic.ts";
import type { Label } from "../../../src/protocol/message-id.ts";
import { Span } from "../../../src/protocol/span.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexToken, hexTokens } from "../target.ts";

interface Message {
  readonly place: number;
  readonly topic: Uint8Array;
  readonly payload: Uint8Array;
  readonly id: Label | undefined;
  readonly fields: MessageFields | undefined;
}

/** Gives a topic the number 1, so that messages can refer to it. */
const introduction = Span.of(hexToken("010106612e6a736f6e0011223344556677"));

export const compact: FuzzTarget = messageTarget<Message>({
  dictionary: [
    ...asciiTokens("a.json"),
    ...hexTokens("0201", "03020161", "070001610000000000000000", "ff7f", "ffffffffffffff0f"),
  ],
  decode(bytes) {
    const reader = new CompactReader();
    reader.read(introduction);
    reader.read(Span.of(bytes));
    const { slot: place, labelled, originHigh, originLow, sequence, hops } = reader;
    return {
      place,
      topic: reader.topic.bytes.slice(),
      payload: reader.payload,
      fields: reader.fields,
      id: labelled ? { originHigh, originLow, sequence, hops } : undefined,
    };
  },
  encode({ place, topic, payload, id, fields }) {
    // Number 1 was given before: the first place has it, the second another one.
    const writer = new CompactTopic(topic, place, undefined);
    const isNamed = place !== 1;
    const written = fields && encodeFields(fields);
    const headByteCount = writer.headByteCount(id, isNamed) + (written?.length ?? 0);
    const message = new Chunk(new Uint8Array(headByteCount + payload.length));
    message.put(payload, writer.writeHead(message, 0, id, isNamed, written));
    return message.bytes;
  },
});
