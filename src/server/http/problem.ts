/** The errors of the gateway, as problem documents (RFC 9457). */
import { STATUS_CODES } from "node:http";
import {
  ClosedError,
  NoAnswerError,
  PlexoError,
  StoreError,
  TransportError,
} from "../../util/errors.ts";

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
  if (error instanceof NoAnswerError) {
    const { reason, message } = error;
    const status = reason === "timed-out" ? 504 : reason === "gone" ? 502 : 503;
    return new Problem(status, reason, message);
  }
  if (error instanceof StoreError) return new Problem(502, "unstored", error.message);
  if (error instanceof ClosedError) return new Problem(502, "gone", "the gateway has closed");
  if (error instanceof TransportError) return new Problem(502, "gone", error.message);
  return error instanceof PlexoError ? new Problem(400, "refused", error.message) : undefined;
}
