/**
 * One call of `ask` or `askAll`, from its start to its end. It has a leg for each source of
 * replies: a responder, a `match` function, or a NATS inbox.
 */

import type { Impulse } from "../../core/impulse.ts";
import type { AskOptions, Question } from "../../core/question.ts";
import { timeoutMsDefault } from "../../core/question.ts";
import { unreadableReplyError } from "../../core/request-failure.ts";
import type { SchemaCheck } from "../../core/schema-check.ts";
import type { RequestStats } from "../../core/stats.ts";
import { systemClock } from "../../io/clock.ts";
import { AnswerError, NoAnswerError } from "../../util/errors.ts";
import { onAbort } from "../../util/waiting/abort.ts";
import { HeldActions } from "../../util/waiting/held-actions.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { Collector } from "./collectors.ts";
import type { RequestCounters } from "./counters.ts";
import { noReplyError } from "./request-errors.ts";
import { keyOfRequest } from "./request-key.ts";

export interface Leg {
  /** The id of the responder, if it is known. */
  readonly responder: string | undefined;
  /** False while the request has not left this plexus. */
  readonly isSent: boolean;
  /** The caller no longer waits. */
  cancel(): void;
}

/** What a request needs from the requester of its type. */
export interface RequestOwner {
  readonly synapse: PlexusSynapse;
  readonly replySynapse: PlexusSynapse;
  readonly counters: RequestCounters;
  /** The error for a request that has timed out before it had a responder. */
  absenceError(request: PendingRequest): NoAnswerError;
  ended(request: PendingRequest): void;
}

const noLegs: readonly Leg[] = [];

export class PendingRequest {
  readonly question: Question;
  readonly value: unknown;
  /** Undefined if its question has none. */
  readonly key: string | undefined;
  readonly options: AskOptions;
  readonly collector: Collector;
  readonly startedMs: number;
  readonly endsMs: number;
  impulse: Impulse;
  /** Its key among the open requests of the plexus. */
  number = -1;
  isOver = false;
  /** See `addCaller`. */
  removeCaller: (() => void) | undefined = undefined;
  /** True once subscribers have been sent their copy. */
  isPublished = false;
  /** How often a responder has reported that the request has not arrived. */
  unseenCount = 0;
  /** When a responder last handed the request back without starting it. */
  handedBackMs: number = Number.NEGATIVE_INFINITY;
  /** For native requests: how far the responder's wall clock is ahead of this one. */
  clockOffsetMs: number | undefined = undefined;
  /** How much of that offset may be a steady delay instead: at most the round trip. */
  steadyDelayMs: number | undefined = undefined;
  /** The age for which the last native attempt was handed back. */
  refusedAgeMs: number = Number.NaN;
  readonly #owner: RequestOwner;
  #legs: readonly Leg[] = noLegs;
  /** The replies that wait for the comparison of a schema. */
  #held: HeldActions | undefined;
  #hasResult = false;
  #outcome: keyof RequestStats["asked"] = "ok";
  readonly #forgetSignal: (() => void) | undefined;

  constructor(
    owner: RequestOwner,
    question: Question,
    impulse: Impulse,
    options: AskOptions,
    collector: Collector,
  ) {
    this.#owner = owner;
    this.question = question;
    this.value = impulse.sentValue;
    this.key = options.key ?? keyOfRequest(question, impulse, this.value);
    this.impulse = impulse;
    this.options = options;
    this.collector = collector;
    this.startedMs = systemClock.nowMs();
    this.endsMs = this.startedMs + (options.timeoutMs ?? timeoutMsDefault);
    const { signal } = options;
    this.#forgetSignal = signal && onAbort(signal, () => this.abort(signal.reason, "cancelled"));
    owner.counters.open += 1;
  }

  add(leg: Leg): void {
    if (this.isOver) leg.cancel();
    // A literal has no spare capacity, and nearly all requests have one leg.
    else this.#legs = this.#legs.length === 0 ? [leg] : [...this.#legs, leg];
  }

  /** Removes a leg that another one will replace. */
  remove(leg: Leg): void {
    this.#legs = this.#legs.filter((each) => each !== leg);
  }

  /**
   * Decodes a reply, and passes it on. If its schema has yet to be compared, that happens later, and
   * the end of its leg waits for it.
   * @returns False if it cannot be read. The leg has failed then.
   */
  reply(leg: Leg, message: Impulse, consumed?: () => void): boolean {
    const check = this.#owner.replySynapse.checkOf(this.question.answered, message.schemaId);
    const verdict = check?.wait(this.question.answered, message);
    if (verdict === undefined && !this.#held?.has(leg)) {
      return this.#read(leg, message, check, consumed);
    }
    // Flow control limits the parts of a stream, which count as consumed only afterwards.
    const copy = message.copy();
    this.#held ??= new HeldActions();
    void this.#held.add(leg, verdict, 0, () => {
      if (!this.isOver && this.#legs.includes(leg)) this.#read(leg, copy, check, consumed);
    });
    return true;
  }

  #read(
    leg: Leg,
    message: Impulse,
    check: SchemaCheck | undefined,
    consumed: (() => void) | undefined,
  ): boolean {
    const { asked, answered } = this.question;
    let value: unknown;
    try {
      value = check ? check.read(answered, message) : message.valueBy(answered);
    } catch (cause) {
      this.#owner.replySynapse.unreadableOnce(answered, message, cause);
      leg.cancel();
      this.error(leg.responder, unreadableReplyError(asked.name, cause, leg.responder));
      this.#complete(leg);
      return false;
    }
    this.options.onSchemaId?.(value, message.schemaId, leg.responder);
    this.part(leg.responder, value, consumed);
    return true;
  }

  /** @returns False if no reply is held, so that the caller acts at once. */
  #afterHeld(leg: Leg, action: () => void): boolean {
    if (!this.#held?.has(leg)) return false;
    void this.#held.add(leg, undefined, 0, () => (this.#legs.includes(leg) ? action() : undefined));
    return true;
  }

  part(sender: string | undefined, value: unknown, consumed?: () => void): void {
    if (this.isOver) return;
    this.#hasResult = true;
    this.collector.part(sender, value, consumed);
  }

  /** Passes on an error, without ending a leg. */
  error(sender: string | undefined, error: AnswerError | NoAnswerError): void {
    if (this.isOver) return;
    this.#hasResult = true;
    if (this.#outcome === "ok") this.#outcome = outcomeOf(error);
    this.collector.failed(sender, error);
  }

  fail(leg: Leg, error: AnswerError | NoAnswerError): void {
    const fail = (): void => {
      this.error(leg.responder, error);
      this.#complete(leg);
    };
    if (!this.#afterHeld(leg, fail)) fail();
  }

  /** No more replies will come on this leg. */
  complete(leg: Leg): void {
    const isHeld = this.#held !== undefined && this.#afterHeld(leg, () => this.#complete(leg));
    if (!isHeld) this.#complete(leg);
  }

  #complete(leg: Leg): void {
    if (this.isOver) return;
    if (this.#legs.length === 1 && this.#legs[0] === leg) this.#legs = noLegs;
    else this.remove(leg);
    if (this.#legs.length > 0 && this.collector.isForAll) return;
    this.#end();
    this.collector.over();
  }

  timeOut(): void {
    const { name: topic } = this.question.asked;
    if (this.#legs.length === 0) {
      this.abort(this.#owner.absenceError(this));
      return;
    }
    const named = this.#legs.filter(({ responder }) => responder !== undefined);
    for (const { responder, isSent } of named) {
      this.error(responder, noReplyError(topic, isSent ? "timed-out" : "unheard", responder));
    }
    // With `match`, the timeout is the usual end of `askAll`.
    if (!this.#hasResult) this.error(undefined, noReplyError(topic, "timed-out"));
    this.#end();
    this.collector.over();
  }

  /** Ends the request as a whole. */
  abort(cause: unknown, outcome: keyof RequestStats["asked"] = outcomeOf(cause)): void {
    if (this.isOver) return;
    this.#outcome = outcome;
    this.#end();
    this.collector.abort(cause);
  }

  #end(): void {
    this.isOver = true;
    this.#forgetSignal?.();
    this.removeCaller?.();
    for (const leg of this.#legs) leg.cancel();
    const { counters } = this.#owner;
    counters.open -= 1;
    counters.asked[this.#outcome] += 1;
    counters.latency.add(systemClock.nowMs() - this.startedMs);
    this.#owner.ended(this);
  }
}

function outcomeOf(error: unknown): keyof RequestStats["asked"] {
  if (error instanceof NoAnswerError) return error.reason;
  return error instanceof AnswerError ? "error" : "unsendable";
}
