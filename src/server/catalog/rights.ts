/** Which of a type's messages a reader may get, on every route of a server. */
import type { MonitorEvent } from "plexo/monitor";

/** Whoever a route returns messages to. A `Grant` is one. */
export interface Reader {
  /** Whether it gets the requests and replies of others. */
  readonly isTrusted: boolean;
}

export const trustedReader: Reader = { isTrusted: true };
export const untrustedReader: Reader = { isTrusted: false };

/** A request and its reply belong to their requester, even if the same type also has readings. */
export function mayRead({ isTrusted }: Reader, event: MonitorEvent): boolean {
  if (isTrusted || event.kind !== "message") return true;
  return event.role === "message" || event.role === "snapshot";
}
