/** Chooses the responders for one request type, and waits while responders may still appear. */

import type { Question } from "../../core/question.ts";
import { systemClock } from "../../io/clock.ts";
import { NoAnswerError } from "../../util/errors.ts";
import type { RequestHost } from "./host.ts";
import type { PendingRequest } from "./pending-request.ts";
import { noResponderError, otherReplyTypeError } from "./request-errors.ts";
import { type LinkParts, ResponderLink } from "./responder-link.ts";

export interface SelectionParts extends LinkParts {
  readonly host: RequestHost;
  /** Resolves when something may have changed, and after 20 ms at the latest. */
  change(): Promise<void>;
}

/** After the first offer or `welcome`, the others get this long, so that the load is shared. */
const graceMs = 50;
/** A new peer sends its offers within this time. */
const offersDelayMs = 250;
/** A request waits this long for a lost responder to return, or for its successor. */
const returnMs = 1_500;
const recentMs = 5_000;
/** For this long, a responder that was lost behind a bridge, or beside a native service, counts as restarting. */
export const restartMsMax = 60_000;
/** On a broker, a native service may take over, so the wait for a restart leaves it this much time. */
const nativeReplyMs = 3_000;

export class Selection {
  /** True if the NATS server does not let this plexus receive replies of services. */
  isInboxDenied = false;
  readonly #question: Question;
  readonly #parts: SelectionParts;
  #links: readonly ResponderLink[] = [];
  /** The last responders before the current listings. */
  #formerLinks: readonly ResponderLink[] = [];
  #version = -1;
  #nextIndex = 0;
  /** When the first responder became known. */
  #foundMs = Number.POSITIVE_INFINITY;

  constructor(question: Question, parts: SelectionParts) {
    this.#question = question;
    this.#parts = parts;
  }

  /** The responders with a fresh offer. */
  get links(): readonly ResponderLink[] {
    const { directory } = this.#parts;
    if (this.#version === directory.version) return this.#links;
    const { asked, answered } = this.#question;
    const listings = directory.respondersOf(asked.name);
    const known = new Map(this.#links.map((link) => [link.listing.id, link]));
    this.#version = directory.version;
    if (known.size > 0) this.#formerLinks = this.#links;
    this.#links = listings.flatMap((listing) => {
      if (listing.answer !== answered.name) return [];
      const link = known.get(listing.id) ?? new ResponderLink(listing, this.#parts);
      link.listing = listing;
      link.reroute();
      return link;
    });
    if (this.#links.length > 0) this.#foundMs = Math.min(this.#foundMs, systemClock.nowMs());
    return this.#links;
  }

  /** True if the last responders have left recently, and one of them was behind a bridge. */
  get awaitsBridgedResponder(): boolean {
    const loss = this.#parts.directory.lossOf(this.#question.asked.name);
    const isRecent = loss !== undefined && systemClock.nowMs() < loss.atMs + restartMsMax;
    return isRecent && this.#formerLinks.some(({ isBridged }) => isBridged);
  }

  /** The next responder, round-robin. One that has not responded lately, or not yet, is the last resort. */
  next(nowMs: number): ResponderLink | undefined {
    const { links } = this;
    const { directory, id } = this.#parts;
    const isEarly =
      nowMs < this.#foundMs + graceMs && !directory.isComplete(this.#question.asked.name);
    if (isEarly && links[0]?.listing.id !== id) return undefined;
    let opening = -1;
    for (let count = 0; count < links.length; count++) {
      const index = (this.#nextIndex + count) % links.length;
      // "as": the index is in range.
      const link = links[index] as ResponderLink;
      const state = stateOf(link, nowMs);
      if (state === "open") return this.#take(index);
      if (state === "opening" && opening < 0) opening = index;
    }
    return opening < 0 ? undefined : this.#take(opening);
  }

  #take(index: number): ResponderLink | undefined {
    this.#nextIndex = index + 1;
    return this.#links[index];
  }

  /**
   * Waits until the responders of a request are known.
   * @returns None if no plexus offers to handle it, or the request has ended.
   * @throws {UsageError} (rejects) if the responders have another reply type.
   */
  async find(request: PendingRequest): Promise<readonly ResponderLink[]> {
    const { directory, host } = this.#parts;
    const { name: topic } = this.#question.asked;
    for (let openingMs: number | undefined; !request.isOver; await this.#parts.change()) {
      const nowMs = systemClock.nowMs();
      const { links } = this;
      if ((links.length === 0 || request.collector.isForAll) && host.awaitsOffer(topic)) continue;
      if (!request.collector.isForAll) {
        const link = this.next(nowMs);
        if (link !== undefined) return [link];
      } else if (directory.isComplete(topic) && links.length > 0) {
        // A peer that has just connected may be a responder whose offer is still stale.
        const isEarly =
          nowMs < Math.min(directory.peersChangedMs, request.startedMs) + offersDelayMs;
        const mayLack =
          directory.awaitsLateOffers || (isEarly && directory.hasAbsentResponder(topic));
        if (mayLack && nowMs < (request.startedMs + request.endsMs) / 2) continue;
        // Frames that are sent together share one message on NATS.
        openingMs ??= nowMs;
        const states = links.map((link) => stateOf(link, nowMs));
        if (states.includes("opening") && nowMs < openingMs + 2 * graceMs) continue;
        const found = links.filter((_, index) => states[index] !== "refused");
        if (found.length > 0) return found;
      }
      if (links.length === 0) directory.missed(nowMs);
      if (links.length > 0 || !directory.isComplete(topic)) continue;
      const [other] = directory.respondersOf(topic);
      const isMatched = request.options.match !== undefined;
      if (other !== undefined && !isMatched)
        throw otherReplyTypeError(this.#question, other.answer);
      if (!this.#mayReturn(request, nowMs) && (isMatched || host.disconnected() === undefined))
        break;
    }
    return [];
  }

  #mayReturn({ startedMs }: PendingRequest, nowMs: number): boolean {
    const loss = this.#parts.directory.lossOf(this.#question.asked.name);
    if (loss === undefined) return false;
    if (!loss.isSilent) return nowMs < loss.atMs + returnMs;
    // A responder that was blocked may have replied before it could renew its offer.
    const fromMs = startedMs < loss.atMs + recentMs ? Math.max(startedMs, loss.atMs) : loss.atMs;
    return nowMs < Math.max(fromMs + returnMs, loss.atMs + (loss.silenceMsMax ?? 0));
  }

  /**
   * Waits while a transport has no peers, and then for the offers of the first one.
   * @returns True if the request should be tried again.
   */
  async awaitsPeers(request: PendingRequest): Promise<boolean> {
    const { host } = this.#parts;
    const isWaiting = (): boolean => !request.isOver && this.links.length === 0;
    if (systemClock.nowMs() < request.handedBackMs + returnMs) {
      await this.offers(request, 2 * graceMs);
      return true;
    }
    while (isWaiting() && this.#parts.directory.awaitsLateOffers) await this.#parts.change();
    if (!host.isAlone(this.#question.asked.name)) {
      await this.offersOfNewPeers(request);
      return !isWaiting();
    }
    while (isWaiting() && host.isAlone(this.#question.asked.name)) await this.#parts.change();
    // The first peer may be slow, or not the only one that is starting.
    await this.offers(request, returnMs + offersDelayMs);
    return true;
  }

  /**
   * Waits for the successor of a responder that has left, or for the offers behind a new bridge, for
   * a part of the request's time.
   */
  successor(request: PendingRequest): Promise<void> {
    const { startedMs, endsMs } = request;
    const { directory } = this.#parts;
    const nowMs = systemClock.nowMs();
    const leftMs = Math.max((startedMs + endsMs) / 2, endsMs - nativeReplyMs) - nowMs;
    const newMs = directory.refresh(this.#question.asked.name, startedMs, nowMs)
      ? Math.min(offersDelayMs, leftMs)
      : 0;
    return this.offers(request, directory.lossOf(this.#question.asked.name) ? leftMs : newMs);
  }

  /** Waits for an offer if a peer has just connected. */
  offersOfNewPeers(request: PendingRequest): Promise<void> {
    const ageMs = systemClock.nowMs() - this.#parts.directory.peersChangedMs;
    return this.offers(request, offersDelayMs - ageMs);
  }

  /** Waits for an offer, for `timeMs` at most. */
  async offers(request: PendingRequest, timeMs: number = offersDelayMs): Promise<void> {
    const untilMs = systemClock.nowMs() + timeMs;
    while (!request.isOver && this.links.length === 0 && systemClock.nowMs() < untilMs) {
      await this.#parts.change();
    }
  }

  /** The error for a request that has found no responder. */
  absenceError(): NoAnswerError {
    const { host, directory } = this.#parts;
    const { name: topic } = this.#question.asked;
    const disconnected = host.disconnected();
    if (this.links.length > 0 && disconnected === undefined) {
      const text = `the timeout passed before a request could reach the responders of ${topic}`;
      return new NoAnswerError("unheard", text, { details: { topic } });
    }
    const obstacle = host.obstacleTo(topic);
    if (obstacle !== undefined)
      return new NoAnswerError("nobody", `no responder of ${topic} can be reached: ${obstacle}`, {
        details: { topic },
      });
    const { isInboxDenied } = this;
    const loss = directory.lossOf(topic);
    return noResponderError(topic, {
      disconnected,
      loss,
      isInboxDenied,
      nowMs: systemClock.nowMs(),
    });
  }
}

function stateOf(link: ResponderLink, nowMs: number): "open" | "opening" | "refused" | "away" {
  if (link.usesNotes) return "open";
  if (!link.isReachable) link.reroute();
  if (!link.isReachable) return "away";
  const { state, isSuspect } = link.session(nowMs);
  if (state === "open" && isSuspect) return "opening";
  return state === "open" || state === "opening" ? state : "refused";
}
