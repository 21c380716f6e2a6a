/**
 * The wire formats of a NATS service: its discovery responses and error headers. Source: NATS
 * ADR-32, "Service API". Every service replies to `$SRV.PING`, `$SRV.INFO` and `$SRV.STATS` with
 * JSON. A name and an id appended to the subject address a subset of the services. An error is a
 * reply with two headers.
 */

import { parseBoundedJson } from "../util/bounded-json.ts";
import { decodeUtf8 } from "./utf8.ts";

export const serviceVerbs = ["PING", "INFO", "STATS"] as const;
export type ServiceVerb = (typeof serviceVerbs)[number];

/** One instance of a service. */
export interface Service {
  readonly name: string;
  readonly id: string;
  readonly version: string;
  /** The name of the plexus, if it has one. */
  readonly plexusName: string | undefined;
  /** The time of its start, in ISO 8601. */
  readonly started: string;
  readonly endpoints: Iterable<Endpoint>;
}

/** One subject on which a service handles requests. */
export interface Endpoint {
  readonly name: string;
  readonly subject: string;
  readonly requestCount: number;
  readonly errorCount: number;
  readonly lastError: string;
  readonly processingMs: number;
}

/** With this queue group, each request goes to one instance of a service. */
export const serviceQueueGroup = "q";
/** Marks plexo's own services in their metadata. */
const plexoMark = "plexo";

export function describeService(verb: ServiceVerb, service: Service): string {
  const { name, id, version, plexusName, started } = service;
  const type = `io.nats.micro.v1.${verb.toLowerCase()}_response`;
  const metadata = { [plexoMark]: version, name: plexusName };
  const head = { type, name, id, version, metadata };
  if (verb === "PING") return JSON.stringify(head);
  const endpoints = [...service.endpoints].map((endpoint) => ({
    name: endpoint.name,
    subject: endpoint.subject,
    queue_group: serviceQueueGroup,
    ...(verb === "STATS" ? statsOf(endpoint) : {}),
  }));
  const rest = verb === "INFO" ? { description: "answers questions of plexo" } : { started };
  return JSON.stringify({ ...head, ...rest, endpoints });
}

function statsOf({ requestCount, errorCount, lastError, processingMs }: Endpoint): object {
  const nanoseconds = Math.round(processingMs * 1e6);
  return {
    num_requests: requestCount,
    num_errors: errorCount,
    last_error: lastError,
    processing_time: nanoseconds,
    average_processing_time: requestCount === 0 ? 0 : Math.round(nanoseconds / requestCount),
  };
}

/** The members of a stream's acknowledgement. Source: NATS JetStream API, "PubAck". */
const pubAckMembers = new Set(["stream", "seq", "duplicate", "domain", "val", "batch", "count"]);

/** The name of the stream, if the bytes are its ack of a stored message, and thus not a reply. */
export function streamOfPubAck(reply: Uint8Array): string | undefined {
  if (reply.length > pubAckBytesMax) return undefined;
  const members = objectIn(reply);
  const { stream, seq } = members;
  if (typeof stream !== "string" || typeof seq !== "number") return undefined;
  return Object.keys(members).every((name) => pubAckMembers.has(name)) ? stream : undefined;
}

const pubAckBytesMax = 1_024;

function objectIn(json: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = parseBoundedJson(decodeUtf8(json));
    return typeof value === "object" && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}

export const errorHeaderName = "Nats-Service-Error";
export const errorCodeHeaderName = "Nats-Service-Error-Code";
/** A plexus adds this header when it refuses a request without starting the handler. */
export const refusalHeaderName = "Plexo-Refusal";

/** Returns the headers of an error reply. The message is flattened to one line. */
export function errorHeaders(code: number, message: string, refusal?: string): string {
  const line = message.replaceAll(/\p{Cc}+/gu, " ");
  const lines = ["NATS/1.0", `${errorHeaderName}: ${line}`, `${errorCodeHeaderName}: ${code}`];
  if (refusal !== undefined) lines.push(`${refusalHeaderName}: ${refusal}`);
  return `${lines.join("\r\n")}\r\n\r\n`;
}
