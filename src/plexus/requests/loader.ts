/**
 * The part of request/reply that is always loaded: it checks the arguments of `ask`, `askAll` and
 * `answer`, and loads the `RequestService` with the first call.
 */

import { handlersEndMs } from "../../core/linger.ts";
import {
  type Answer,
  type Answerer,
  type AnswerOptions,
  type AskOptions,
  answerOptionTable,
  checkQuestion,
  checkSubject,
  type Question,
  timeoutMsDefault,
} from "../../core/question.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import { checkFunction, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable, withUnlisted } from "../../util/checks/options.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { NoAnswerError, UsageError } from "../../util/errors.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlServices } from "../control-services.ts";
import type { PlexusHost } from "../host.ts";
import { importRequests, prefetch } from "../on-demand/node.ts";
import { addPendingOffer } from "./pending-offers.ts";
import type { RequestService } from "./request-service.ts";
import type { EndpointHandle, EndpointOptions } from "./responder.ts";

const askOptionTable: OptionTable<AskOptions> = withUnlisted<OptionTable<AskOptions>>(
  {
    timeoutMs: "a number",
    signal: "an AbortSignal",
    match: "a function",
    onSchemaId: "a function",
    subject: "a string",
    key: "a string",
    caller: "an object",
  },
  "onSchemaId",
  "key",
  "caller",
);

const concurrencyDefault = 100;
const waitingMaxDefault = 1_000;

/** A request's timeout does not count this much time for loading the code. */
const loadMsMax = 1_000;

/** A request type that is handled here. */
interface HandledTopic {
  readonly question: Question;
  readonly limits: EndpointOptions;
  /** By key; undefined stands for all keys. */
  readonly handlers: Map<string | undefined, Answerer<unknown, unknown>>;
  readonly registrations: Set<Registration>;
  endpoint?: EndpointHandle;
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
    const keys = options.keys ? checkKeys(question, options.keys) : [undefined];
    const known = this.#handled.get(topic);
    if (known !== undefined) checkFree(known, question, limits, keys);
    const handled: HandledTopic = known ?? {
      question,
      limits,
      handlers: new Map(),
      registrations: new Set(),
    };
    const { handlers, registrations } = handled;
    const registration: Registration = new Registration(
      () => {
        registrations.delete(registration);
        for (const key of keys) handlers.delete(key);
        if (registrations.size > 0) return void handled.endpoint?.offer();
        this.#handled.delete(topic);
        handled.endpoint?.end();
      },
      () => begun,
    );
    this.#handled.set(topic, handled);
    registrations.add(registration);
    for (const key of keys) handlers.set(key, handler);
    const begin = async ({ responder }: RequestService): Promise<void> => {
      if (!registrations.has(registration) || this.#isDraining) return;
      handled.endpoint ??= responder.answer(question, handlers, limits);
      await handled.endpoint.offer();
    };
    const begun = this.service ? begin(this.service) : this.load().then(begin);
    addPendingOffer(this.#host, topic, begun);
    if (signal !== undefined) registration.endBy(signal);
    return registration;
  }

  questionOf(topic: string): Question | undefined {
    return this.#handled.get(topic)?.question;
  }

  ask(question: Question, value: unknown, options: AskOptions): Promise<unknown> {
    // Not an async function: its frame would be the largest part of an open request.
    try {
      checkAsk("ask", question, options);
      if (this.service === undefined) {
        return this.#whenLoaded(question, options, (left) => this.ask(question, value, left));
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
    const left = this.service ? options : await this.#whenLoaded(question, options, (it) => it);
    const service = this.service ?? (await this.load());
    options.signal?.throwIfAborted();
    this.#host.checkOpen();
    if (!stop.aborted) yield* service.askAll(question, value, left, stop);
  }

  /**
   * Calls `send` once the code is loaded, for which a page may have to await the end of an outage.
   * @throws {NoAnswerError} (rejects) if the request's timeout passes first.
   */
  #whenLoaded<T>(
    { asked }: Question,
    options: AskOptions,
    send: (left: AskOptions) => T | Promise<T>,
  ): Promise<T> {
    const { timeoutMs = timeoutMsDefault, signal } = options;
    const dueMs = systemClock.nowMs() + loadMsMax;
    let isOver = false;
    const sending = new Promise<T>((resolve, reject) => {
      const timer = systemClock.startTimer(Math.min(loadMsMax + timeoutMs, 2 ** 31 - 1), () => {
        isOver = true;
        const text = `${asked.name} was not sent, because the code for requests has not loaded`;
        reject(new NoAnswerError("unheard", text, { details: { topic: asked.name } }));
      });
      const loaded = (): void => {
        const lateMs = systemClock.nowMs() - dueMs;
        timer.cancel();
        if (!isOver)
          resolve(
            send(lateMs > 0 ? { ...options, timeoutMs: Math.max(1, timeoutMs - lateMs) } : options),
          );
      };
      this.load().then(loaded, (cause: Error) => (timer.cancel(), reject(cause)));
    });
    return unlessAborted(sending, signal);
  }

  /** Also loads the code for control messages. @throws {ClosedError} (rejects) */
  load(): Promise<RequestService> {
    this.#loading ??= Promise.all([importRequests(), this.#loadControl()]).then(
      ([loaded, control]) => {
        this.#host.checkOpen();
        this.service = new loaded.RequestService(this.#host, control, this.#peersChangedMs);
        return this.service;
      },
    );
    return this.#loading;
  }

  peersChanged(): void {
    prefetch();
    if (this.service === undefined) this.#peersChangedMs = systemClock.nowMs();
    else this.service.peersChanged();
  }

  /** Accepts no new handlers, and lets the running ones finish. */
  drain(endsMs: number): Wait {
    this.#isDraining = true;
    return this.service?.responder.drain(handlersEndMs(endsMs));
  }

  close(): void {
    this.service?.close(this.#host.closedError());
    for (const { registrations } of this.#handled.values()) {
      for (const registration of registrations) registration.unsubscribe();
    }
  }
}

/** @returns A copy. @throws {UsageError} */
function checkKeys({ keyField }: Question, keys: readonly string[]): readonly string[] {
  if (keyField === undefined)
    throw new UsageError("the option keys needs a Question with the option key");
  for (const key of keys) {
    if (typeof key !== "string") throw wrongArgument("a key given to answer", key, "a string");
  }
  return [...keys];
}

/** @throws {UsageError} unless a further handler can join those of its topic. */
function checkFree(
  handled: HandledTopic,
  question: Question,
  limits: EndpointOptions,
  keys: readonly (string | undefined)[],
): void {
  const { handlers } = handled;
  const { name: topic } = question.asked;
  const overlaps =
    handlers.has(undefined) || keys.some((key) => key === undefined || handlers.has(key));
  const isAlike =
    question === handled.question && JSON.stringify(limits) === JSON.stringify(handled.limits);
  if (!overlaps && isAlike) return;
  const advice = overlaps
    ? "unsubscribe that handler first"
    : "a handler for other keys needs the same Question and limits";
  throw new UsageError(`${topic} is answered by this plexus already; ${advice}`, {
    details: { topic },
  });
}

function checkAsk(call: string, question: Question, options: AskOptions<never, never>): void {
  checkQuestion(question, call);
  checkOptions(call, options, askOptionTable);
  if (options.timeoutMs !== undefined) checkMilliseconds("timeoutMs", options.timeoutMs);
  if (options.subject !== undefined) checkSubject(options.subject);
  options.signal?.throwIfAborted();
}
