/** Question: a request/reply type, made of one neuron for requests and one for replies. */

import type { Codec } from "../codec/codec.ts";
import { checkNotFromOtherCopy, wrongArgument } from "../util/checks/arguments.ts";
import type { OptionTable } from "../util/checks/options.ts";
import { AnswerError, type AnswerErrorOptions, type NoAnswerError } from "../util/errors.ts";
import { shareClass } from "../util/package-copies.ts";
import { checkNeuron, type KeyField, keyInField, type Neuron } from "./neuron.ts";
import type { TraceContext } from "./trace-context.ts";

/** Options of a question. */
export interface QuestionOptions<Failure, Asked = never> {
  /**
   * The field of a request that holds its key, such as the id of a device. A request goes only to
   * responders that handle its key; see `AnswerOptions.keys`.
   */
  readonly key?: KeyField<Asked> | undefined;
  /**
   * The codec for the data that a handler attaches to its errors (`AnswerError.data`). Default:
   * JSON, without validation.
   */
  readonly failure?: Codec<Failure> | undefined;
}

/**
 * A request/reply type, like an RPC method: one neuron for the request and one for the reply. Other
 * programs can subscribe to both neurons as usual.
 *
 * ```ts
 * const Count = new Question(Stock, Level);
 * office.answer(Count, async ({ tank }) => ({ tank, bottles: await count(tank) }));
 * const { bottles } = await cellar.ask(Count, { tank: "A" });
 * ```
 */
export class Question<Asked = unknown, Answered = unknown, Failure = unknown> {
  static {
    shareClass(this, "Question");
  }

  readonly asked: Neuron<Asked>;
  readonly answered: Neuron<Answered>;
  readonly failure: Codec<Failure> | undefined;
  /** @internal The option `key`. */
  readonly keyField: string | undefined;

  /** @throws {UsageError} if the arguments are not neurons, or the same one twice. */
  constructor(
    asked: Neuron<Asked>,
    answered: Neuron<Answered>,
    { failure, key }: QuestionOptions<Failure, Asked> = {},
  ) {
    checkNeuron(asked, "Question");
    checkNeuron(answered, "Question");
    if (asked.name === answered.name) {
      const expected =
        "a different type than the request, so that requests and replies can be told apart";
      throw wrongArgument("the answer given to Question", answered.name, expected);
    }
    if (key !== undefined && (typeof key !== "string" || key === ""))
      throw wrongArgument("the option key", key, "the name of a field");
    this.asked = asked;
    this.answered = answered;
    this.failure = failure;
    this.keyField = key;
  }

  /** @internal The key of a request; undefined without `key`. @throws {UsageError} if it lacks one. */
  keyOf(request: Asked): string | undefined {
    return this.keyField && keyInField(request, this.keyField, this.asked.name);
  }

  /**
   * Creates an error for a handler to throw. The compiler checks `data` against the `failure`
   * codec.
   *
   * ```ts
   * throw Pour.error("no such tank", { data: { tank }, status: 404 });
   * ```
   */
  error(message: string, options: AnswerErrorOptions<Failure> = {}): AnswerError<Failure> {
    return new AnswerError(message, options);
  }

  /**
   * True if a handler of this question threw `error`; its `data` is then typed. If the question has
   * a `failure` codec, the error must also have data.
   */
  failedWith(error: unknown): error is AnswerError<Failure> {
    if (!(error instanceof AnswerError) || error.details["topic"] !== this.asked.name) return false;
    return this.failure === undefined || error.data !== undefined;
  }

  toString(): string {
    return this.asked.name;
  }
}

/** @throws {UsageError} if the argument of `call` is not a question. */
export function checkQuestion(question: Question, call: string): void {
  if (question instanceof Question) return;
  const what = `the question given to ${call}`;
  checkNotFromOtherCopy(what, question, ["asked", "answered", "failedWith"]);
  throw wrongArgument(what, question, "a Question, as new Question(Stock, Level)");
}

/** The context of a request, passed to the handler as its second argument. */
export interface QuestionCall {
  /**
   * Aborts when the requester stops waiting for the reply, or `close` stops waiting for the
   * handler.
   */
  readonly signal: AbortSignal;
  /**
   * The requester's id (`impulse.id.origin` in hexadecimal). Undefined if the requester does not
   * use `ask`.
   */
  readonly sender: string | undefined;
  /** The trace of the request, if the requester provides one; see `PlexusOptions.traceContext`. */
  readonly trace?: TraceContext | undefined;
  /** When `ask` was called, by the requester's clock; see `PlexusOptions.timestamps`. */
  readonly sentAt?: Date | undefined;
  /** @internal That of the request. */
  readonly schemaId?: string | undefined;
  /** @internal The handler must not start after this time, by the monotonic clock. */
  readonly startByMs?: number;
  /** @internal See `AskOptions.caller`. */
  readonly caller?: object | undefined;
}

/**
 * A request handler. It returns the reply, a promise of the reply, or an async iterable for a
 * streamed reply. An `AnswerError` that it throws reaches the requester. Any other error becomes an
 * incident, and the requester learns only that the handler failed.
 */
export type Answerer<Asked, Answered> = (
  question: Asked,
  call: QuestionCall,
) => Answered | Promise<Answered> | AsyncIterable<Answered>;

/** Options of `answer`. */
export interface AnswerOptions {
  /**
   * Handles only the requests with these keys. The question needs the option `key`. A plexus can have
   * several handlers of one question for different keys, which share their limits. Default: all keys.
   */
  readonly keys?: readonly string[] | undefined;
  /** Ends the subscription. */
  readonly signal?: AbortSignal | undefined;
  /** How many handlers may run at once. Default: 100. */
  readonly concurrency?: number | undefined;
  /** How many more requests may be queued. Further requests fail with `busy`. Default: 1000. */
  readonly waitingMax?: number | undefined;
  /**
   * How long this responder may be unresponsive before requests to it fail with `gone`. Raise it
   * for long synchronous computations or for debugging. Default: about 3,500 ms.
   */
  readonly silenceMsMax?: number | undefined;
}

export const answerOptionTable: OptionTable<AnswerOptions> = {
  keys: "an array",
  signal: "an AbortSignal",
  concurrency: "a number",
  waitingMax: "a number",
  silenceMsMax: "a number",
};

/** Options of `ask` and `askAll`. */
export interface AskOptions<Asked = unknown, Answered = unknown> {
  /** How long to wait for the whole reply, with all its parts. Default: 10,000 ms. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the request, and aborts the `signal` of its handler. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Identifies the reply among all values of the reply type. Use it for responders that only
   * subscribe and publish, such as libzmq or pyplexo programs. One value may match several
   * requests. Responders that use `answer` reply as usual.
   */
  readonly match?: ((answer: Answered, question: Asked) => boolean) | undefined;
  /**
   * Sends the request to this NATS subject, such as `orders.get`, instead of to the responders of
   * its type. The ganglion's `prefix` is not added.
   */
  readonly subject?: string | undefined;
  /** @internal The key of a request whose question cannot read it. */
  readonly key?: string | undefined;
  /**
   * @internal The client on whose behalf a server asks. Handlers in this process get it as
   * `QuestionCall.caller`, and are preferred to other replicas.
   */
  readonly caller?: object | undefined;
  /** @internal Gets the schema id and the responder of each reply, before the caller gets its value. */
  readonly onSchemaId?:
    | ((answer: unknown, schemaId?: string, responder?: string) => void)
    | undefined;
}

/** @throws {UsageError} unless a NATS client can publish to the subject. */
export function checkSubject(subject: string): void {
  const isValid = (part: string): boolean => /^[^\s\p{Cc}]+$/u.test(part) && !/^[*>]$/.test(part);
  // A NATS server closes the connection if a protocol line exceeds 4 KiB.
  if (subject.length <= 1_000 && subject.split(".").every(isValid)) return;
  const expected = "a NATS subject without spaces or wildcards, such as orders.get";
  throw wrongArgument("the option subject", subject, expected);
}

/** One reply, or one part of a reply, that `askAll` yields. */
export type Answer<Answered, Failure = unknown> =
  | { readonly sender: string | undefined; readonly value: Answered; readonly error?: undefined }
  | {
      readonly sender: string | undefined;
      readonly value?: undefined;
      /** Why this responder sent no reply, or no further part. */
      readonly error: AnswerError<Failure> | NoAnswerError;
    };

/** @internal The timeout of a request. */
export const timeoutMsDefault = 10_000;
