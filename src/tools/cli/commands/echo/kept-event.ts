/** Formats what happens to a kept value after `plexo echo` has printed it. */
import type { ImpulseId, StateEntry } from "plexo";
import { onOneLine } from "../../../../util/text/one-line.ts";
import { textOfId } from "./format-message.ts";

export interface KeptEvent extends Pick<StateEntry<unknown>, "stale" | "sender" | "senderName"> {
  readonly event: "stale" | "fresh" | "withdrawn";
  readonly topic: string;
  /** Undefined if the type has no keys, or the sender does not provide them. */
  readonly key: string | undefined;
  /** The id of the message that carried the value. */
  readonly id: ImpulseId | undefined;
}

export function eventAsJson(kept: KeptEvent, time: Date): string {
  const { topic, event, key, stale, sender, senderName } = kept;
  const id = kept.id && textOfId(kept.id);
  return onOneLine(JSON.stringify({ time, topic, event, id, key, stale, sender, senderName }));
}

/** The caller escapes the text for the terminal. */
export function eventAsText({ event, topic, key, stale, sender, senderName }: KeptEvent): string {
  const what = key === undefined ? topic : `${topic} ${JSON.stringify(key)}`;
  const from = senderName ?? sender;
  const subject = from === undefined ? what : `${what} from ${from}`;
  if (event === "withdrawn") return `${subject} was withdrawn`;
  if (stale === undefined) return `${subject} is fresh again`;
  return `${subject} is stale since ${stale.since.toISOString()}: ${stale.reason}`;
}
