/** Formats the messages and status changes that `plexo echo` and `plexo play` print. */
import type { MessageEvent, StatusEvent } from "plexo/monitor";
import type { Decoder } from "plexo/schemas";
import { IsoTimes } from "../../util/text/iso-time.ts";
import { onOneLine } from "../../util/text/one-line.ts";
import { codecNameOf } from "../payload/payload-text.ts";
import { printPayload, quoted } from "../payload/print-payload.ts";

const isoTimes = new IsoTimes("T");

/** Returns one line of JSON. `plexo help echo` describes its members. */
export function messageAsJson(event: MessageEvent, decoder?: Decoder): string {
  const { topic, stale } = event;
  const id = stale === undefined ? idOf(event) : undefined;
  const idMember = id === undefined ? "" : `"id":"${id}",`;
  const times = timeMember("sentAt", event.sentAtMs) + timeMember("storedAt", event.storedAtMs);
  // A topic that a pattern matched may contain any characters.
  const topicText = quoted(topic);
  const payloadMembers = printPayload(codecNameOf(topic), event.payload, decoder);
  return `{"time":"${isoTimes.format(event.timeMs)}Z","topic":${topicText},${idMember}${times}${letterMember(event)}${keptMembers(event)}${orderMember(event)}${payloadMembers}}`;
}

export function statusAsJson(status: StatusEvent): string {
  const { topic, key, sender, senderName, olderThan } = status;
  const [time, id, stale] = [new Date(status.timeMs), idOf(status), stalenessOf(status)];
  const event = isSuperseded(status) ? "superseded" : stale === undefined ? status.status : "stale";
  return onOneLine(
    JSON.stringify({ time, topic, event, id, key, stale, sender, senderName, olderThan }),
  );
}

/** The caller escapes the text for the terminal. */
export function statusAsText(status: StatusEvent): string {
  const { topic, key, sender, senderName } = status;
  const what = key === undefined ? topic : `${topic} ${JSON.stringify(key)}`;
  const from = senderName ?? sender;
  const subject = from === undefined ? what : `${what} from ${from}`;
  if (isSuperseded(status)) return `${subject} was superseded by a newer value`;
  if (status.status === "withdrawn") return `${subject} was withdrawn`;
  if (status.olderThan !== undefined) return `${subject} is older than another sender's value`;
  const stale = stalenessOf(status);
  if (stale === undefined) return `${subject} is fresh again`;
  return `${subject} is stale since ${stale.since.toISOString()}: ${stale.reason}`;
}

/** The id of a message, as in `9f86d081884c7d65-12`. */
export function idOf({ sender = "", sequence }: MessageEvent | StatusEvent): string | undefined {
  // The sender in a recording may be any text.
  return sequence !== undefined && /^[\da-f]{16}$/.test(sender)
    ? `${sender}-${sequence}`
    : undefined;
}

/** Whether a value has ended after another took its place, which needs no withdrawal by its sender. */
function isSuperseded(event: StatusEvent): boolean {
  return event.status === "withdrawn" && event.isSuperseded === true;
}

function stalenessOf({
  status,
  sinceMs,
  timeMs,
}: StatusEvent): { reason: string; since: Date } | undefined {
  if (status === "fresh" || status === "withdrawn") return undefined;
  return { reason: status, since: new Date(sinceMs ?? timeMs) };
}

function keptMembers({ key, stale, isStored, sender, senderName }: MessageEvent): string {
  if (stale === undefined) return key === undefined ? "" : `"key":${quoted(key)},`;
  const staleness = { reason: stale.reason, since: new Date(stale.sinceMs) };
  const text = JSON.stringify({ key, stale: staleness, isStored, sender, senderName });
  return `${onOneLine(text.slice(1, -1))},`;
}

function letterMember({ deadLetter }: MessageEvent): string {
  if (deadLetter === undefined) return "";
  const { service, cause, sequence } = deadLetter;
  return `"letter":${onOneLine(JSON.stringify({ service, cause, sequence }))},`;
}

function orderMember({ olderThan }: MessageEvent): string {
  return olderThan === undefined ? "" : `"olderThan":${quoted(olderThan)},`;
}

function timeMember(name: string, timeMs: number | undefined): string {
  return timeMs === undefined ? "" : `"${name}":${JSON.stringify(new Date(timeMs))},`;
}
