/** PlexusQuestions: the requests of a plexus, and its replies to those of others. */

import { checkFunction } from "../checks/given.ts";
import { checkOptions } from "../checks/options.ts";
import { checkCount, checkMilliseconds } from "../checks/ranges.ts";
import { UsageError } from "../errors.ts";
import { Impulse } from "../impulse.ts";
import { systemClock, timerMsMax } from "../io/clock.ts";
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
} from "../question.ts";
import type { RequestStats } from "../stats.ts";
import { Registration, type Subscription } from "../subscription.ts";
import { stoppable } from "../waiting/stoppable.ts";
import { both, type Wait } from "../waiting/wait.ts";
import { PlexusBase } from "./base.ts";
import type { CallRouter } from "./calls/router.ts";
import type { RequestHost } from "./questions/host.ts";
import type { RequestService } from "./questions/request-service.ts";
import type { EndpointHandle } from "./questions/responder.ts";

const concurrencyDefault = 100;
const waitingMaxDefault = 1_000;

/** Of the time to close, this much is left for sending the last replies. */
const sendingMsMax = 100;

/** A request type that is handled here. */
interface AnsweredTopic {
  readonly answerTopic: string;
  readonly registration: Registration;
}

export abstract class PlexusQuestions extends PlexusBase {
  #loading: Promise<RequestService> | undefined;
  #service: RequestService | undefined;
  /** By request topic. */
  readonly #answered = new Map<string, AnsweredTopic>();
  /** True from the call of `close`, while running handlers may still transmit and ask. */
  #isDraining = false;

  /**
   * Handles the requests of other programs, and of this one, until the subscription ends. Each
   * request of `ask` starts at most one handler in the whole network.
   * @throws {UsageError} if this plexus answers the type already. @throws {ClosedError}
   */
  answer<Asked, Answered>(
    question: Question<Asked, Answered>,
    answerer: Answerer<Asked, NoInfer<Answered>>,
    options: AnswerOptions = {},
  ): Subscription {
    checkQuestion(question, "answer");
    checkFunction("the answerer given to answer", answerer);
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
    if (this.#isDraining) throw this.closedError();
    // Throws if the plexus does not accept such messages.
    for (const neuron of [asked, answered]) this.obtainSynapse(neuron.name, neuron);
    this.#checkFree(topic);
    let handle: EndpointHandle | undefined;
    const registration: Registration = new Registration(
      () => {
        this.#answered.delete(topic);
        handle?.end();
      },
      () => begun,
    );
    this.#answered.set(topic, { answerTopic: answered.name, registration });
    const begin = async ({ responder }: RequestService): Promise<void> => {
      if (this.#answered.get(topic)?.registration !== registration || this.#isDraining) return;
      // "as": messages of the neurons' topics have their types.
      handle = responder.answer(question, answerer as Answerer<unknown, unknown>, limits);
      await handle.ready;
    };
    const begun = this.#service ? begin(this.#service) : this.#load().then(begin);
    begun.catch(() => {});
    if (signal !== undefined) registration.endBy(signal);
    return registration;
  }

  /** @throws {UsageError} */
  #checkFree(topic: string): void {
    if (!this.#answered.has(topic)) return;
    throw new UsageError(`${topic} is answered by this plexus already; end that first`, {
      details: { topic },
    });
  }

  protected override answerTopicOf(topic: string): string | undefined {
    return this.#answered.get(topic)?.answerTopic;
  }

  /**
   * Sends a request to one of its responders, round-robin.
   * @returns The reply; its last part if the handler returns a stream.
   * @throws {AnswerError} (rejects) if the handler has failed.
   * @throws {NoAnswerError} (rejects) if there is no responder, or no reply in time.
   * @throws {CodecError | ClosedError} (rejects) as `transmit` does.
   */
  ask<Asked, Answered>(
    question: Question<Asked, Answered>,
    value: NoInfer<Asked>,
    options: AskOptions<NoInfer<Asked>, NoInfer<Answered>> = {},
  ): Promise<Answered> {
    // Not an async function: its frame would be the largest part of an open request.
    try {
      checkAsk("ask", question, options);
      if (this.#service === undefined)
        return this.#load().then(() => this.ask(question, value, options));
      this.checkOpen();
      // "as": messages of the reply topic have its type.
      return this.#service.ask(question, value, options as AskOptions) as Promise<Answered>;
    } catch (cause) {
      return Promise.reject(cause);
    }
  }

  /**
   * Sends a request to all its responders, and yields each part of each reply. If one responder
   * fails, the others continue. A reply stream waits while the loop is busy.
   *
   * ```ts
   * for await (const { sender, value, error } of plexus.askAll(Count, { tank: "A" })) {
   *   console.log(sender, value ?? error);
   * }
   * ```
   * @throws {NoAnswerError} (rejects) if there is no responder. @throws {CodecError | ClosedError}
   */
  askAll<Asked, Answered, Failure>(
    question: Question<Asked, Answered, Failure>,
    value: NoInfer<Asked>,
    options: AskOptions<NoInfer<Asked>, NoInfer<Answered>> = {},
  ): AsyncGenerator<Answer<Answered, Failure>, void, undefined> {
    const replies = stoppable((stop) => this.#askAll(question, value, options as AskOptions, stop));
    // "as": see `ask`.
    return replies as AsyncGenerator<Answer<Answered, Failure>, void, undefined>;
  }

  async *#askAll(
    question: Question,
    value: unknown,
    options: AskOptions,
    stop: AbortSignal,
  ): AsyncGenerator<Answer<unknown>, void, undefined> {
    checkAsk("askAll", question, options);
    const service = this.#service ?? (await this.#load());
    options.signal?.throwIfAborted();
    this.checkOpen();
    if (!stop.aborted) yield* service.askAll(question, value, options, stop);
  }

  #load(): Promise<RequestService> {
    this.#loading ??= Promise.all([import("./questions/request-service.ts"), this.loadKept()]).then(
      ([loaded, kept]) => {
        this.checkOpen();
        // "as": it is created with the kept values.
        this.#service = new loaded.RequestService(this.#host, kept, this.callRouter as CallRouter);
        return this.#service;
      },
    );
    return this.#loading;
  }

  get #host(): RequestHost {
    const patience = { timeoutMs: this.sendTimeoutMs };
    return {
      id: this.impulseOrigin.text,
      givenName: this.givenName,
      crossingOf: (neuron) => this.obtainSynapse(neuron.name, neuron),
      addReceptor: (neuron, receptor) => this.addReceptor(neuron, receptor, undefined),
      prepare: (crossing, neuron, value, marks) => {
        const impulse = Impulse.ofValue(neuron, value);
        crossing.encode(impulse);
        this.markCall(impulse, marks);
        return impulse;
      },
      identify: (crossing, impulse) => {
        if (crossing.kept !== undefined) this.keepImpulse(crossing, impulse);
        impulse.label ??= this.impulseOrigin.label(crossing.sequence++);
      },
      transmit: (crossing, impulse) => this.conduct(crossing, impulse, patience),
      untilSubscribed: async (neuron, receivers, timeMs) => {
        const signal = AbortSignal.timeout(Math.min(timerMsMax, Math.ceil(Math.max(0, timeMs))));
        // NATS cannot count receivers. In any other case, the request ends by its timeout.
        await this.#outermost.ready(neuron, { receivers, signal }).catch(() => {});
      },
      isAlone: () =>
        this.#outermost.allJoints.some(
          ({ ganglion, talk }) => ganglion.external && talk?.peers?.size === 0,
        ),
      disconnected: () =>
        this.#outermost.allJoints.find(
          ({ talk }) => talk?.peers === undefined && talk?.calls?.reaches("") === false,
        )?.ganglion.name,
      requests: (topic) =>
        this.#outermost.allJoints.flatMap(({ ganglion, requests }) =>
          requests !== undefined && ganglion.capable(topic) ? requests : [],
        ),
    };
  }

  /** A plexus inside another one does not know whom that one reaches. */
  get #outermost(): PlexusQuestions {
    const around = this.junction;
    return around instanceof PlexusQuestions ? around.#outermost : this;
  }

  protected override jointsChanged(): void {
    super.jointsChanged();
    this.#service?.gangliaChanged();
  }

  override talkersChanged(): void {
    super.talkersChanged();
    this.#service?.peersChanged();
  }

  /** @internal Undefined until the plexus asks or answers. */
  protected override get requestStats(): Record<string, RequestStats> | undefined {
    return this.#service?.stats();
  }

  /** @internal Lets the running handlers finish, here and in the plexuses inside this one. */
  protected override drain(endsMs: number): Wait {
    this.#isDraining = true;
    const sendingMs = Math.min(sendingMsMax, (endsMs - systemClock.nowMs()) / 10);
    let wait = this.#service?.responder.drain(endsMs - sendingMs);
    for (const { ganglion } of this.allJoints) {
      if (ganglion instanceof PlexusQuestions) wait = both(wait, ganglion.drain(endsMs));
    }
    return wait;
  }

  /** Ends all requests, and notifies the requesters of the handlers that still run. */
  protected closeQuestions(): void {
    for (const { ganglion } of this.allJoints) {
      if (ganglion instanceof PlexusQuestions) ganglion.#service?.responder.close();
    }
    this.#service?.close(this.closedError());
    for (const { registration } of [...this.#answered.values()]) registration.unsubscribe();
  }
}

function checkAsk(call: string, question: Question, options: AskOptions<never, never>): void {
  checkQuestion(question, call);
  checkOptions(call, options, askOptionTable);
  if (options.timeoutMs !== undefined) checkMilliseconds("timeoutMs", options.timeoutMs);
  if (options.subject !== undefined) checkSubject(options.subject);
  options.signal?.throwIfAborted();
}
