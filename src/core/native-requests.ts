/**
 * The interface to a transport's native request/reply (as in NATS), used with non-plexo clients.
 */

import type { Label } from "../protocol/message-id.ts";
import { UsageError } from "../util/errors.ts";
import type { ArrivalMetadata } from "./impulse.ts";

/** Why a native request ends at a bridge. The bridge cannot know whether another client replies. */
export function unproxiedError(topic: string): UsageError {
  return new UsageError(
    "the request of a plain client reaches no responder behind this bridge, though one on the " +
      `broker may reply; to pass such requests on, run plexo bridge with --answer "${topic}"`,
  );
}

/** A request that the transport has delivered to this responder. */
export interface Request {
  readonly payload: Uint8Array;
  /** Undefined unless the requester is a plexus. */
  readonly label: Label | undefined;
  readonly notes: ArrivalMetadata | undefined;
  /** The lifetime that the transport reports for the request, such as MQTT's message expiry. */
  readonly expiresInMs?: number | undefined;
  respond(reply: Uint8Array, schemaId?: string): void;
  fail(failure: RequestFailure): void;
}

/** An error reply. */
export interface RequestFailure {
  /** An HTTP-style status code; undefined if the service sent none. */
  readonly status: number | undefined;
  readonly message: string;
  readonly data: Uint8Array;
  /** Set by a plexus that has not started the handler, so the request is safe to retry. */
  readonly refusal?: "busy" | "handed-back" | undefined;
}

/** Receives the replies to one request. */
export interface ReplyHandler {
  /** @param schemaId Undefined unless the responder is a plexus. */
  replied(reply: Uint8Array, schemaId?: string): void;
  failed(failure: RequestFailure): void;
  /** The server reports that the request had no responders. */
  foundNobody(): void;
}

/** A request type with a local handler. */
export interface ServiceEndpoint {
  /** The name of the plexus, if it was given one. */
  readonly plexusName: string | undefined;
  take(request: Request): void;
  /** The counts of all the endpoint's requests, including those from other plexuses. */
  stats(): EndpointStats;
}

export interface EndpointStats {
  readonly requestCount: number;
  readonly errorCount: number;
  readonly lastError: string;
  readonly processingMs: number;
}

export interface Requests {
  /**
   * False if a stream stores all messages: the stream's acknowledgement then replaces the reply.
   */
  readonly repliesToMessages: boolean;
  /**
   * Receives all messages of a topic, even if a queue group would deliver each to only one member.
   * @returns A function that unsubscribes.
   */
  hearAll(topic: string): () => void;
  /**
   * Serves the requests of a topic. Each request goes to one of the programs that serve it. All
   * other messages of the topic arrive as well, as with `hearAll`.
   * @returns A function that unsubscribes, and resolves when the requests in flight have arrived.
   */
  take(topic: string, endpoint: ServiceEndpoint): () => Promise<void>;
  /** Subscribes to replies. Resolves with the reason if replies cannot arrive now. */
  openInbox(): Promise<"disconnected" | "denied" | undefined>;
  /**
   * Registers a handler for the replies to a message that is about to be transmitted.
   * @param number The sequence number in the message's id.
   * @returns A function that removes the handler.
   */
  expect(topic: string, number: number, handler: ReplyHandler): () => void;
  /**
   * Sends a request to any subject, without an id.
   * @returns A function that stops waiting for replies.
   * @throws {UsageError} if the request is too long.
   */
  request(
    subject: string,
    payload: Uint8Array,
    marks: ArrivalMetadata,
    handler: ReplyHandler,
  ): () => void;
}
