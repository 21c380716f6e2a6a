/**
 * The control messages by which nodes agree on the multicast address of each type.
 *
 * Six of them are structs of pyplexo 1.0.0 with additional fields. The seventh, the assignment, exists
 * only in plexo. Additional fields that are 0 or empty are not written, so a message that pyplexo could
 * have sent has the same bytes.
 */
import type { Ballot } from "../ballot.ts";
import type { AddressRecord } from "../record.ts";

/** Announces a node: sent at the start, then once per interval. */
export interface Heartbeat {
  readonly kind: "heartbeat";
  readonly instanceId: bigint;
  /** 0 for a pyplexo node, which sends only its instance id. */
  readonly intervalMs: number;
  /** Whether the sender votes; a node that has just started does not yet. */
  readonly voter: boolean;
  /** The sender is joining, and asks all nodes for a heartbeat and for their records. */
  readonly hello: boolean;
  /** The sender is closing, so peers need not wait for it. */
  readonly leaving: boolean;
  /** The sender reads messages in the compact form. */
  readonly compact: boolean;
  /** The sender has joined the group for control messages between plexuses. */
  readonly talks: boolean;
  /** The sender invites passive peers to join that group. */
  readonly calls: boolean;
  /** The sender is passive, so peers need not wait for it. */
  readonly watches: boolean;
  /** The sender requests SPMs when periodic messages are overdue, and so needs no quick ones. */
  readonly probes: boolean;
  /** The sender ignores invitations to the group for control messages between plexuses. */
  readonly declines?: boolean | undefined;
  /** See `Membership.viewDigest`. Absent until the sender knows all nodes. */
  readonly viewDigest?: bigint | undefined;
  /** The digest of all the sender's records; see `record-table.ts`. */
  readonly digest: bigint;
  /** The digest of the names of all types that the sender listens to; see `listened-types.ts`. */
  readonly listeningDigest: bigint;
  /** How many types the sender listens to. `listening` names as many of them as there is room for. */
  readonly listeningCount: number;
  readonly listening: readonly string[];
}

/** Phase 1a of Paxos (prepare): asks voters to reject lower ballots from now on. */
export interface Preparation {
  readonly kind: "preparation";
  readonly typeName: string;
  readonly epoch: bigint;
  readonly ballot: Ballot;
}

/** Phase 1b of Paxos (promise): a vote, with the value that the voter has accepted before. */
export interface PromiseMessage {
  readonly kind: "promise";
  readonly typeName: string;
  readonly epoch: bigint;
  /** The ballot that the voter promises. */
  readonly ballot: Ballot;
  /** 0 if the sender is a pyplexo node: its promise is a hint, not a vote. */
  readonly voterId: bigint;
  /** The highest ballot in which the voter has accepted an address; its ids are 0 if there is none. */
  readonly accepted: Ballot;
  /** The address it accepted in that ballot. */
  readonly address: number | undefined;
  /** True if it arrived on the channel of proposals, where pyplexo nodes send their promises. */
  readonly misdirected: boolean;
}

/** Rejects a ballot, because the voter has promised a higher one. */
export interface Rejection {
  readonly kind: "rejection";
  readonly typeName: string;
  readonly epoch: bigint;
  /** The rejected ballot. */
  readonly ballot: Ballot;
  /** 0 if the sender is a pyplexo node. */
  readonly voterId: bigint;
  /** The ballot that the voter has promised; its ids are 0 if the sender is a pyplexo node. */
  readonly promised: Ballot;
}

/** Phase 2a of Paxos (accept): asks voters to accept an address. */
export interface Proposal {
  readonly kind: "proposal";
  readonly typeName: string;
  readonly epoch: bigint;
  readonly ballot: Ballot;
  readonly address: number | undefined;
}

/** Phase 2b of Paxos (accepted): a vote for the proposed address. */
export interface Approval {
  readonly kind: "approval";
  readonly typeName: string;
  readonly epoch: bigint;
  readonly ballot: Ballot;
  readonly address: number | undefined;
  /** 0 if the sender is a pyplexo node. */
  readonly voterId: bigint;
}

/**
 * Carries records, either because they are new or because digests differ.
 *
 * The hash of its name puts each type into one of 256 buckets. The message contains all the
 * sender's records in `bucketCount` buckets from `firstBucket` on, so that a receiver sees which
 * records the sender lacks. An update with single records covers no bucket. A summary contains the
 * digests of all buckets and no record.
 */
export interface Assignment {
  readonly kind: "assignment";
  readonly instanceId: bigint;
  /**
   * The digest of all the sender's records, as in its heartbeat. 0 if the sender cannot receive the
   * type of one of `records`.
   */
  readonly digest: bigint;
  readonly firstBucket: number;
  readonly bucketCount: number;
  readonly records: readonly AddressRecord[];
  /** The digest of each bucket; may be empty. */
  readonly bucketDigests: readonly bigint[];
}

export type ControlMessage =
  | Heartbeat
  | Preparation
  | PromiseMessage
  | Rejection
  | Proposal
  | Approval
  | Assignment;
