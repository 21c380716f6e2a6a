import { encodeFields } from "../../../src/protocol/compact/fields.ts";
import type { CallFrame } from "../../../src/protocol/requests/call-frame.ts";
import { callKinds } from "../../../src/protocol/requests/call-kinds.ts";
import { type FrameMessage, FrameReader } from "../../../src/protocol/requests/frame-reader.ts";
import { FrameWriter } from "../../../src/protocol/requests/frame-writer.ts";
import { joinBytes } from "../../../src/protocol/zmtp/join-bytes.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

const writer = new FrameWriter();

export const callFrame: FuzzTarget = messageTarget<CallFrame<FrameMessage> | undefined>({
  dictionary: [
    ...asciiTokens("a.json"),
    ...Object.values(callKinds).map((kind) => Uint8Array.of(kind, 0)),
    ...hexTokens("0011223344556677", "0000000000000000", "ffffffffffffff0f", "8002"),
  ],
  decode(bytes) {
    const reader = new FrameReader((_, message) => message);
    // The second time, the address comes from the cache.
    reader.read(bytes);
    return reader.read(bytes);
  },
  encode(frame) {
    if (frame === undefined) return undefined;
    const message = "message" in frame ? frame.message : undefined;
    if (message === undefined) return writer.write(frame, 0);
    const fields = message.fields && encodeFields(message.fields);
    // Fields that are all unknown decode as an empty object, which no encoding gives back.
    if (fields?.length === 1) return undefined;
    const head = writer.write(frame, 0, { sequence: message.sequence, fields });
    return joinBytes(head, message.bytes);
  },
});
