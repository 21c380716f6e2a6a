/** A Paxos ballot number. It identifies one attempt of a node to get an address decided. */
export interface Ballot {
  readonly proposalId: bigint;
  /** The proposer's instance id. */
  readonly instanceId: bigint;
}

/** Lower than every real ballot. */
export const noBallot: Ballot = { proposalId: 0n, instanceId: 0n };

/** pyplexo keeps proposal ids in a signed 64-bit integer, so ours stay below its sign bit. */
export const proposalIdMax: bigint = 2n ** 63n - 1n;

/**
 * pyplexo derives its proposal ids, nanoseconds since 1970, from a floating-point number with a
 * step of 256. plexo never uses a multiple of 256, so a ballot reveals a pyplexo proposer before
 * that node's first heartbeat arrives.
 */
const pyplexoStep = 256n;

export function isPyplexoId(proposalId: bigint): boolean {
  return proposalId % pyplexoStep === 0n;
}

/**
 * Compares by proposal id, then by instance id: below 0 if `left` is lower, 0 if they are the same.
 */
export function compareBallots(left: Ballot, right: Ballot): number {
  if (left.proposalId !== right.proposalId) return left.proposalId < right.proposalId ? -1 : 1;
  if (left.instanceId !== right.instanceId) return left.instanceId < right.instanceId ? -1 : 1;
  return 0;
}
