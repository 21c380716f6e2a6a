/**
 * The part of request/reply that is always loaded: it checks the arguments of `ask`, `askAll` and
 * `answer`, and loads the `RequestService` with the first call.
 */

import {
  type Answer,
  type Answerer,
  type AnswerOptions,
  type AskOptions,
  answerOptionTable,
  askOptionTable,
  checkQuestion,
  checkSubject,
  type Question,
} from "../../core/question.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import { checkFunction } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlServices } from "../control-services.ts";
import type { PlexusHost } from "../host.ts";
import { addPendingOffer } from "./pending-offers.ts";
import type { RequestService } from "./request-service.ts";
import type { EndpointHandle } from "./responder.ts";

const concurrencyDefault = 100;
const waitingMaxDefault = 1_000;

/** At most this much of the time for closing is reserved for sending the last replies. */
const sendingMsMax = 100;

/** A request type that is handled here. */
interface HandledTopic {
  readonly question: Question;
  readonly registration: Registration;
}

export class RequestLoader {
  /** Undefined until the code is loaded. */
  service: RequestService | undefined;
  readonly #host: PlexusHost;
  readonly #loadControl: () => Promise<ControlServices>;
  #loading: Promise<RequestService> | undefined;
  /** By request topic. */
  readonly #handled = new Map<string, HandledTopic>();
  /** True from the call of `close`, while running handlers may still transmit and ask. */
  #isDraining = false;
  /** When a peer last connected or left before the code was loaded. */
  #peersChangedMs = Number.NEGATIVE_INFINITY;

  constructor(host: PlexusHost, loadControl: () => Promise<ControlServices>) {
    this.#host = host;
    this.#loadControl = loadControl;
  }

  answer(
    question: Question,
    handler: Answerer<unknown, unknown>,
    options: AnswerOptions,
  ): Subscription {
    checkQuestion(question, "answer");
    checkFunction("the answerer given to answer", handler);
    checkOptions("answer", options, answerOptionTable);
    const { concurrency = concurrencyDefault, waitingMax = waitingMaxDefault, signal } = options;
    const { silenceMsMax } = options;
    const limits = {
      concurrency: checkCount("concurrency", concurrency),
      waitingMax: checkCount("waitingMax", waitingMax, 0),
      silenceMsMax:
        silenceMsMax === undefined ? undefined : checkMilliseconds("silenceMsMax", silenceMsMax),
    };
    const { asked, answered } = question;
    const { name: topic } = asked;
    if (this.#isDraining) throw this.#host.closedError();
    // Throws if the plexus does not accept such messages.
    for (const neuron of [asked, answered]) this.#host.synapseOf(neuron);
    this.#checkFree(topic);
    let handle: EndpointHandle | undefined;
    const registration: Registration = new Registration(
      () => {
        this.#handled.delete(topic);
        handle?.end();
      },
      () => begun,
    );
    this.#handled.set(topic, { question, registration });
    const begin = async ({ responder }: RequestService): Promise<void> => {
      if (this.#handled.get(topic)?.registration !== registration || this.#isDraining) return;
      handle = responder.answer(question, handler, limits);
      await handle.ready;
    };
    const begun = this.service ? begin(this.service) : this.load().then(begin);
    addPendingOffer(this.#host, topic, begun);
    if (signal !== undefined) registration.endBy(signal);
    return registration;
  }

  /** @throws {UsageError} */
  #checkFree(topic: string): void {
    if (!this.#handled.has(topic)) return;
    throw new UsageError(
      `${topic} is answered by this plexus already; unsubscribe that handler first`,
      {
        details: { topic },
      },
    );
  }

  questionOf(topic: string): Question | undefined {
    return this.#handled.get(topic)?.question;
  }

  ask(question: Question, value: unknown, options: AskOptions): Promise<unknown> {
    // Not an async function: its frame would be the largest part of an open request.
    try {
      checkAsk("ask", question, options);
      if (this.service === undefined) {
        return this.load().then(() => this.ask(question, value, options));
      }
      this.#host.checkOpen();
      return this.service.ask(question, value, options);
    } catch (cause) {
      return Promise.reject(cause);
    }
  }

  async *askAll(
    question: Question,
    value: unknown,
    options: AskOptions,
    stop: AbortSignal,
  ): AsyncGenerator<Answer<unknown>, void, undefined> {
    checkAsk("askAll", question, options);
    const service = this.service ?? (await this.load());
    options.signal?.throwIfAborted();
    this.#host.checkOpen();
    if (!stop.aborted) yield* service.askAll(question, value, options, stop);
  }

  /** Also loads the code for control messages. @throws {ClosedError} (rejects) */
  load(): Promise<RequestService> {
    this.#loading ??= Promise.all([import("./request-service.ts"), this.#loadControl()]).then(
      ([loaded, control]) => {
        this.#host.checkOpen();
        this.service = new loaded.RequestService(this.#host, control, this.#peersChangedMs);
        return this.service;
      },
    );
    return this.#loading;
  }

  peersChanged(): void {
    if (this.service === undefined) this.#peersChangedMs = systemClock.nowMs();
    else this.service.peersChanged();
  }

  /** Accepts no new handlers, and lets the running ones finish. */
  drain(endsMs: number): Wait {
    this.#isDraining = true;
    const sendingMs = Math.min(sendingMsMax, (endsMs - systemClock.nowMs()) / 10);
    return this.service?.responder.drain(endsMs - sendingMs);
  }

  close(): void {
    this.service?.close(this.#host.closedError());
    for (const { registration } of [...this.#handled.values()]) registration.unsubscribe();
  }
}

function checkAsk(call: string, question: Question, options: AskOptions<never, never>): void {
  checkQuestion(question, call);
  checkOptions(call, options, askOptionTable);
  if (options.timeoutMs !== undefined) checkMilliseconds("timeoutMs", options.timeoutMs);
  if (options.subject !== undefined) checkSubject(options.subject);
  options.signal?.throwIfAborted();
}
