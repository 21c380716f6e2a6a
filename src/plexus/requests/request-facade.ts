/** Checks the arguments of `ask` and `askAll`, and starts the `RequestService` at its first use. */

import { handlersEndMs } from "../../core/linger.ts";
import {
  type Answer,
  type Answerer,
  type AnswerOptions,
  type AskOptions,
  checkQuestion,
  checkSubject,
  type Question,
} from "../../core/question.ts";
import type { Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import { checkOptions, type OptionTable, withUnlisted } from "../../util/checks/options.ts";
import { checkMilliseconds } from "../../util/checks/ranges.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlFacade } from "../control-facade.ts";
import type { PlexusHost } from "../host.ts";
import { HandlerTable } from "./handler-table.ts";
import { RequestService } from "./request-service.ts";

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

export class RequestFacade {
  /** Undefined until its first use. */
  service: RequestService | undefined;
  readonly #host: PlexusHost;
  readonly #control: ControlFacade;
  readonly #handlers: HandlerTable;
  /** When a peer last connected or left before the service was started. */
  #peersChangedMs = Number.NEGATIVE_INFINITY;

  constructor(host: PlexusHost, control: ControlFacade) {
    this.#host = host;
    this.#control = control;
    this.#handlers = new HandlerTable(host, () => this.obtain().responder);
  }

  /** Returns the service, which the first call starts. @throws {ClosedError} */
  obtain(): RequestService {
    this.#host.checkOpen();
    this.service ??= new RequestService(this.#host, this.#control.obtain(), this.#peersChangedMs);
    return this.service;
  }

  answer(
    question: Question,
    handler: Answerer<unknown, unknown>,
    options: AnswerOptions,
  ): Subscription {
    return this.#handlers.add(question, handler, options);
  }

  questionOf(topic: string): Question | undefined {
    return this.#handlers.questionOf(topic);
  }

  ask(question: Question, value: unknown, options: AskOptions): Promise<unknown> {
    // Not an async function: its frame would be the largest part of an open request.
    try {
      checkAsk("ask", question, options);
      return this.obtain().ask(question, value, options);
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
    const service = this.obtain();
    if (!stop.aborted) yield* service.askAll(question, value, options, stop);
  }

  peersChanged(): void {
    if (this.service === undefined) this.#peersChangedMs = systemClock.nowMs();
    else this.service.peersChanged();
  }

  /** Accepts no new handlers, and lets the running ones finish. */
  drain(endsMs: number): Wait {
    this.#handlers.drain();
    return this.service?.responder.drain(handlersEndMs(endsMs));
  }

  close(): void {
    this.service?.close(this.#host.closedError());
    this.#handlers.clear();
  }
}

function checkAsk(call: string, question: Question, options: AskOptions<never, never>): void {
  checkQuestion(question, call);
  checkOptions(call, options, askOptionTable);
  if (options.timeoutMs !== undefined) checkMilliseconds("timeoutMs", options.timeoutMs);
  if (options.subject !== undefined) checkSubject(options.subject);
  options.signal?.throwIfAborted();
}
