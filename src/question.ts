/** Question (plain term: request and reply): two neurons, bound into one. */

import { checkCopy, wrongArgument } from "./checks/given.ts";
import type { OptionTable } from "./checks/options.ts";
import type { Codec } from "./codec/codec.ts";
import { AnswerError, type AnswerErrorOptions, type NoAnswerError } from "./errors.ts";
import { checkNeuron, type Neuron } from "./neuron.ts";
import type { TraceContext } from "./trace-context.ts";

/** Options of a question. */
export interface QuestionOptions<Failure> {
  /**
   * Codec of the data that a handler adds to its errors, in `AnswerError.data`. Default: JSON,
   * which is not validated.
   */
  readonly failure?: Codec<Failure> | undefined;
}

/**
 * The types of a request and its reply. Others can subscribe to both, as to any type.
 *
 * ```ts
 * const Count = new Question(Stock, Level);
 * office.answer(Count, async ({ tank }) => ({ tank, bottles: await count(tank) }));
 * const { bottles } = await cellar.ask(Count, { tank: "A" });
 * ```
 */
export class Question<Asked = unknown, Answered = unknown, Failure = unknown> {
  readonly asked: Neuron<Asked>;
  readonly answered: Neuron<Answered>;
  readonly failure: Codec<Failure> | undefined;

  /** @throws {UsageError} if the arguments are not neurons, or the same one twice. */
  constructor(
    asked: Neuron<Asked>,
    answered: Neuron<Answered>,
    { failure }: QuestionOptions<Failure> = {},
  ) {
    checkNeuron(asked, "Question");
    checkNeuron(answered, "Question");
    if (asked.name === answered.name) {
      const expected = "another type than the question, so that nobody takes one for the other";
      throw wrongArgument("the answer given to Question", answered.name, expected);
    }
    this.asked = asked;
    this.answered = answered;
    this.failure = failure;
  }

  /**
   * Creates an error for a handler to throw. The compiler checks `data` against the codec `failure`.
   *
   * ```ts
   * throw Pour.error("no such tank", { data: { tank }, status: 404 });
   * ```
   */
  error(message: string, options: AnswerErrorOptions<Failure> = {}): AnswerError<Failure> {
    return new AnswerError(message, options);
  }

  /**
   * True if `error` comes from a handler of this question; its `data` is then typed. With the
   * option `failure`, true only if there is data.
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
  checkCopy(what, question, ["asked", "answered", "failedWith"]);
  throw wrongArgument(what, question, "a Question, as new Question(Stock, Level)");
}

/** The second argument of a handler. */
export interface QuestionCall {
  /** Aborts when the requester no longer waits for the reply, or `close` stops waiting for it. */
  readonly signal: AbortSignal;
  /**
   * The id of the requester, as in `impulse.id.origin`, in hexadecimal; undefined if it does not
   * use `ask`.
   */
  readonly sender: string | undefined;
  /** The trace of the request, if the requester provides one; see `PlexusOptions.traceContext`. */
  readonly trace?: TraceContext | undefined;
  /** When `ask` was called, by the requester's clock; see `PlexusOptions.timestamps`. */
  readonly sentAt?: Date | undefined;
}

/**
 * The handler of a request. It returns the reply, a promise of it, or a stream of parts. What it
 * throws reaches the requester as an `AnswerError`.
 */
export type Answerer<Asked, Answered> = (
  question: Asked,
  call: QuestionCall,
) => Answered | Promise<Answered> | AsyncIterable<Answered>;

/** Options of `answer`. */
export interface AnswerOptions {
  /** Ends the subscription. */
  readonly signal?: AbortSignal | undefined;
  /** How many handlers may run at once. Default: 100. */
  readonly concurrency?: number | undefined;
  /** How many further requests may wait. Beyond that, they fail with `busy`. Default: 1000. */
  readonly waitingMax?: number | undefined;
  /**
   * How long this program may be silent before its requests fail with `gone`. Raise it for a long
   * computation or a breakpoint. Default: about 3,500 ms.
   */
  readonly silenceMsMax?: number | undefined;
}

export const answerOptionTable: OptionTable<AnswerOptions> = {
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
   * For responders that only react and transmit, such as programs with libzmq or pyplexo:
   * recognises the reply among all values of its type. One value may be the reply to several
   * requests. Programs that use `answer` reply as usual.
   */
  readonly match?: ((answer: Answered, question: Asked) => boolean) | undefined;
  /**
   * Sends the request to this NATS subject, such as `orders.get`, and not to the responders of its
   * type. The ganglion's `prefix` is not added.
   */
  readonly subject?: string | undefined;
}

export const askOptionTable: OptionTable<AskOptions> = {
  timeoutMs: "a number",
  signal: "an AbortSignal",
  match: "a function",
  subject: "a string",
};

/** @throws {UsageError} unless a NATS client can publish to the subject. */
export function checkSubject(subject: string): void {
  const isValid = (part: string): boolean => /^[^\s\p{Cc}]+$/u.test(part) && !/^[*>]$/.test(part);
  // A server closes the connection after a longer line than 4 KiB.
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
      /** Why there is no reply, or no further one, from this sender. */
      readonly error: AnswerError<Failure> | NoAnswerError;
    };
