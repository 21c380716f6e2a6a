import { encodeFields, type MessageFields } from "../../../src/protocol/compact/fields.ts";
import { EnvelopeTopic } from "../../../src/protocol/envelope.ts";
import type { Label } from "../../../src/protocol/message-id.ts";

const utf8 = new TextEncoder();

/** Encodes an envelope into its own array. */
export function encodeEnvelope(
  topic: string,
  payload: Uint8Array,
  id?: Label,
  fields?: MessageFields,
): Uint8Array {
  return new EnvelopeTopic(utf8.encode(topic)).encode(payload, id, fields && encodeFields(fields));
}
