/** What the carriers need from a connection to NATS or MQTT. */
import type { TopicPattern } from "../../core/topic.ts";

export interface ControlListener {
  readonly toleratesDuplicates?: boolean;
  /** A queue group: only one of its members receives each message. */
  readonly group?: string;
  receive(subject: string, frame: Uint8Array): void;
  /** The server has refused the subscription. */
  denied(cause: unknown): void;
}

/** The connection to the broker. It maps each topic to a control topic. */
export interface ControlMedium {
  readonly isConnected: boolean;
  /** False if no message can be sent now. */
  readonly isOpen: boolean;
  readonly messageBytesMax: number;
  /** For errors: `the NATS server`, and the setting that limits the size of messages. */
  readonly names: { readonly server: string; readonly limit: string };
  readonly prefix: string | undefined;
  /** @returns A function that unsubscribes. */
  subscribe(subject: TopicPattern, listener: ControlListener): () => void;
  publish(subject: string, frame: Uint8Array): void;
  /** The name of a control subject in the server's permissions. */
  readonly nameOf: (subject: TopicPattern) => string;
  /** Resolves when the broker has all earlier messages. Rejects if the connection breaks. */
  flushed(): Promise<void>;
}
