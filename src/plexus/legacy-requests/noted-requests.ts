/** Prepares the requests of one type for responders that need notes, and get them as ordinary messages. */
import { withCallMark } from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import { systemClock } from "../../io/clock.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { RequestHost } from "../requests/host.ts";
import type { PendingRequest } from "../requests/pending-request.ts";
import type { ResponderLink } from "../requests/responder-link.ts";

const notedMark = Uint8Array.of(callRoles.noted);

export function anyUsesNotes(links: readonly ResponderLink[]): boolean {
  return links.some(({ usesNotes }) => usesNotes);
}

export class NotedRequests {
  /** True once those responders are known to subscribe to the requests. */
  isReady = false;
  readonly #host: RequestHost;
  readonly #synapse: PlexusSynapse;
  readonly #subscribeToReplies: () => Promise<void>;

  constructor(host: RequestHost, synapse: PlexusSynapse, subscribeToReplies: () => Promise<void>) {
    this.#host = host;
    this.#synapse = synapse;
    this.#subscribeToReplies = subscribeToReplies;
  }

  async prepare(request: PendingRequest, links: readonly ResponderLink[]): Promise<void> {
    await this.#subscribeToReplies();
    if (this.isReady) return;
    // An offer may arrive before the responder's subscription. If that never comes, the responder
    // reports it, and half of the time is left for that.
    const count = new Set(links.map(({ hop }) => hop)).size;
    const timeMs = (request.endsMs - systemClock.nowMs()) / 2;
    await this.#host.untilSubscribed(request.question.asked, count, timeMs);
    this.isReady = true;
  }

  /** Returns the message to transmit after the notes, and gives the request its id. */
  messageFor(request: PendingRequest): Impulse {
    const impulse = withCallMark(request.impulse, notedMark);
    // Use a new id: responders that have seen the copy would drop the message as a duplicate.
    if (request.isPublished) impulse.label = undefined;
    this.#host.identify(this.#synapse, impulse);
    request.impulse = withCallMark(impulse, Uint8Array.of(callRoles.request));
    request.isPublished = true;
    return impulse;
  }
}
