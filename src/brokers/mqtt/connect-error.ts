/** Builds the error for a failed MQTT connection. It names a remedy and contains no credentials. */

import { explainSystemError } from "../../io/system-error.ts";
import { PlexoError, TransportError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";

/** The CONNACK codes of 3.1.1 and 5.0 for a wrong login, a missing permission and a ban. */
const loginCodes: readonly unknown[] = [4, 5, 0x86, 0x87, 0x8a, 0x8c];
/** The same for an unsupported version. 0x81 is how MQTT.js reports a CONNACK that it cannot parse. */
const versionCodes: readonly unknown[] = [1, 0x84, 0x81];

function codeOf(cause: unknown): unknown {
  // "as": reading a member of any value is safe here.
  return (cause as { readonly code?: unknown } | undefined)?.code;
}

export function isVersionRefusal(cause: unknown): boolean {
  return versionCodes.includes(codeOf(cause));
}

/** True if the broker has sent a CONNACK with an error other than an unsupported version. */
export function isConnectRefusal(cause: unknown): boolean {
  return typeof codeOf(cause) === "number" && !isVersionRefusal(cause);
}

/** True if the broker does not support the QoS of the will. */
export function isQosRefusal(cause: unknown): boolean {
  return codeOf(cause) === 0x9b;
}

/** The error for a server whose first bytes are no CONNACK, DISCONNECT or AUTH. */
export function protocolErrorOf(reply: Uint8Array): Error | undefined {
  if ([0x20, 0xe0, 0xf0].includes(reply[0] ?? 0)) return undefined;
  const isHttp = String.fromCharCode(...reply.subarray(0, 5)) === "HTTP/";
  const error = new Error(`the server replies with ${isHttp ? "HTTP" : "another protocol"}`);
  return Object.assign(error, { code: isHttp ? "http" : "other" });
}

/** `details.isRefused` is true if another attempt would fail too. */
export function connectError(address: string, cause: unknown): PlexoError {
  if (cause instanceof PlexoError) return cause;
  const code = codeOf(cause);
  const broker = `the MQTT broker at ${address}`;
  const error = (message: string, isRefused: boolean): TransportError =>
    new TransportError(message, { cause, details: { address, isRefused } });
  if (loginCodes.includes(code)) {
    const remedy = "give a user and a password that the broker knows";
    return error(`${broker} rejected the credentials: ${reasonOf(cause)}; ${remedy}`, true);
  }
  if (code === "http") {
    const remedy = "plexo does not support MQTT over WebSocket, so use the broker's MQTT port";
    return error(`the server at ${address} replies with HTTP; ${remedy}`, false);
  }
  if (typeof code === "number") return error(`${broker} refused: ${reasonOf(cause)}`, false);
  if (typeof code === "string" && /CERT|SIGNATURE/.test(code) && !code.includes("ALERT")) {
    const remedy = "name its authority with ?ca=FILE, and connect to a host in the certificate";
    return error(
      `the certificate of ${broker} is not trusted: ${reasonOf(cause)}; ${remedy}`,
      false,
    );
  }
  const isSystemError = typeof code === "string" && /^E[A-Z]+$/.test(code);
  const reason = isSystemError ? explainSystemError("connect", cause).text : reasonOf(cause);
  const isRefused = (cause as { readonly code?: unknown } | undefined)?.code === "ECONNREFUSED";
  const remedy = `is one running there${isRefused ? "" : ", and is TLS the same at both ends"}?`;
  return error(`no MQTT broker can be reached at ${address}: ${reason}; ${remedy}`, false);
}

export function versionError(address: string): TransportError {
  return new TransportError(
    `the MQTT broker at ${address} supports only MQTT 3.1.1, which has no room for message ids; ` +
      "plexo topics need MQTT 5 (mosquitto 1.6 or later), and only routes and discovery work without it",
    { details: { address, isRefused: true } },
  );
}
