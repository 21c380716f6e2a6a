/** Formats a message for `plexo echo`: one JSON object on one line. */
import type { Impulse, ImpulseId, StateEntry } from "plexo";
import { onOneLine } from "../../../../util/text/one-line.ts";
import type { Decoder } from "../../payload/decoder.ts";
import { codecNameOf, printPayload } from "../../payload/payload-text.ts";

/** The metadata of a message that is printed with its payload. */
export type MessageMetadata = Pick<Impulse, "topic" | "id"> &
  Partial<Pick<Impulse, "sentAt" | "delivery" | "key">> & {
    /** The state's entry, for a kept value that is stale. */
    readonly staleEntry?: StaleEntry | undefined;
  };

type StaleEntry = Pick<StateEntry<unknown>, "stale" | "sender" | "senderName" | "isStored">;

/**
 * Returns `{"time":…,"topic":…,"id":…,"value":…}`. `time` is the time of arrival, in UTC to the
 * millisecond. `id` is the origin in hexadecimal and the message's number; it is missing if the
 * sender gives none. `sentAt` and `storedAt` follow it if the sender or a stream gave these times.
 * A kept value may have its `key`, and a stale one `stale`, `sender` and `senderName`.
 * `printPayload` describes what replaces `value` if there is none to show.
 */
export function formatMessage(
  bytes: Uint8Array,
  impulse: MessageMetadata,
  arrival: Date,
  decode?: Decoder,
): string {
  const { topic, id, sentAt, delivery, key, staleEntry } = impulse;
  const idMember = id === undefined ? "" : `"id":"${textOfId(id)}",`;
  const timeMembers = timeMember("sentAt", sentAt) + timeMember("storedAt", delivery?.storedAt);
  // A topic that a pattern matched may contain any characters.
  const topicText = onOneLine(JSON.stringify(topic));
  const keptMembers = key === undefined && !staleEntry ? "" : keptMembersOf(key, staleEntry);
  const payloadMembers = printPayload(codecNameOf(topic), bytes, decode);
  return `{"time":"${arrival.toISOString()}","topic":${topicText},${idMember}${timeMembers}${keptMembers}${payloadMembers}}`;
}

export function textOfId(id: ImpulseId): string {
  return `${senderOf(id)}-${id.sequence}`;
}

/** The id of the sending plexus, as a state has it. */
export function senderOf({ origin }: ImpulseId): string {
  return origin.toString(16).padStart(16, "0");
}

function keptMembersOf(key: string | undefined, entry: StaleEntry | undefined): string {
  const { stale, sender, senderName, isStored } = entry ?? {};
  const text = JSON.stringify({ key, stale, isStored: isStored || undefined, sender, senderName });
  return text === "{}" ? "" : `${onOneLine(text.slice(1, -1))},`;
}

function timeMember(name: string, time: Date | undefined): string {
  return time === undefined ? "" : `"${name}":${JSON.stringify(time)},`;
}
