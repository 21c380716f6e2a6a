/** The dependencies that the requester and the responder of a plexus share. */
import type { Note } from "../../protocol/requests/legacy/note-codec.ts";
import type { CallRouter } from "../calls/call-router.ts";
import type { RequestCounters } from "./counters.ts";
import type { Directory } from "./directory.ts";
import type { RequestHost } from "./host.ts";

export interface ServiceParts {
  readonly host: RequestHost;
  readonly router: CallRouter;
  readonly directory: Directory;
  readonly sendNote: (to: string, note: Note) => void;
  /** True for a plexus that is known to use `ask`. */
  readonly isRequester: (id: string) => boolean;
  readonly countersOf: (topic: string) => RequestCounters;
}
