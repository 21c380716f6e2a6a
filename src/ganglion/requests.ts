/** Requests: request/reply with clients without plexo, on a transport that has its own, such as NATS. */
import type { ArrivalNotes } from "../impulse.ts";
import type { Label } from "../protocol/label.ts";

/** A request that the transport has passed to this responder. */
export interface Request {
  readonly payload: Uint8Array;
  /** Undefined unless the requester is a plexus. */
  readonly label: Label | undefined;
  readonly notes: ArrivalNotes | undefined;
  respond(reply: Uint8Array): void;
  fail(failure: RequestFailure): void;
}

/** An error in place of a reply. */
export interface RequestFailure {
  /** As in HTTP; undefined if the service gave none. */
  readonly status: number | undefined;
  readonly message: string;
  readonly data: Uint8Array;
  /** Set by a plexus that has not started the handler, so that the request can be repeated. */
  readonly refusal?: "busy" | "handed-back" | undefined;
}

/** Takes the replies to one request. */
export interface ReplyTaker {
  replied(reply: Uint8Array): void;
  failed(failure: RequestFailure): void;
  /** The server reports that nobody has received the request. */
  foundNobody(): void;
}

/** A request type that is handled here. */
export interface ServiceEndpoint {
  /** The name of the plexus, if it was given one. */
  readonly plexusName: string | undefined;
  take(request: Request): void;
  /** The counts of all its requests, including those of other plexuses. */
  stats(): EndpointStats;
}

export interface EndpointStats {
  readonly requestCount: number;
  readonly errorCount: number;
  readonly lastError: string;
  readonly processingMs: number;
}

export interface Requests {
  /** False if a stream stores all messages: its acknowledgement takes the place of a reply. */
  readonly repliesToMessages: boolean;
  /**
   * All messages of a topic arrive here, even if only one member of a group would get each.
   * @returns A function that ends this.
   */
  hearAll(topic: string): () => void;
  /**
   * Accepts requests of a topic. Each goes to one of the programs that accept them. All other
   * messages of the topic arrive here as well, as with `hearAll`.
   * @returns A function that ends this, and resolves when the requests under way have arrived.
   */
  take(topic: string, endpoint: ServiceEndpoint): () => Promise<void>;
  /** Prepares for replies. Resolves with the reason if they cannot arrive now. */
  openInbox(): Promise<"disconnected" | "denied" | undefined>;
  /**
   * Expects replies to a message that is about to be transmitted here.
   * @param number The number in the message's id.
   * @returns A function that ends this.
   */
  expect(topic: string, number: number, taker: ReplyTaker): () => void;
  /**
   * Sends a request to any subject, without an id.
   * @returns A function that stops waiting for replies.
   * @throws {UsageError} if the request is too long.
   */
  request(subject: string, payload: Uint8Array, marks: ArrivalNotes, taker: ReplyTaker): () => void;
}
