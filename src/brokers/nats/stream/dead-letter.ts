/**
 * Builds the headers of a dead letter: a message whose reactants have failed too often. It keeps
 * the original payload, which may already have the maximum size, so it gets only the headers that
 * fit. It has no `Plexo-Id`: with the original's, subscribers would drop the letter of a second
 * service, or of their own message, as a duplicate.
 */
import {
  schemaHeaderName,
  topicHashHeaderName,
  topicHashOf,
  topicHashTextOf,
} from "../../../protocol/nats-headers.ts";
import { onOneLine } from "../../../util/text/one-line.ts";
import { sentAtHeaderName } from "../../shared/sent-at-header.ts";
import {
  attemptsHeaderName,
  headerIn,
  isCopied,
  jobIdHeaderName,
  listIn,
  ownIdIn,
  type ReceivedMessage,
} from "../headers.ts";

const causeBytesMax = 1_024;
const begin = "NATS/1.0\r\n";
const end = "\r\n";
const utf8 = new TextEncoder();

export interface DeadLetterInfo {
  /** The topic of the message, and that of its dead letter. */
  readonly topic: string;
  readonly letterTopic: string;
  readonly cause: string;
  readonly attempts: number;
  /** Lets the stream deduplicate the dead letter, and names its service: see `letterOriginOf`. */
  readonly id: string;
}

/** Returns the whole block of headers, at most `bytesMax` long; empty if there is room for none. */
export function deadLetterHeaders(
  { headers }: Pick<ReceivedMessage, "headers">,
  { topic, letterTopic, cause, attempts, id }: DeadLetterInfo,
  bytesMax: number,
): Uint8Array {
  let room = bytesMax - begin.length - end.length;
  let lines = "";
  const add = (name: string, value: string): void => {
    const line = `${name}: ${value}\r\n`;
    const byteCount = utf8.encode(line).length;
    if (value === "" || byteCount > room) return;
    room -= byteCount;
    lines += line;
  };
  const own = isCopied(headers, topicHashOf(topic)) ? undefined : headers;
  // The most important first.
  add("Nats-Msg-Id", id);
  add(attemptsHeaderName, `${attempts}`);
  const causeRoom = room - "Plexo-Cause: \r\n".length;
  // On one line, because a line feed would begin another header.
  add("Plexo-Cause", cut(onOneLine(cause), Math.min(causeBytesMax, causeRoom)));
  add(schemaHeaderName, headerIn(own, schemaHeaderName));
  add(jobIdHeaderName, ownIdIn(headers, own === undefined));
  add(sentAtHeaderName, headerIn(own, sentAtHeaderName));
  add("traceparent", headerIn(headers, "traceparent"));
  add("tracestate", listIn(headers, "tracestate"));
  add("baggage", listIn(headers, "baggage"));
  add(topicHashHeaderName, topicHashTextOf(topicHashOf(letterTopic)));
  return utf8.encode(lines === "" ? "" : `${begin}${lines}${end}`);
}

/** The beginning of `text` that takes at most `bytesMax`, without half a character. */
function cut(text: string, bytesMax: number): string {
  const { read } = utf8.encodeInto(text, new Uint8Array(Math.max(0, bytesMax)));
  return text.slice(0, read);
}
