/** Validates the messages of the address agreement, both incoming and outgoing. */
import { type ErrorDetails, PeerError } from "../../../util/errors.ts";
import { type Ballot, proposalIdMax } from "../ballot.ts";
import { epochMax } from "../record.ts";
import { bucketCount as bucketTotal } from "../record-table.ts";
import type { Assignment, ControlMessage, Heartbeat } from "./message.ts";

/**
 * The limits of one message. All nodes need the same limits, because each refuses what exceeds its
 * own.
 */
export const controlLimits = {
  /** Enough for a message that reaches every other limit. */
  messageBytesMax: 655_360,
  /** How many types a heartbeat may name. */
  listeningNamesMax: 256,
  /**
   * How many records an assignment may hold. A whole bucket has to fit, and an attacker can choose
   * names that fall into one bucket.
   */
  recordsMax: 2_048,
  /**
   * The longest heartbeat interval that a node may announce: an hour. The interval determines how
   * long peers wait for a node that is gone. pyplexo's interval is 30 s.
   */
  intervalMsMax: 3_600_000,
} as const;

/**
 * A topic has at most 245 bytes, because libzmq 4.3.4 garbles subscriptions to longer ones. A heartbeat
 * may put a mark of one byte before it.
 */
const typeNameBytesMax = 246;

/** A network never has more addresses in use, so no node listens to more types. */
const listeningCountMax = 2 ** 32;

/** @throws {PeerError} that names the value and the bound, if `message` breaks a rule. */
export function checkMessage(message: ControlMessage): void {
  switch (message.kind) {
    case "heartbeat":
      return checkHeartbeat(message);
    case "preparation":
    case "proposal":
    case "approval":
      return checkBallot(message.ballot, message.epoch);
    case "promise":
      checkBallot(message.ballot, message.epoch);
      return checkProposalId("accepted proposal id", message.accepted.proposalId);
    case "rejection":
      checkBallot(message.ballot, message.epoch);
      return checkProposalId("promised proposal id", message.promised.proposalId);
    case "assignment":
      return checkAssignment(message);
    default:
      message satisfies never;
  }
}

/**
 * Checks the length of a list. Callers can use it before they read the list.
 * @throws {PeerError} if the list has too many elements.
 */
export function checkCount(what: string, count: number, countMax: number): void {
  if (count <= countMax) return;
  throw new PeerError(`${count} ${what}, at most ${countMax} accepted`, {
    details: { count, countMax },
  });
}

/** @throws {PeerError} unless there is one digest for each bucket, or none at all. */
export function checkDigestCount(count: number): void {
  if (count === 0 || count === bucketTotal) return;
  throw new PeerError(`${count} bucket digests, either none or ${bucketTotal} accepted`, {
    details: { count, bucketTotal },
  });
}

/** @throws {PeerError} if the type name is empty or too long. */
export function checkTypeNameLength(byteCount: number): void {
  if (byteCount > 0 && byteCount <= typeNameBytesMax) return;
  throw new PeerError(`type name of ${byteCount} bytes, 1 to ${typeNameBytesMax} accepted`, {
    details: { byteCount, typeNameBytesMax },
  });
}

function checkHeartbeat(heartbeat: Heartbeat): void {
  const { instanceId, intervalMs, listeningCount, listening } = heartbeat;
  checkInstanceId(instanceId);
  checkInteger("interval in milliseconds", intervalMs, {
    min: 0,
    max: controlLimits.intervalMsMax,
  });
  checkCount("names of types listened to", listening.length, controlLimits.listeningNamesMax);
  checkInteger("count of types listened to", listeningCount, {
    min: listening.length,
    max: listeningCountMax,
  });
}

function checkAssignment(assignment: Assignment): void {
  const { instanceId, firstBucket, bucketCount, records, bucketDigests } = assignment;
  checkInstanceId(instanceId);
  checkInteger("first bucket", firstBucket, { min: 0, max: bucketTotal });
  checkInteger(`count of buckets from ${firstBucket} on`, bucketCount, {
    min: 0,
    max: bucketTotal - firstBucket,
  });
  checkCount("records", records.length, controlLimits.recordsMax);
  checkDigestCount(bucketDigests.length);
  for (const { epoch } of records) checkEpoch(epoch);
}

function checkBallot(ballot: Ballot, epoch: bigint): void {
  checkInstanceId(ballot.instanceId);
  checkProposalId("proposal id", ballot.proposalId);
  checkEpoch(epoch);
}

function checkInstanceId(instanceId: bigint): void {
  if (instanceId !== 0n) return;
  throw new PeerError("instance id 0, which stands for none; 1 to 2^64-1 accepted", {
    details: { instanceId },
  });
}

function checkProposalId(what: string, proposalId: bigint): void {
  if (proposalId <= proposalIdMax) return;
  throw outOfRange(what, `at most 2^63-1`, { value: proposalId, max: proposalIdMax });
}

function checkEpoch(epoch: bigint): void {
  if (epoch <= epochMax) return;
  throw outOfRange("epoch", `at most 2^63-1`, { value: epoch, max: epochMax });
}

function checkInteger(
  what: string,
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw outOfRange(what, `an integer from ${min} to ${max}`, { value, min, max });
}

function outOfRange(what: string, accepted: string, details: ErrorDetails): PeerError {
  return new PeerError(`${what} is ${String(details["value"])}, ${accepted} accepted`, { details });
}
