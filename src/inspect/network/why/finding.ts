/** The types of the results of `explain` and `diagnose`. */

import type { Obstacle } from "../../../codec/schema.ts";
import type { SchemaText } from "../../../plexus/network/description.ts";

/** Lists what prevents a reader with one schema from reading a writer with another. */
export type Obstacles = (reader: SchemaText, writer: SchemaText) => readonly Obstacle[];

/**
 * The subject of a finding: a step on the path from a sender to a reactant (handler), or a reason
 * why the diagnosis cannot see further.
 */
export type FindingCause =
  /** Messages arrive now. */
  | "arrives"
  /** No message arrives now, and none is known to be overdue. */
  | "idle"
  /** The pause since the last message is much longer than any earlier pause. */
  | "sender-stopped"
  | "nobody-sends"
  | "nobody-listens"
  /** Sender and receiver use different codecs, the last part of the topic. */
  | "other-codec"
  /** Sender and receiver use different names, usually by mistake. */
  | "other-name"
  /** A listener's pattern almost matches the topic. */
  | "pattern"
  /** The sender's values do not fit the schema of the receiver, or mean something else there. */
  | "schema"
  /** The sender could not send its messages. */
  | "not-sent"
  /** A queue was full, or a peer too slow. */
  | "queue"
  /** A server does not allow the messages. */
  | "permission"
  /** `relevant`, `ignored` or `codecs` of a ganglion exclude the type. */
  | "filter"
  /** Sender and receiver are not connected. */
  | "connection"
  /** The interface of this machine, or its multicast. */
  | "machine"
  /** A program between two networks does not forward the type. */
  | "bridge"
  /** Messages arrive, and cannot be decoded. */
  | "undecodable"
  | "reactant-fails"
  | "reactant-busy"
  /** Requests get no reply, or only errors. */
  | "no-reply"
  /** Messages were apparently sent before the receiver subscribed. */
  | "too-early"
  /** A program is connected, but does not respond. */
  | "no-answer"
  /** A program is connected that does not describe itself, such as a non-plexo client. */
  | "stranger"
  /** The missing program may use another port, network or key, which cannot be seen from here. */
  | "elsewhere";

export type Side = "sender" | "receiver";

/** One result of a diagnosis: a fact about the path of a type's messages. */
export interface Finding {
  readonly cause: FindingCause;
  /**
   * `wrong`: the reason why nothing, or a wrong value, arrives. `note`: concerns a few messages, or a pause between
   * two. `unseen`: a possible reason that cannot be checked from here. `ok`: messages arrive now.
   */
  readonly state: "ok" | "note" | "wrong" | "unseen";
  readonly text: string;
  /** The observations that support the finding. */
  readonly evidence?: string | undefined;
  readonly remedy?: string | undefined;
}
