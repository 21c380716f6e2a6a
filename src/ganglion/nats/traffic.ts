/** Traffic: how messages travel on a connection: to current subscribers, or through a stream. */
import type { NatsConnection } from "@nats-io/transport-node";
import type { ArrivalNotes, Impulse } from "../../impulse.ts";
import type { DropReason } from "../../incident.ts";
import type { TopicPattern } from "../../topic.ts";
import type { Marks } from "./headers.ts";
import type { NatsSynapse } from "./synapse.ts";

export interface Traffic {
  /**
   * There is a connection, perhaps the same one again.
   * @throws {PlexoError} (rejects) if it cannot be used.
   */
  connected(connection: NatsConnection): Promise<void>;
  readonly isWritable: boolean;
  /** The bytes that a message's headers take, without marks. */
  headerByteCount(synapse: NatsSynapse): number;
  /**
   * Checks the length of a payload against limits beyond that of the server, such as those of a
   * stream.
   * @throws {UsageError} if the message can never be kept.
   */
  checkSize?(synapse: NatsSynapse, byteCount: number): void;
  /**
   * Sends a message; only while `isWritable`.
   * @param reply The subject for answers. Never with a stream.
   */
  publish(
    synapse: NatsSynapse,
    impulse: Impulse,
    marks: Marks | undefined,
    reply: string | undefined,
  ): void;
  /**
   * The server has not allowed a message to the subject.
   * @returns False if no such message is known here. The caller then counts the loss.
   */
  refused(subject: string, cause: unknown): boolean;
  /** Subscribes to a topic, or to all topics that match a pattern. Calls add up. */
  want(target: TopicPattern): void;
  unwant(target: TopicPattern): void;
  /** See `Requests`. */
  hearAll?(topic: string): () => void;
  /** Resolves when all earlier subscriptions are in effect. Rejects if the connection breaks. */
  inEffect(): Promise<void>;
  /** Why the server does not let this end receive what was wanted; undefined if it does. */
  refusalOf?(target: TopicPattern): Error | undefined;
  /** The last message of a topic that is stored; undefined if there is none. Only with a stream. */
  last?(topic: string): Promise<Impulse | undefined>;
  /** Resolves when the server has everything sent before. Rejects if the connection breaks. */
  flushed(signal?: AbortSignal): Promise<void>;
  /** The ganglion begins to close, and starts nothing more that another program will do instead. */
  recall(): void;
  /**
   * Waits for messages under way in both directions, until `lingerOver` at most.
   * @returns How many messages may not have arrived.
   */
  close(lingerOver: Promise<void>): Promise<number>;
}

/** What traffic needs from its ganglion. */
export interface TrafficOwner {
  /** Where messages of a topic go, or the reason why this one is dropped. A drop is counted. */
  synapseFor(topic: string): NatsSynapse | DropReason;
  /** A message with a call mark has arrived, without a stream. @throws {PeerError} */
  called?(topic: string, payload: Uint8Array, notes: ArrivalNotes): void;
  /** There is room for messages again. */
  writable(): void;
  /** Something has failed, and no caller can catch it. */
  failed(what: string, cause: unknown): void;
}
