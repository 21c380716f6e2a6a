/** The outputs of the address agreement: messages to send, and events for its owner. */
import type { Ballot } from "./ballot.ts";
import type { ControlMessage } from "./messages/message.ts";
import type { AddressRecord } from "./record.ts";

export type AgreementOutput =
  | SendOutput
  | RecordOutput
  | RouteOutput
  | ViewOutput
  | BallotOutput
  | IncidentOutput;

/** A message for all nodes. */
export interface SendOutput {
  readonly kind: "send";
  readonly message: ControlMessage;
  /** True for a heartbeat that is due only because the interval has passed. */
  readonly isPeriodic?: boolean;
}

/** This node has a record that it did not have before. */
export interface RecordOutput {
  readonly kind: "record";
  readonly record: AddressRecord;
}

/**
 * The addresses that a type's messages use from now on. Join new addresses before leaving old ones.
 * When an address is dropped from `send`, its stream ends with FIN, and the stream on the new
 * address continues it.
 */
export interface RouteOutput {
  readonly kind: "route";
  readonly typeName: string;
  /** Empty if the type is only listened to. Several only if pyplexo nodes hold different addresses. */
  readonly send: readonly number[];
  /** Empty if the type is only sent. */
  readonly listen: readonly number[];
}

/** The voters for ballots of this node have changed. */
interface ViewOutput {
  readonly kind: "view";
  /** Instance ids in ascending order: the nine lowest among the voters in view. */
  readonly voters: readonly bigint[];
}

/** A step of one of this node's ballots. */
export interface BallotOutput {
  readonly kind: "ballot";
  readonly step: "prepared" | "proposed" | "decided" | "given-up";
  readonly typeName: string;
  readonly epoch: bigint;
  readonly ballot: Ballot;
  /** The voters that count, fixed at the preparation. */
  readonly view: readonly bigint[];
  /** The proposed or decided address; undefined before. */
  readonly address: number | undefined;
}

/** A problem to report to the user. */
export interface IncidentOutput {
  readonly kind: "incident";
  readonly reason: AgreementIncidentReason;
  readonly message: string;
  readonly typeName: string | undefined;
  readonly instanceId: bigint | undefined;
}

/**
 * - `one-way`: a voter sends heartbeats, but has not replied to this node's ballots for a long
 *   time.
 * - `addresses-exhausted`: a type needs an address and all are taken.
 * - `proposals-exhausted`: there is no higher proposal id for a type.
 * - `pyplexo-split`: pyplexo nodes hold different addresses for one type.
 */
export type AgreementIncidentReason =
  | "one-way"
  | "addresses-exhausted"
  | "proposals-exhausted"
  | "pyplexo-split";
