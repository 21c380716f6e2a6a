/**
 * Service discovery: announces the request types that this plexus handles, and finds other
 * responders.
 */

import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import type { StateSource } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { CacheBudget, TopicCache } from "../../protocol/kept/topic-cache.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { CodecError } from "../../util/errors.ts";
import type { ControlRouter } from "../control/router.ts";
import { defer } from "../defer.ts";
import type { KeptValues } from "../kept/kept-values.ts";

export interface Listing extends Offer {
  /** The id of the responder. */
  readonly id: string;
}

/** The responder of a topic that was lost most recently. */
export interface Loss extends Listing {
  readonly atMs: number;
  /** True if its heartbeats have stopped; false if it has withdrawn its offer. */
  readonly isSilent: boolean;
}

/** When the first renewal for a missing responder is due, and the least time between later ones. */
const firstRenewalMs = 150;
const renewalIntervalMs = 1_000;
const refreshIntervalMs = 100;
const offersMax = 10_000;
const noFields = new Uint8Array(0);

export class Directory {
  /** True once all plexuses that can be reached have sent their offers. */
  isComplete = false;
  /** When a peer last connected or left. The offers of a new one arrive a moment later. */
  peersChangedMs: number = Number.NEGATIVE_INFINITY;
  /** Grows with each change of the listings. */
  version = 0;
  readonly #router: ControlRouter;
  readonly #kept: KeptValues;
  readonly #id: string;
  readonly #changed: () => void;
  readonly #cache = new TopicCache(
    answersTopic,
    new CacheBudget({ keysMax: offersMax, bytesMax: Number.POSITIVE_INFINITY }),
  );
  #sequence = 0;
  #renewableMs = Number.POSITIVE_INFINITY;
  #completedMs = Number.POSITIVE_INFINITY;
  #refreshableMs = 0;
  /** The offers of this plexus, including those that it has not announced yet. */
  readonly #own = new Map<string, Listing>();
  /** The offers of other plexuses. The first request subscribes to them. */
  #source: StateSource<Offer> | undefined;
  /** The fresh offers of others, for the topics that were looked up. */
  readonly #listings = new Map<string, readonly Listing[]>();
  readonly #losses = new Map<string, Loss>();

  constructor(router: ControlRouter, kept: KeptValues, id: string, changed: () => void) {
    this.#router = router;
    this.#kept = kept;
    this.#id = id;
    this.#changed = changed;
  }

  /** True while offers of slow or undiscovered plexuses may still arrive, despite `isComplete`. */
  get awaitsLateOffers(): boolean {
    return this.#router.syncOf(answersTopic)?.lateSync !== undefined;
  }

  /** Lists an offer for requests of this plexus itself. */
  add(offer: Offer): void {
    this.#own.set(offer.topic, { ...offer, id: this.#id });
    this.#change();
  }

  /** Announces an offer to others. */
  announce(offer: Offer): void {
    const { latest } = this.#cache;
    const payload = offersNeuron.codec.encode(offer);
    this.#cache.keep(offer.topic, { sequence: this.#sequence++, payload, fields: noFields });
    if (latest < 0) this.#router.publish(answersTopic, this.#cache);
    this.#router.publishChanges(answersTopic, latest);
  }

  withdraw(topic: string): void {
    this.#own.delete(topic);
    const withdrawn = this.#cache.has(topic) && this.#cache.withdraw(topic, this.#sequence++);
    if (typeof withdrawn === "number") this.#router.announce(answersTopic, { withdrawn });
    this.#change();
  }

  /** The responders of a request topic, whatever their reply topic. */
  respondersOf(topic: string): readonly Listing[] {
    const others = this.#listings.get(topic) ?? this.#lookUp(topic);
    const own = this.#own.get(topic);
    return own === undefined ? others : [own, ...others];
  }

  /** Whether a responder's offer is fresh, stale or withdrawn. */
  stateOf(id: string, topic: string): "fresh" | "stale" | "absent" {
    if (id === this.#id) return "fresh";
    const entry = this.#offers.all(topic).find(({ sender }) => sender === id);
    if (entry === undefined) return "absent";
    return entry.isStale ? "stale" : "fresh";
  }

  /** True if a responder has lost contact without closing, so it may return. */
  hasAbsentResponder(topic: string): boolean {
    return this.#offers.all(topic).some(({ stale }) => stale && stale.reason !== "closed");
  }

  /**
   * Looks for new routes to responders whose heartbeats have stopped: a bridge may have restarted.
   */
  renew(): void {
    this.#router.renew(answersTopic);
  }

  /**
   * A request has found no responder. On a transport that does not know its peers, a bridge that
   * started later has missed the subscription to the offers, and would learn of it only after 10 s.
   */
  missed(nowMs: number): void {
    if (nowMs < this.#renewableMs) return;
    // The replies to a renewal postpone `isComplete`, so there is only one before that.
    this.#renewableMs = this.isComplete ? nowMs + renewalIntervalMs : Number.POSITIVE_INFINITY;
    this.renew();
  }

  /**
   * Like `missed`, before a request is sent in a way that cannot be retried.
   * @returns False if the offers have been collected since `startedMs`, so that no more are due.
   */
  refresh(startedMs: number, nowMs: number): boolean {
    if (this.#completedMs >= startedMs) return false;
    if (nowMs < this.#refreshableMs) return true;
    this.#refreshableMs = nowMs + refreshIntervalMs;
    this.renew();
    return true;
  }

  lossOf(topic: string): Loss | undefined {
    return this.#losses.get(topic);
  }

  #lookUp(topic: string): readonly Listing[] {
    const listings = this.#offers.all(topic).flatMap(({ sender: id, isStale, value }) => {
      return isStale || id === undefined || id === this.#id ? [] : { ...value, id };
    });
    this.#listings.set(topic, listings);
    return listings;
  }

  get #offers(): StateSource<Offer> {
    if (this.#source !== undefined) return this.#source;
    const source = this.#kept.sourceOf(offersNeuron);
    this.#source = source;
    this.#renewableMs = systemClock.nowMs() + firstRenewalMs;
    source.watch((topic) => this.#update(topic));
    const complete = (): void => {
      this.isComplete = true;
      this.#completedMs = systemClock.nowMs();
      this.#renewableMs = this.#completedMs + firstRenewalMs;
      this.#changed();
    };
    // It rejects if the plexus closes first.
    source.ready.then(complete, () => {});
    return source;
  }

  #update(topic: string): void {
    const before = this.#listings.get(topic);
    if (before === undefined) return;
    const now = new Set(this.#lookUp(topic).map(({ id }) => id));
    for (const listing of before) {
      if (now.has(listing.id)) continue;
      const isSilent = this.stateOf(listing.id, topic) === "stale";
      this.#losses.set(topic, { ...listing, atMs: systemClock.nowMs(), isSilent });
      // Deferred, because the replica is still reporting this change.
      if (isSilent) defer(() => this.renew());
    }
    this.#change();
  }

  #change(): void {
    this.version += 1;
    this.#changed();
  }
}

// The offer by which a plexus announces a request type that it handles. Only control messages carry
// it.

/** The member names are those on the wire. */
interface Offer {
  /** The request topic. */
  readonly topic: string;
  /** The reply topic. */
  readonly answer: string;
  /**
   * True if the responder accepts call frames. Otherwise it needs notes, the protocol of plexo 0.2.
   */
  readonly hasSessions: boolean;
  /** See `AnswerOptions`. */
  readonly silenceMsMax: number | undefined;
}

/** Its topic is `answersTopic`. */
const offersNeuron: Neuron<Offer> = new Neuron(
  "Answers",
  new Namespace("$plexo"),
  {
    name: "json",
    encode: (offer) => new TextEncoder().encode(JSON.stringify(offer)),
    decode: (bytes) => {
      const given = JSON.parse(new TextDecoder().decode(bytes)) as Partial<Offer>;
      const { topic, answer, hasSessions, silenceMsMax } = given;
      if (typeof topic !== "string" || typeof answer !== "string") {
        throw new CodecError(`an offer in ${answersTopic} lacks a topic`);
      }
      return {
        topic,
        answer,
        hasSessions: hasSessions === true,
        silenceMsMax: typeof silenceMsMax === "number" ? silenceMsMax : undefined,
      };
    },
  },
  { keep: ({ topic }) => topic },
);
