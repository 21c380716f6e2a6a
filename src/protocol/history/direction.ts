/** Tells the two directions of a history's call frames apart, which need different permissions. */
import { PeerError } from "../../util/errors.ts";
import { decodeKeptMessage, isUnicast } from "../kept/control-codec.ts";
import type { KeptMessage } from "../kept/control-messages.ts";

/** The first byte in the content of a `letter`. Notes about requests have the lower values. */
export const directions = { toSender: 9, toReader: 10 } as const;

/** Undefined for a control message that does not concern a history. */
export function directionOf(message: KeptMessage | undefined): keyof typeof directions | undefined {
  if (message?.kind !== "letter" || message.topic.startsWith("$plexo.")) return undefined;
  if (message.content[0] === directions.toSender) return "toSender";
  return message.content[0] === directions.toReader ? "toReader" : undefined;
}

/** Whether an encoded control message goes from the sender of a history to a reader. */
export function isHistoryReply(bytes: Uint8Array): boolean {
  try {
    return isUnicast(bytes) && directionOf(decodeKeptMessage(bytes)) === "toReader";
  } catch (cause) {
    // The router reports a malformed message.
    if (cause instanceof PeerError) return false;
    throw cause;
  }
}
