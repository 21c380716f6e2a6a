/** Checks the arguments of `answer`, and joins the handlers of one topic into one endpoint. */
import {
  type Answerer,
  type AnswerOptions,
  answerOptionTable,
  checkQuestion,
  type Question,
} from "../../core/question.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { checkFunction, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { PlexusHost } from "../host.ts";
import { addPendingOffer } from "./pending-offers.ts";
import type { EndpointHandle, EndpointOptions, Responder } from "./responder.ts";

const concurrencyDefault = 100;
const waitingMaxDefault = 1_000;

/** A request type that is handled here. */
interface HandledTopic {
  readonly question: Question;
  readonly limits: EndpointOptions;
  /** By key; undefined stands for all keys. */
  readonly handlers: Map<string | undefined, Answerer<unknown, unknown>>;
  readonly registrations: Set<Registration>;
  endpoint?: EndpointHandle;
}

export class HandlerTable {
  readonly #host: PlexusHost;
  readonly #obtainResponder: () => Pick<Responder, "answer">;
  /** By request topic. */
  readonly #handled = new Map<string, HandledTopic>();
  /** True from the call of `close`, while running handlers may still transmit and ask. */
  #isDraining = false;

  constructor(host: PlexusHost, obtainResponder: () => Pick<Responder, "answer">) {
    this.#host = host;
    this.#obtainResponder = obtainResponder;
  }

  add(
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
    handled.endpoint ??= this.#obtainResponder().answer(question, handlers, limits);
    const begun = handled.endpoint.offer();
    addPendingOffer(this.#host, topic, begun);
    if (signal !== undefined) registration.endBy(signal);
    return registration;
  }

  questionOf(topic: string): Question | undefined {
    return this.#handled.get(topic)?.question;
  }

  /** Accepts no new handlers. */
  drain(): void {
    this.#isDraining = true;
  }

  clear(): void {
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
