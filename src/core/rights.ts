/** Which of a type's messages a reader may get, on every route of every server. */
import { callRoles } from "../protocol/requests/call-mark.ts";
import type { Impulse } from "./impulse.ts";
import { isAnonymous } from "./impulse-id.ts";

/** Whoever a route returns messages to. A `Grant` is one. */
export interface Reader {
  /** Whether it gets the requests and replies of others. */
  readonly isTrusted: boolean;
}

export const trustedReader: Reader = { isTrusted: true };
export const untrustedReader: Reader = { isTrusted: false };

type MessageRole = "message" | "request" | "reply";

/** A request and its reply belong to their requester, even if the same type also has readings. */
export function mayRead({ isTrusted }: Reader, role: MessageRole | "snapshot"): boolean {
  return isTrusted || role === "message" || role === "snapshot";
}

export function roleOf({ call, isRequest, label }: Impulse): MessageRole {
  if (call !== undefined) return call[0] === callRoles.reply ? "reply" : "request";
  // A plexus marks its requests. Its other messages have a reply subject only for a stream's ack.
  return isRequest && (label === undefined || isAnonymous(label)) ? "request" : "message";
}
