/** How a handler's failure reaches its requester, with a plexus or a client on either side. */

import type { Failure } from "../protocol/requests/call-frame.ts";
import { parseBoundedJson } from "../util/bounded-json.ts";
import { encoding } from "../util/encoding-context.ts";
import { AnswerError, CodecError } from "../util/errors.ts";
import { because, reasonOf } from "../util/text/failure-reason.ts";
import type { Reporter } from "./class-values.ts";
import { reportOmitted } from "./omitted-members.ts";
import type { Question } from "./question.ts";

const unreadableStatus = 400;
const noData = new Uint8Array(0);

/**
 * Returns what the requester learns. Only an `AnswerError` is meant for it. Any other error may
 * quote a query or a secret, so it is reported here instead.
 */
export function failureOf(
  question: Question,
  cause: unknown,
  report: (cause: unknown) => void,
  reporter: Reporter,
): Failure {
  if (!(cause instanceof AnswerError)) {
    report(cause);
    const message = `the handler of ${question.asked.name} failed; the responder's log has the reason`;
    return { name: "Error", message, data: noData };
  }
  const isSecret =
    question.asked.codec.isSecret === true || question.answered.codec.isSecret === true;
  // Unlike the two types, errors are not encrypted.
  const exposed = isSecret
    ? new AnswerError("the handler failed; the reason is withheld because its type is encrypted")
    : cause;
  const message = reasonOf(exposed);
  const name = typeof exposed.name === "string" ? exposed.name : "Error";
  // A subclass may have a `status` of its own kind.
  const status =
    Number.isSafeInteger(cause.status) && Number(cause.status) > 0 ? cause.status : undefined;
  const failure = { name, message, status, data: noData };
  if (cause.data === undefined || (isSecret && question.failure?.isSecret !== true)) return failure;
  try {
    encoding.undeclared = undefined;
    const data = encodeData(question, cause.data);
    reportOmitted(question, question.asked.name, reporter);
    return { ...failure, data };
  } catch (error) {
    const what = `the data of the AnswerError "${cause.message}" does not fit the failure codec, and was not sent`;
    const reported = new CodecError(because(what, error), { cause: error });
    // Point the stack at the handler's `throw`, which is the line to fix.
    reported.stack = `${String(reported)}\n${/^\s+at [^]*/m.exec(cause.stack ?? "")?.[0] ?? ""}`;
    report(reported);
    return failure;
  }
}

/** @throws {CodecError} if the data does not fit. */
function encodeData({ failure }: Question, data: unknown): Uint8Array {
  if (failure !== undefined) return failure.encode(data);
  const text = JSON.stringify(data) as string | undefined;
  if (text !== undefined) return new TextEncoder().encode(text);
  throw new CodecError("it cannot be written as JSON");
}

/** The error that a handler has thrown, as the requester gets it. */
export function handlerError(
  { asked: { name: topic }, failure: codec }: Question,
  { name: thrownName, message, status, data: bytes }: Failure,
  sender: string | undefined,
): AnswerError {
  const options = { thrownName, status, details: { topic, sender } };
  if (bytes.length === 0) return new AnswerError(message, options);
  try {
    const data: unknown = codec
      ? codec.decode(bytes)
      : parseBoundedJson(new TextDecoder().decode(bytes));
    return new AnswerError(message, { ...options, data });
  } catch (cause) {
    return new AnswerError(`${message} (its data cannot be read)`, { ...options, cause });
  }
}

export function unreadableReplyError(topic: string, cause: unknown, sender?: string): AnswerError {
  return new AnswerError(because(`a reply to ${topic} has arrived, and cannot be read`, cause), {
    cause,
    thrownName: "CodecError",
    details: { topic, sender },
  });
}

export function unreadableRequestError(cause: unknown): AnswerError {
  return new AnswerError(because("the request cannot be read here", cause), {
    status: unreadableStatus,
  });
}
