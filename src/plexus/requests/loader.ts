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
  checkQuestion,
  checkSubject,
  type Question,
  timeoutMsDefault,
} from "../../core/question.ts";
import type { Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import { checkOptions, type OptionTable, withUnlisted } from "../../util/checks/options.ts";
import { checkMilliseconds } from "../../util/checks/ranges.ts";
import { NoAnswerError } from "../../util/errors.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlServices } from "../control-services.ts";
import type { PlexusHost } from "../host.ts";
import { importRequests, prefetch } from "../on-demand/node.ts";
import { HandlerTable } from "./handler-table.ts";
import type { RequestService } from "./request-service.ts";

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

/** A request's timeout does not count this much time for loading the code. */
const loadMsMax = 1_000;

export class RequestLoader {
  /** Undefined until the code is loaded. */
  service: RequestService | undefined;
  readonly #host: PlexusHost;
  readonly #loadControl: () => Promise<ControlServices>;
  #loading: Promise<RequestService> | undefined;
  readonly #handlers: HandlerTable;
  /** When a peer last connected or left before the code was loaded. */
  #peersChangedMs = Number.NEGATIVE_INFINITY;

  constructor(host: PlexusHost, loadControl: () => Promise<ControlServices>) {
    this.#host = host;
    this.#loadControl = loadControl;
    this.#handlers = new HandlerTable(host, (use) =>
      this.service
        ? use(this.service.responder)
        : this.load().then(({ responder }) => use(responder)),
    );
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
