/** The interface of a NATS data plane, which moves messages over core NATS or through a stream. */
import type { NatsConnection } from "@nats-io/transport-node";
import type { SubscribeState } from "../../core/ganglion.ts";
import type { ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import type { DropReason, Incident } from "../../core/incident.ts";
import type { TopicPattern } from "../../core/topic.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Marks } from "../shared/marks.ts";
import type { BrokeredSynapse } from "../shared/synapse.ts";

/** Its `wire` is the start of a short message; see `headOf`. */
export type NatsSynapse = BrokeredSynapse<Uint8Array>;

export interface DataPlane {
  /**
   * Called after each connect and reconnect, perhaps with the same connection object.
   * @throws {PlexoError} (rejects) if the connection is not usable.
   */
  connected(connection: NatsConnection): Promise<void>;
  readonly isWritable: boolean;
  /** The length of a message's headers in bytes, without the optional ones. */
  headerByteCount(synapse: NatsSynapse): number;
  /**
   * Checks the length of a payload against further limits than the server's, such as a stream's.
   * @throws {UsageError} if the message can never be stored.
   */
  checkSize?(synapse: NatsSynapse, byteCount: number): void;
  /**
   * Sends a message. Call it only while `isWritable`.
   * @param reply The reply subject; always undefined with a stream.
   */
  publish(
    synapse: NatsSynapse,
    impulse: Impulse,
    marks: Marks | undefined,
    reply: string | undefined,
  ): void;
  /**
   * Handles a permission violation for publishing to the subject.
   * @returns False if no such message is tracked here. The caller then counts the loss.
   */
  refused(subject: string, cause: unknown): boolean;
  /** Subscribes to a topic or pattern. Calls are reference-counted. */
  want(target: TopicPattern): void;
  unwant(target: TopicPattern): void;
  /** See `Requests`. */
  hearAll?(topic: string): () => void;
  /** Resolves when all earlier subscriptions are in effect. Rejects if the connection breaks. */
  inEffect(): Promise<void>;
  /** The error if the server has denied the subscription to `target`; otherwise undefined. */
  refusalOf?(target: TopicPattern): Error | undefined;
  /** Resolves when the server has everything sent before. Rejects if the connection breaks. */
  flushed(signal?: AbortSignal): Promise<void>;
  /** See `Attachment.subscribeState`. */
  readonly subscribeState?: SubscribeState | undefined;
  /**
   * Called when closing begins: takes no further message that another program can process.
   * @param sent Resolves when the send queue has passed on its present messages.
   * @returns A promise while handlers finish the ones that it has, at most until `endsMs`.
   */
  drain(endsMs: number, sent: () => Promise<void>): Wait;
  /**
   * Waits for messages in flight in both directions, at most until `lingerOver`.
   * @returns How many messages may not have arrived.
   */
  close(lingerOver: Promise<void>): Promise<number>;
}

/** What a data plane needs from its ganglion. */
export interface DataPlaneOwner {
  /** The synapse of a topic, or the reason why its message is dropped. Counts the drop. */
  synapseFor(topic: string): NatsSynapse | DropReason;
  /** A message with a call mark has arrived over core NATS. @throws {PeerError} */
  called?(topic: string, payload: Uint8Array, notes: ArrivalMetadata): void;
  /** There is room for messages again. */
  writable(): void;
  /** The server has refused a subscription with wildcards. */
  patternRefused(): void;
  /** Reports a problem of a stream that no caller can catch. */
  failed(what: string, cause: unknown): void;
  report(incident: Incident): void;
  /** The server will never have this message. */
  refused(synapse: NatsSynapse, cause: unknown): void;
}
