/** Decides what a request does next while it has no responder. */

import { restartMsMax } from "./recent-calls.ts";

/** After the first offer or `welcome`, the others get this long, so that the load is shared. */
export const graceMs = 50;
/** A new peer sends its offers within this time. */
export const offersDelayMs = 250;
/** A request waits this long for a lost responder to return, or for its successor. */
export const returnMs = 1_500;
/** A server with many devices can take this much longer to send their offers than a broker's collection lasts. */
const lateKeysMs = 2_000;
const recentMs = 5_000;
/** On a broker, a native service may take over, so the wait for a restart leaves it this much time. */
const nativeReplyMs = 3_000;
/** An unknown responder may pause about as long as a known one, before it counts as absent. */
const pauseMsMax = 5_000;

export interface Search {
  readonly startedMs: number;
  readonly endsMs: number;
  /** True for `askAll`. */
  readonly isForAll: boolean;
  /** True for a request with `match`. */
  readonly isMatched: boolean;
  readonly offers: Offers;
  /** The responder of this type that was lost most recently. */
  readonly loss: LastLoss | undefined;
  /** When a responder of this type last got a request, by the report of a bridge. */
  readonly calledMs: number | undefined;
  /** True if a transport has lost its server. */
  readonly isDisconnected: boolean;
  /** Undefined until a `native` step has made the requester open its inboxes. */
  readonly services?: NativeServices | undefined;
}

/** What is known about the offers for one request type. */
export interface Offers {
  /** The number of fresh offers with the expected reply type. */
  readonly count: number;
  /** True if one of their responders can take the request. */
  readonly isUsable: boolean;
  /** For `askAll`: since when it has waited for sessions that are still opening. */
  readonly openingSinceMs?: number | undefined;
  /** True if there is a fresh offer with another reply type. */
  readonly hasOtherReplyType: boolean;
  /** When all reachable responders had sent their offers; undefined until then. */
  readonly completedMs: number | undefined;
  /** True if responders have other keys, and the collection may have missed some, as on a broker. */
  readonly mayLackKey: boolean;
  /** True if the offer of a nested plexus is on its way. */
  readonly awaitsLocal: boolean;
  /** True if offers of slow or undiscovered plexuses may still arrive. */
  readonly awaitsLate: boolean;
  /** True if a responder has lost contact without closing. */
  readonly hasAbsent: boolean;
  /** When a peer last connected or left. */
  readonly peersChangedMs: number;
}

interface LastLoss {
  readonly atMs: number;
  /** True if its heartbeats have stopped; false if it has withdrawn its offer. */
  readonly isSilent: boolean;
  readonly silenceMsMax: number | undefined;
  /** True if one of the last responders was behind a bridge. */
  readonly isBridged: boolean;
}

export interface NativeServices {
  /** When the requester had opened its inboxes for this request. */
  readonly openedMs: number;
  /** True if a broker can deliver native replies. */
  readonly hasInbox: boolean;
  /** When a native request of this type last got a reply. */
  readonly repliedMs: number | undefined;
  /**
   * Set if a stream rules out native requests, so that only silence shows that there is no responder:
   * when a request of this type first found none.
   */
  readonly silentSinceMs?: number | undefined;
}

export type Step =
  /** Send the request to the usable responders. */
  | { readonly kind: "send" }
  /** Decide again when a fact changes, and at `untilMs` at the latest. */
  | { readonly kind: "wait"; readonly untilMs: number }
  /** Try non-plexo services. */
  | { readonly kind: "native" }
  | { readonly kind: "fail"; readonly reason: "nobody" | "other-reply-type" };

export function nextStep(search: Search, nowMs: number): Step {
  const { offers, services, isForAll, isMatched } = search;
  const untilChange: Step = { kind: "wait", untilMs: search.endsMs };
  if (services !== undefined)
    return offers.count > 0 ? { kind: "send" } : nativeStep(search, services, nowMs);
  if (offers.awaitsLocal && (offers.count === 0 || isForAll)) return untilChange;
  if (offers.isUsable && !isForAll) return { kind: "send" };
  if (offers.completedMs === undefined) return untilChange;
  if (offers.count > 0) {
    if (!isForAll) return untilChange;
    // Frames that are sent together share one message on NATS.
    const openMs = (offers.openingSinceMs ?? Number.NEGATIVE_INFINITY) + 2 * graceMs;
    const untilMs = Math.max(allKnownMs(search), openMs);
    if (nowMs < untilMs) return { kind: "wait", untilMs };
    return offers.isUsable ? { kind: "send" } : untilChange;
  }
  if (offers.hasOtherReplyType && !isMatched) return { kind: "fail", reason: "other-reply-type" };
  if (search.isDisconnected && !isMatched) return untilChange;
  let untilMs = returnEndsMs(search);
  if (offers.mayLackKey) {
    const halfMs = (search.startedMs + search.endsMs) / 2;
    untilMs = Math.max(untilMs, Math.min(halfMs, offers.completedMs + lateKeysMs));
  }
  return nowMs < untilMs ? { kind: "wait", untilMs } : { kind: "native" };
}

/**
 * Until when `askAll` waits for further offers: for half of its time at most.
 *
 * On a mesh, `askAll` omits disconnected members with stale offers, but waits up to 250 ms for a
 * reconnected member to renew its offers.
 */
function allKnownMs({ offers, startedMs, endsMs }: Search): number {
  const halfMs = (startedMs + endsMs) / 2;
  if (offers.awaitsLate) return halfMs;
  if (!offers.hasAbsent) return Number.NEGATIVE_INFINITY;
  // A peer that has just connected may be the responder whose offer is still stale.
  return Math.min(halfMs, Math.min(offers.peersChangedMs, startedMs) + offersDelayMs);
}

/** Until when a request waits for the lost responder to return, on any transport. */
function returnEndsMs({ loss, startedMs }: Search): number {
  if (loss === undefined) return Number.NEGATIVE_INFINITY;
  if (!loss.isSilent) return loss.atMs + returnMs;
  // A responder that was blocked may have replied before it could renew its offer.
  const fromMs = startedMs < loss.atMs + recentMs ? Math.max(startedMs, loss.atMs) : loss.atMs;
  return Math.max(fromMs + returnMs, loss.atMs + (loss.silenceMsMax ?? 0));
}

/**
 * The subscription of a bridge or logger hides that no service takes a native request, so the request
 * cannot be retried. Unless a service is known, the request first waits for a responder.
 *
 * - If a native service has replied to this type, the request goes to it. For a minute after a
 *   responder has left, only a later reply counts.
 * - If a responder behind a bridge, or a client with the key, has left in the last minute, and no
 *   native request has had a reply, the request fails with `nobody`.
 * - If any other responder has left, the request waits until 3 s before its timeout, or for half of
 *   the timeout if that is longer.
 * - If only a bridge has seen a request for a responder in the last minute, the request waits
 *   likewise, at most until that minute ends.
 */
function nativeStep(search: Search, services: NativeServices, nowMs: number): Step {
  const { startedMs, endsMs, offers, loss, calledMs = Number.NEGATIVE_INFINITY } = search;
  const { openedMs, hasInbox, repliedMs } = services;
  if (search.isMatched) return { kind: "native" };
  if (!hasInbox && services.silentSinceMs !== undefined) {
    const pauseEndsMs = Math.min(endsMs, services.silentSinceMs + pauseMsMax);
    if (nowMs < pauseEndsMs) return { kind: "wait", untilMs: pauseEndsMs };
  }
  if (!hasInbox) return { kind: "fail", reason: "nobody" };
  const isRestarting = loss !== undefined && nowMs < loss.atMs + restartMsMax;
  // An earlier native reply may have come from the responder that has left.
  if (repliedMs !== undefined && (!isRestarting || repliedMs > loss.atMs))
    return { kind: "native" };
  if (repliedMs === undefined && isRestarting && loss.isBridged)
    return { kind: "fail", reason: "nobody" };
  let untilMs = Math.max((startedMs + endsMs) / 2, endsMs - nativeReplyMs);
  if (loss === undefined) {
    // Offers that were collected before the request began may lack those behind a new bridge.
    const isOutdated = (offers.completedMs ?? startedMs) < startedMs;
    const offersMs = openedMs + (isOutdated ? offersDelayMs : 0);
    // The responder may have left before this requester began.
    untilMs = Math.min(untilMs, Math.max(offersMs, calledMs + restartMsMax));
  }
  return nowMs < untilMs ? { kind: "wait", untilMs } : { kind: "native" };
}
