/** The errors of the gateway, as problem documents (RFC 9457). */

import { STATUS_CODES } from "node:http";
import {
  AnswerError,
  ClosedError,
  NoAnswerError,
  PlexoError,
  StoreError,
  TransportError,
} from "../../util/errors.ts";
import { Rejection, type RejectionCode } from "../catalog/rejection.ts";

const statuses: Record<RejectionCode, number> = {
  malformed: 400,
  conflict: 409,
  unsupported: 415,
  invalid: 422,
  busy: 503,
};

export class Problem extends Error {
  readonly status: number;
  /** A code for programs. It tells whether a retry is safe. */
  readonly reason: string;
  readonly #members: object;

  constructor(status: number, reason: string, detail: string, members: object = {}) {
    super(detail);
    this.status = status;
    this.reason = reason;
    this.#members = members;
  }

  get json(): string {
    const { status, reason, message: detail } = this;
    const title = STATUS_CODES[status] ?? "Error";
    return JSON.stringify({ type: "about:blank", title, status, detail, reason, ...this.#members });
  }
}

/** Returns undefined for an error that is a bug, whose text a client must not see. */
export function problemOf(error: unknown): Problem | undefined {
  if (error instanceof Problem) return error;
  if (error instanceof Rejection)
    return new Problem(statuses[error.code], error.code, error.message, { errors: error.errors });
  if (error instanceof AnswerError) {
    const { status = 500, message } = error;
    const data: unknown = error.data;
    return new Problem(status >= 400 && status < 600 ? status : 500, "error", message, { data });
  }
  if (error instanceof NoAnswerError) {
    const { reason, message } = error;
    const status = reason === "timed-out" ? 504 : reason === "gone" ? 502 : 503;
    return new Problem(status, reason, message);
  }
  if (error instanceof StoreError) return new Problem(502, "unstored", error.message);
  if (error instanceof ClosedError)
    return new Problem(502, "gone", "the gateway has closed; the request may still take effect");
  if (error instanceof TransportError) return new Problem(502, "gone", error.message);
  return error instanceof PlexoError ? new Problem(400, "refused", error.message) : undefined;
}
