/** One request type that this plexus handles, with its queue and its handler. */

import { Impulse } from "../../core/impulse.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { EndpointStats, Request, ServiceEndpoint } from "../../core/native-requests.ts";
import type { Question } from "../../core/question.ts";
import type { SchemaCheck } from "../../core/schema-check.ts";
import { captureContext } from "../../io/async-context.ts";
import { systemClock } from "../../io/clock.ts";
import { randomFraction } from "../../io/entropy.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { type Failure, stallMs } from "../../protocol/requests/call-frame.ts";
import { sentAtIn, timeoutIn } from "../../protocol/requests/call-mark.ts";
import { type Call, type CallLimits, CallQueue } from "../../protocol/requests/call-queue.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import { endpointStatsOf, type RequestCounters } from "./counters.ts";
import { type HandlerParts, HandlerRun, type Handlers } from "./handler.ts";
import { ServiceCall } from "./service-call.ts";
import type { ResponderParts } from "./service-parts.ts";
import { PlainCall } from "./sessionless-calls.ts";

/** What an endpoint needs from its responder. */
export interface EndpointOwner {
  /** For how long the event loop has just been blocked; 0 if it has not. */
  blockedMs(nowMs: number): number;
  /** A call of a draining endpoint has ended. */
  progressed(): void;
}

/** A non-plexo client does not send its timeout. */
const foreignTimeoutMs = 30_000;
/** A plexus cannot cancel a native request. If it has to wait, it gets the request back for a session. */
const nativeWaitMsMax = 100;
/** How long the reply to a plain message waits for a subscriber, which may have just connected. */
const subscriberMsMax = 2_000;
/** How often a request for another key is handed back, before it fails as misdirected. */
const handBacksMax = 20;
const handBackDelayMsMax = 50;
const handBackCountsMax = 10_000;
const misdirectedStatus = 421;
const settled = Promise.resolve();

export class Endpoint implements ServiceEndpoint, HandlerParts {
  /** True if it takes only native requests, and passes them on; see `ProxyEndpoint`. */
  readonly isProxy: boolean = false;
  readonly host: ResponderParts["host"];
  readonly router: ResponderParts["router"];
  readonly question: Question;
  readonly handlers: Handlers;
  readonly synapse: PlexusSynapse;
  readonly replySynapse: PlexusSynapse;
  readonly replyTopic: string;
  readonly queue: CallQueue<Impulse>;
  readonly #owner: EndpointOwner;
  readonly #counters: RequestCounters;
  readonly #isRequester: ResponderParts["isRequester"];
  /** For the calls with another schema. The synapse may evict a check while its call waits. */
  readonly #checks = new WeakMap<Call<Impulse>, SchemaCheck>();
  /** The waits for schemas whose end wakes the queue. */
  readonly #waits = new WeakSet<Promise<void>>();
  /** For the requests with other keys, by message id. */
  readonly #handBackCounts = new Map<string, number>();
  /** True from when a call may be able to start until the queue has been checked. */
  #isDue = false;
  #polledMs = Number.NEGATIVE_INFINITY;

  constructor(
    question: Question,
    handlers: Handlers,
    limits: CallLimits,
    { host, router, countersOf, isRequester }: ResponderParts,
    owner: EndpointOwner,
  ) {
    this.host = host;
    this.router = router;
    this.question = question;
    this.handlers = handlers;
    this.synapse = host.synapseOf(question.asked);
    this.replySynapse = host.synapseOf(question.answered);
    this.replyTopic = question.answered.name;
    this.#owner = owner;
    this.#isRequester = isRequester;
    const counters = countersOf(question.asked.name);
    this.#counters = counters;
    this.queue = new CallQueue(limits, {
      changed: () => this.#schedule(),
      waiting: (call, change) => {
        if (change > 0) this.#admit(call);
        counters.waiting += change;
        this.synapse.queueDepth += change;
      },
      ended: (outcome) => void (counters.handled[outcome] += 1),
    });
  }

  /** A request waits for its schema in the queue, so that the limits and its timeout apply. */
  #admit(call: Call<Impulse>): void {
    call.context = captureContext();
    const { asked } = this.question;
    const check = this.isProxy ? undefined : this.synapse.checkOf(asked, call.message.schemaId);
    if (check === undefined) return;
    this.#checks.set(call, check);
    call.isHeld = () => check.wait(asked, call.message) !== undefined;
    const wait = check.wait(asked, call.message);
    if (wait === undefined || this.#waits.has(wait)) return;
    this.#waits.add(wait);
    void wait.then(() => this.queue.unblocked());
  }

  /** Handlers start only after all frames of a socket read, which may include a cancellation. */
  #schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    void settled.then(this.#startCalls);
  }

  readonly #startCalls = (): void => {
    for (;;) {
      const nowMs = systemClock.nowMs();
      const call = this.queue.next(nowMs, this.#polledMs);
      if (call === "poll") return void this.#poll();
      if (call === undefined) break;
      this.#counters.running += 1;
      this.start(call, nowMs);
    }
    this.#isDue = false;
    if (this.queue.isDraining) this.#owner.progressed();
  };

  protected start(call: Call<Impulse>, nowMs: number): void {
    const run = new HandlerRun(this, call, nowMs);
    const check = call.isHeld && this.#checks.get(call);
    call.context?.runInAsyncScope(() => run.start(check));
  }

  async #poll(): Promise<void> {
    // The event loop reads all sockets between two ticks.
    await nextImmediate();
    await nextImmediate();
    this.#polledMs = systemClock.nowMs();
    this.#startCalls();
  }

  finished(call: Call<Impulse>, startedMs: number, failure: Failure | undefined): void {
    this.#counters.running -= 1;
    this.#counters.handlerTime.add(systemClock.nowMs() - startedMs);
    if (failure !== undefined)
      this.#counters.lastError = `${failure.status ?? 500}:${failure.message}`;
    this.queue.finish(call, failure === undefined ? "ok" : "error");
  }

  /**
   * A requester that does not know the key tries its next responder after a hand-back. A random delay
   * slows down further rounds, and keeps concurrent requests from missing their responders in lockstep.
   */
  misdirected(call: Call<Impulse>, key: string | undefined): void {
    const id = `${call.sender} ${call.message.label?.sequence}`;
    const count = this.#handBackCounts.get(id) ?? 0;
    const isRetried =
      call.canHandBack || (call instanceof ServiceCall && call.sender !== undefined);
    const refuse = (): void => {
      if (isRetried && count < handBacksMax) return call.refuse("handed-back");
      const message = `this responder does not handle the key ${JSON.stringify(key)}, and has not started the request`;
      call.fail({
        name: "AnswerError",
        message,
        status: misdirectedStatus,
        data: new Uint8Array(0),
      });
    };
    const end = (): void => {
      if (call.abortReason === undefined) refuse();
      this.#counters.running -= 1;
      this.queue.finish(call, "handed-back");
    };
    if (isRetried) evictOldest(this.#handBackCounts.set(id, count + 1), handBackCountsMax);
    if (count === 0) end();
    else systemClock.startTimer(randomFraction() * handBackDelayMsMax, end);
  }

  blockedMs(nowMs: number): number {
    return this.#owner.blockedMs(nowMs);
  }

  /** Sends a reply as an ordinary message. */
  readonly publish = (reply: Impulse): Wait => this.host.transmit(this.replySynapse, reply);

  /** Accepts an ordinary message as a request, from a program that does not use `ask`. */
  takePlain(message: Impulse): void {
    const publish = async (reply: Impulse): Promise<void> => {
      await this.host.untilSubscribed(this.question.answered, 1, subscriberMsMax);
      await this.publish(reply);
    };
    const dropped = (reason: "queue-full" | "closed"): void => this.synapse.dropped(reason);
    this.queue.add(new PlainCall(message, systemClock.nowMs(), publish, dropped));
  }

  // As a NATS service.

  get plexusName(): string | undefined {
    return this.host.givenName;
  }

  take(request: Request): void {
    const { payload, label, notes, expiresInMs = Number.POSITIVE_INFINITY } = request;
    const message = Impulse.ofBytes(this.question.asked, payload, undefined, label, notes);
    const arrivedMs = systemClock.nowMs();
    const { timeoutMs, ageMs } = readMark(notes?.call);
    // Without a send time, it may have waited in the socket for as long as the event loop was blocked.
    const delayMs = ageMs ?? this.blockedMs(arrivedMs);
    const leftMs = (timeoutMs ?? foreignTimeoutMs) - Math.max(0, delayMs);
    const sender = label && textOfOrigin(label);
    const canOpenSession = sender !== undefined && this.#isRequester(sender);
    const limit = canOpenSession
      ? { waitMsMax: nativeWaitMsMax }
      : { expiresInMs: expiresInMs - Math.max(0, delayMs) };
    const publish = (reply: Impulse): Wait => {
      try {
        return this.publish(reply);
      } catch (cause) {
        this.replySynapse.dropped("unsendable", 1, cause);
        return undefined;
      }
    };
    const times = { arrivedMs, leftMs, ageMs, ...limit };
    const call = new ServiceCall(message, sender, times, request, publish);
    if (timeoutMs === undefined || Math.abs(delayMs) <= stallMs) return this.queue.add(call);
    // The request is late, or the clocks differ. A plexus sends it again if its caller still waits.
    this.#counters.handled["handed-back"] += 1;
    call.refuse("handed-back");
  }

  stats(): EndpointStats {
    return endpointStatsOf(this.#counters, this.#counters.lastError);
  }
}

/** The timeout and the age of a native request from a plexus. */
function readMark(mark: Uint8Array | undefined): { timeoutMs?: number; ageMs?: number } {
  try {
    const timeoutMs = mark && timeoutIn(mark);
    if (mark === undefined || timeoutMs === undefined) return {};
    const sentAtMs = sentAtIn(mark);
    return sentAtMs === undefined ? { timeoutMs } : { timeoutMs, ageMs: Date.now() - sentAtMs };
  } catch {
    // A malformed mark has no usable timeout.
    return {};
  }
}
