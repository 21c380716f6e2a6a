/** Formats a message for `plexo echo`: one JSON object on one line. */
import type { Impulse } from "plexo";
import { onOneLine } from "../../../text/one-line.ts";
import type { Decoder } from "../../payload/decoder.ts";
import { codecNameOf, printPayload } from "../../payload/payload-text.ts";

/** The metadata of a message that is printed with its payload. */
export type MessageMetadata = Pick<Impulse, "topic" | "id"> &
  Partial<Pick<Impulse, "sentAt" | "delivery">>;

/**
 * Returns `{"time":…,"topic":…,"id":…,"value":…}`. `time` is the time of arrival, in UTC to the
 * millisecond. `id` is the origin in hexadecimal and the message's number; it is missing if the
 * sender gives none. `sentAt` and `storedAt` follow it if the sender or a stream gave these times.
 * `printPayload` describes what replaces `value` if there is none to show.
 */
export function formatMessage(
  bytes: Uint8Array,
  impulse: MessageMetadata,
  arrival: Date,
  decode?: Decoder,
): string {
  const { topic, id, sentAt, delivery } = impulse;
  const idMember =
    id === undefined ? "" : `"id":"${id.origin.toString(16).padStart(16, "0")}-${id.sequence}",`;
  const timeMembers = timeMember("sentAt", sentAt) + timeMember("storedAt", delivery?.storedAt);
  // A topic that a pattern matched may contain any characters.
  const topicText = onOneLine(JSON.stringify(topic));
  const payloadMembers = printPayload(codecNameOf(topic), bytes, decode);
  return `{"time":"${arrival.toISOString()}","topic":${topicText},${idMember}${timeMembers}${payloadMembers}}`;
}

function timeMember(name: string, time: Date | undefined): string {
  return time === undefined ? "" : `"${name}":${JSON.stringify(time)},`;
}
