/** Finding: one thing that is known about the path of a message. */
import type { SchemaText } from "../../plexus/network/description.ts";
import type { Obstacle } from "../../schema.ts";

/** Names what a reader with one schema cannot read of a writer with another one. */
export type Obstacles = (reader: SchemaText, writer: SchemaText) => readonly Obstacle[];

/**
 * What a finding is about: a step on the path from a sender to a reactant, or a reason why no more
 * can be seen.
 */
export type FindingCause =
  /** Messages arrive now. */
  | "arrives"
  /** None arrives now, and none is known to be overdue. */
  | "idle"
  /** The pause since the last message is much longer than any before. */
  | "sender-stopped"
  | "nobody-sends"
  | "nobody-listens"
  /** One end has another codec, the last part of the topic. */
  | "other-codec"
  /** One end has another name, usually by a mistake. */
  | "other-name"
  /** A listener's pattern just misses the topic. */
  | "pattern"
  /** The sender's values do not fit the schema of the receiver. */
  | "schema"
  /** The sender could not send its messages. */
  | "not-sent"
  /** A queue was full, or a peer too slow. */
  | "queue"
  /** A server does not allow the messages. */
  | "permission"
  /** `relevant`, `ignored` or `codecs` of a ganglion exclude the type. */
  | "filter"
  /** There is no connection between the two. */
  | "connection"
  /** The firewall or the interface of this machine. */
  | "machine"
  /** A program between two networks does not forward the type. */
  | "bridge"
  /** Messages arrive, and cannot be decoded. */
  | "undecodable"
  | "reactant-fails"
  | "reactant-busy"
  /** Requests get no reply, or only errors. */
  | "no-reply"
  /** Messages were sent before anybody listened, as far as can be seen. */
  | "too-early"
  /** A program is there and does not answer. */
  | "no-answer"
  /** A program is there that does not describe itself. */
  | "stranger"
  /** Nothing here shows what is on another port or network, or has another key. */
  | "elsewhere";

export type End = "sender" | "receiver";

/** One thing that is known about the path of a message. */
export interface Finding {
  readonly cause: FindingCause;
  /**
   * `wrong` is why nothing arrives. A `note` is about a few messages, or a pause between two.
   * `unseen` may be the reason, but cannot be checked from here. `ok`: messages arrive now.
   */
  readonly state: "ok" | "note" | "wrong" | "unseen";
  readonly text: string;
  /** How that is known. */
  readonly evidence?: string | undefined;
  readonly remedy?: string | undefined;
}
