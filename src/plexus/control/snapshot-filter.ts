/** Lets descriptions of types go only where messages of these types may go. */

import type { KeptMessage } from "../../protocol/kept/message.ts";
import { readObject } from "./json-object.ts";
import { isReserved } from "./reserved-topics.ts";

/** Returns the message without the descriptions that must not be sent. */
export function onlyPermitted<M extends KeptMessage>(
  message: M,
  takes: (topic: string) => boolean,
): M {
  if (message.kind !== "told" || !isReserved(message.topic)) return message;
  const values = message.values.filter(({ payload }) => isPermitted(payload, takes));
  return values.length === message.values.length ? message : { ...message, values };
}

/**
 * Whether a description may go where these topics may go. Descriptions of later versions, with other
 * members, must also name the topic that they are about.
 */
export function isPermitted(bytes: Uint8Array, takes: (topic: string) => boolean): boolean {
  const { kind, topic } = readObject(bytes) ?? {};
  if (topic === undefined) return kind === "node" || kind === "troubles";
  return typeof topic === "string" && takes(topic);
}
