/** The dependencies that the requester and the responder of a plexus share. */
import type { Note } from "../../protocol/requests/legacy/note-codec.ts";
import type { CallRouter } from "../calls/call-router.ts";
import type { RequestCounters } from "./counters.ts";
import type { Directory } from "./directory.ts";
import type { RequestHost } from "./host.ts";
import type { InboxLeg } from "./inbox-leg.ts";
import type { ServiceCall } from "./service-call.ts";

/** The code for the native requests of brokers. */
export interface NativeCode {
  readonly InboxLeg: typeof InboxLeg;
  readonly ServiceCall: typeof ServiceCall;
}

export interface ServiceParts {
  /** Undefined in a page. */
  readonly native: NativeCode | undefined;
  readonly host: RequestHost;
  readonly router: CallRouter;
  readonly directory: Directory;
  readonly sendNote: (to: string, note: Note) => void;
  /** True for a plexus that is known to use `ask`. */
  readonly isRequester: (id: string) => boolean;
  readonly countersOf: (topic: string) => RequestCounters;
}
