/**
 * Applies topic filters to the snapshots of reserved topics: a description or offer goes only where
 * the messages of its topic may go.
 */

import type { KeptMessage } from "../../protocol/kept/control-messages.ts";
import { onlyWanted } from "../../protocol/kept/wanted-keys.ts";
import { readObject } from "./json-object.ts";
import { isReserved } from "./reserved-topics.ts";

/** Returns the message without the values and wanted keys that concern filtered topics. */
export function onlyPermitted<M extends KeptMessage>(
  message: M,
  isAllowed: (topic: string) => boolean,
): M {
  if (message.kind === "follow" && isReserved(message.topic))
    return { ...message, ...onlyWanted(message, isAllowed) };
  if (message.kind !== "told" || !isReserved(message.topic)) return message;
  const values = message.values.filter(({ payload }) => isPermitted(payload, isAllowed));
  return values.length === message.values.length ? message : { ...message, values };
}

/**
 * Whether a description or offer passes a topic filter. The descriptions of later versions may have
 * other members, but must also name their topic in `topic`.
 */
export function isPermitted(bytes: Uint8Array, isAllowed: (topic: string) => boolean): boolean {
  const { kind, topic } = readObject(bytes) ?? {};
  if (topic === undefined) return kind === "node" || kind === "troubles";
  return typeof topic === "string" && isAllowed(topic);
}
