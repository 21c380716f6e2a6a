/** Builds the error for a failed NATS connection. It names a remedy and contains no credentials. */

import { explainSystemError } from "../../io/system-error.ts";
import { PlexoError, TransportError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { NatsLibrary } from "./load-library.ts";
import { isAuthRejection } from "./server-errors.ts";

/** The error for a connection that could not be made. */
export function connectError(
  servers: readonly string[],
  cause: unknown,
  library: NatsLibrary,
): PlexoError {
  // Errors about credential files are already explicit. The library wraps some of them.
  const { cause: inner, code } = (cause ?? {}) as Readonly<Record<"cause" | "code", unknown>>;
  for (const each of [cause, inner]) if (each instanceof PlexoError) return each;
  const isRefused = isAuthRejection(cause, library);
  const [before, after] = isRefused ? wrongUser : code === wrongHostCode ? wrongServer : noServer;
  const reason = reasonIn(cause) ?? reasonIn(inner) ?? reasonOf(cause);
  const message = `${before(servers.join(", "))}: ${reason}; ${after}`;
  return new TransportError(message, { cause, details: { servers, isRefused } });
}

/** A clearer reason than the library's message; undefined if the library's message is better. */
function reasonIn(cause: unknown): string | undefined {
  const { code, message } = (cause ?? {}) as Readonly<Record<"code" | "message", unknown>>;
  if (typeof code === "string" && /^E[A-Z]+$/.test(code))
    return explainSystemError("connect", cause).text;
  // The socket closed without an error, for example because it connected to itself.
  const isSilentClose = typeof message === "string" && message.includes("undefined error");
  return isSilentClose ? "nobody listens there, or connections are closed at once" : undefined;
}

/** True if no server has responded. */
export function isAbsence(cause: unknown): boolean {
  const { cause: inner, name } = (cause ?? {}) as Readonly<Record<"cause" | "name", unknown>>;
  if ((reasonIn(cause) ?? reasonIn(inner)) !== undefined) return true;
  return (
    name === "TimeoutError" || /connection (?:refused|closed)|^disconnected/i.test(reasonOf(cause))
  );
}

/** Node's code for a certificate that does not name the server. */
const wrongHostCode = "ERR_TLS_CERT_ALTNAME_INVALID";

/** The text before the reason, and the remedy after it. */
type Explanation = readonly [before: (where: string) => string, after: string];
const wrongUser: Explanation = [
  (where) => `the NATS server at ${where} rejected the credentials`,
  "give a user, token, nkey or credentials that the server knows",
];
const wrongServer: Explanation = [
  (where) => `the NATS server at ${where} has a certificate for another host`,
  // Without `tls`, some versions of the client library check the certificate against "localhost".
  "connect to a name in its certificate, or set the option tls to connect to an address in it",
];
const noServer: Explanation = [
  (where) => `no NATS server can be reached at ${where}`,
  "is one running there, and is TLS the same at both ends?",
];
