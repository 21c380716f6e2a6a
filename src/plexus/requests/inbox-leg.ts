/**
 * Receives the replies to a native request.
 *
 * A responder that hands a request back reports its age. The requester adds that age to its
 * estimate of the responder's clock when two successive ages agree within 250 ms. If that age
 * exceeds 500 ms, it subtracts the attempt's round trip from the timeouts that it sends, because
 * the age may be a steady delay.
 */

import { Impulse } from "../../core/impulse.ts";
import type { ReplyHandler, RequestFailure } from "../../core/native-requests.ts";
import { handlerError } from "../../core/request-failure.ts";
import { systemClock } from "../../io/clock.ts";
import { stallMs } from "../../protocol/requests/call-frame.ts";
import { matches } from "./match-leg.ts";
import type { Leg, PendingRequest } from "./pending-request.ts";
import { noReplyError } from "./request-errors.ts";

/** What an inbox leg reports to the requester of its type. */
export interface InboxOwner {
  replied(): void;
  /** Called, after the leg was removed, if no handler has started. */
  unanswered(isHandedBack: boolean): void;
}

/** Takes the replies of NATS services, and of other clients, on one or more servers. */
export class InboxLeg implements Leg, ReplyHandler {
  readonly responder = undefined;
  readonly isSent = true;
  readonly #request: PendingRequest;
  readonly #owner: InboxOwner;
  readonly #ends: (() => void)[] = [];
  readonly #sentMs = systemClock.nowMs();
  #noResponderCount = 0;

  constructor(request: PendingRequest, owner: InboxOwner) {
    this.#request = request;
    this.#owner = owner;
    request.add(this);
  }

  /** True once all servers have reported that no handler has the request. */
  get isUnanswered(): boolean {
    return this.#noResponderCount >= this.#ends.length;
  }

  /** Replies are expected from one more server, until `end` is called. */
  expectUntil(end: () => void): void {
    this.#ends.push(end);
  }

  cancel(): void {
    for (const end of this.#ends.splice(0)) end();
  }

  replied(payload: Uint8Array, schemaId?: string): void {
    const request = this.#request;
    const { answered } = request.question;
    const reply = Impulse.ofBytes(answered, payload, undefined, undefined, { schemaId });
    this.#owner.replied();
    if (request.options.match !== undefined) {
      try {
        if (!matches(request, reply.valueBy(answered))) return;
      } catch {
        // A reply that cannot be read does not match.
        return;
      }
    }
    if (request.reply(this, reply)) this.#complete();
  }

  failed({ refusal, ...failure }: RequestFailure): void {
    const request = this.#request;
    const { question } = request;
    if (refusal === "handed-back") {
      const ageMs = Number(new TextDecoder().decode(failure.data));
      // One age may be a delay. A difference of the clocks shows in every attempt.
      const isRepeated = Math.abs(ageMs - request.refusedAgeMs) <= stallMs / 2;
      if (isRepeated) request.clockOffsetMs = (request.clockOffsetMs ?? 0) + ageMs;
      // So does a steady delay. Only the round trip tells the two apart.
      const roundTripMs = systemClock.nowMs() - this.#sentMs;
      const isCorrected = isRepeated && Math.abs(ageMs) > stallMs;
      if (isCorrected || roundTripMs < (request.steadyDelayMs ?? 0))
        request.steadyDelayMs = roundTripMs;
      request.refusedAgeMs = !isRepeated && Number.isSafeInteger(ageMs) ? ageMs : Number.NaN;
      this.#giveBack(true);
      return;
    }
    const error =
      refusal === undefined
        ? handlerError(question, { name: "ServiceError", ...failure }, undefined)
        : noReplyError(question.asked.name, refusal);
    request.error(undefined, error);
    this.#complete();
  }

  foundNobody(): void {
    // With `match`, the reply may still come as an ordinary message.
    const { match, subject } = this.#request.options;
    this.#noResponderCount += 1;
    if (this.isUnanswered && (match === undefined || subject !== undefined)) this.#giveBack(false);
  }

  #giveBack(isHandedBack: boolean): void {
    // Another server may have passed the request to a handler.
    if (isHandedBack && this.#ends.length - this.#noResponderCount > 1) {
      this.#noResponderCount += 1;
      return;
    }
    this.cancel();
    this.#request.remove(this);
    this.#owner.unanswered(isHandedBack);
  }

  #complete(): void {
    const { collector, options } = this.#request;
    if (collector.isForAll && options.match !== undefined) return;
    this.cancel();
    this.#request.complete(this);
  }
}
