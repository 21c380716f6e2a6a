/** The errors with which a request ends at its requester. */

import type { Question } from "../../core/question.ts";
import { NoAnswerError, type NoAnswerReason, UsageError } from "../../util/errors.ts";
import type { Loss } from "./directory.ts";

/** Why one responder gives no reply. */
export type NoReply =
  | "busy"
  | "handed-back"
  | "aborted"
  | "gone"
  | "lost"
  | "unheard"
  | "timed-out";

const causes: Readonly<Record<NoReply, readonly [NoAnswerReason, string]>> = {
  busy: ["busy", "is busy: too many requests wait there"],
  "handed-back": ["gone", "no longer answers; it has not started the request"],
  aborted: ["gone", "closed before it had finished; it may have acted on the request"],
  gone: ["gone", "has gone; it may have acted on the request"],
  lost: [
    "gone",
    "is reachable, but the request or its reply was lost with a connection; it may have acted on the request",
  ],
  unheard: [
    "unheard",
    "is known, but the request did not reach it; check the filters and permissions on the way, also those for replies, and that bridges adapt the type",
  ],
  "timed-out": ["timed-out", "has not answered in time; it may have acted on the request"],
};

export function noReplyError(topic: string, cause: NoReply, sender?: string): NoAnswerError {
  const [reason, text] = causes[cause];
  const who = sender === undefined ? "a program that may answer it" : `the plexus ${sender}`;
  return new NoAnswerError(reason, `no answer to ${topic}: ${who} ${text}`, {
    details: { topic, sender },
  });
}

/** Why no responder is known. */
export interface Absence {
  readonly key: string | undefined;
  /** The name of a transport that has lost its server. */
  readonly disconnected: string | undefined;
  readonly loss: Loss | undefined;
  readonly isInboxDenied: boolean;
  /** Why a transport stays on this machine. */
  readonly confinement: string | undefined;
  /** False if a command or a server asks for its caller, who has no option `match`. */
  readonly canMatch: boolean;
  readonly nowMs: number;
}

export function noResponderError(topic: string, absence: Absence): NoAnswerError {
  const [cause, text] = explain(absence);
  const { key, confinement } = absence;
  const reach = cause === "never-seen" && confinement !== undefined ? `; ${confinement}` : "";
  const what = key === undefined ? topic : `${topic} for the key ${JSON.stringify(key)}`;
  return new NoAnswerError("nobody", `nobody answers ${what}${text}${reach}`, {
    details: key === undefined ? { topic, cause } : { topic, cause, key },
  });
}

function explain(absence: Absence): readonly [cause: string, text: string] {
  const { disconnected, loss, isInboxDenied, nowMs } = absence;
  if (disconnected !== undefined) return ["disconnected", `: ${disconnected} is not connected`];
  if (loss !== undefined) {
    const [cause, what] = loss.isSilent
      ? ["responder-silent", "fell silent (it has crashed, is paused, or its connection is lost)"]
      : ["responder-closed", "closed or stopped answering"];
    const seconds = Math.round((nowMs - loss.atMs) / 1_000);
    return [cause, ` now: the plexus ${loss.id} ${what} ${seconds} s ago`];
  }
  if (absence.key !== undefined) return ["never-seen", "; call answer() with this key"];
  const match = ", or give ask the option match if that program only reacts and transmits";
  const advice = `; call answer() with this question in another program${absence.canMatch ? match : ""}`;
  const denied = ". NATS services cannot be asked: this user may not subscribe to its inbox";
  return ["never-seen", isInboxDenied ? advice + denied : advice];
}

export function otherReplyTypeError({ asked, answered }: Question, other: string): UsageError {
  return new UsageError(
    `${asked.name} is answered with ${other}, and not with ${answered.name}; give both programs the same Question`,
    { details: { topic: asked.name, answer: other } },
  );
}
