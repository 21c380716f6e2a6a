/**
 * The Paxos acceptor, which holds the votes of this node. For each type and epoch, it promises and
 * accepts only ballots that are not below its last promise. With a promise, it reports the highest
 * ballot that it has accepted, and the address in that ballot.
 */
import { type Ballot, compareBallots, isPyplexoId, noBallot } from "./ballot.ts";

/**
 * The acceptor forgets a promise after this long without a message about its type. By then the
 * proposer has abandoned its ballot, because its view has changed. Accepted addresses stay, because
 * a partitioned node may have decided on one.
 */
const promiseExpiryMs = 600_000;

/** How many epochs of one type can be undecided at once. All but one of them come from collisions. */
const epochsMax = 8;

/**
 * After forgetting a type, the acceptor starts the proposal ids of all unknown types above the ids
 * that it used for the forgotten one. If that would raise them by more than this, it keeps the type
 * instead: one forged id must not use up the ids of all types.
 */
const proposalIdJumpMax = 2n ** 44n;

/** The state for one type and epoch. */
interface Vote {
  promised: Ballot;
  accepted: Ballot;
  address: number | undefined;
}

interface TypeState {
  readonly votes: Map<bigint, Vote>;
  /** The highest proposal id seen for the type, in any epoch. */
  proposalId: bigint;
  /** The highest proposal id that this node itself has used. */
  ownProposalId: bigint;
  touchedMs: number;
}

export type PrepareResult =
  | { readonly kind: "promised"; readonly accepted: Ballot; readonly address: number | undefined }
  | { readonly kind: "rejected"; readonly promised: Ballot }
  | { readonly kind: "full" };

export type AcceptResult =
  | { readonly kind: "accepted" }
  | { readonly kind: "rejected"; readonly promised: Ballot }
  | { readonly kind: "full" };

export class Acceptor {
  readonly #types = new Map<string, TypeState>();
  readonly #typesMax: number;
  /**
   * The first proposal id for an unknown type. It is above every id that this node used for the
   * types it has forgotten.
   */
  #firstProposalId: bigint;
  #sweepMs = Number.POSITIVE_INFINITY;

  /** @param typesMax The maximum number of types with state. */
  constructor(firstProposalId: bigint, typesMax: number) {
    this.#firstProposalId = firstProposalId;
    this.#typesMax = typesMax;
  }

  /** The number of types with state. */
  get size(): number {
    return this.#types.size;
  }

  get deadlineMs(): number {
    return this.#sweepMs;
  }

  /**
   * Returns a proposal id for a new ballot of this node. The id is higher than any seen for the
   * type, and therefore unused. The limit on types does not apply to a type that this node itself
   * needs.
   */
  takeProposalId(typeName: string, nowMs: number): bigint {
    const state = this.#types.get(typeName) ?? this.#add(typeName, nowMs);
    state.touchedMs = nowMs;
    state.proposalId += isPyplexoId(state.proposalId + 1n) ? 2n : 1n;
    state.ownProposalId = state.proposalId;
    return state.proposalId;
  }

  /**
   * Records a proposal id that any node has used.
   * @returns false if there is no room for the type.
   */
  observeProposalId(typeName: string, proposalId: bigint, nowMs: number): boolean {
    const state = this.#state(typeName, nowMs);
    if (state === undefined) return false;
    if (proposalId > state.proposalId) state.proposalId = proposalId;
    return true;
  }

  /** The address that this node has accepted in an epoch that is still undecided. */
  acceptedAddress(typeName: string, epoch: bigint): number | undefined {
    return this.#types.get(typeName)?.votes.get(epoch)?.address;
  }

  prepare(typeName: string, epoch: bigint, ballot: Ballot, nowMs: number): PrepareResult {
    const vote = this.#vote(typeName, epoch, nowMs);
    if (vote === undefined) return { kind: "full" };
    // An equal ballot is allowed: the proposer retransmits when a promise was lost.
    if (compareBallots(ballot, vote.promised) < 0) {
      return { kind: "rejected", promised: vote.promised };
    }
    vote.promised = ballot;
    return { kind: "promised", accepted: vote.accepted, address: vote.address };
  }

  accept(
    typeName: string,
    epoch: bigint,
    ballot: Ballot,
    address: number,
    nowMs: number,
  ): AcceptResult {
    const vote = this.#vote(typeName, epoch, nowMs);
    if (vote === undefined) return { kind: "full" };
    if (compareBallots(ballot, vote.promised) < 0) {
      return { kind: "rejected", promised: vote.promised };
    }
    vote.promised = ballot;
    vote.accepted = ballot;
    vote.address = address;
    return { kind: "accepted" };
  }

  /** Removes the votes for `epoch` and earlier ones, because `epoch` is decided. */
  discardDecided(typeName: string, epoch: bigint): void {
    const state = this.#types.get(typeName);
    if (state === undefined) return;
    for (const undecided of state.votes.keys()) {
      if (undecided <= epoch) state.votes.delete(undecided);
    }
    this.#sweepMs = Math.min(this.#sweepMs, state.touchedMs + promiseExpiryMs);
  }

  /** Forgets promises after 10 minutes without a message about their type. */
  wake(nowMs: number): void {
    if (nowMs < this.#sweepMs) return;
    this.#sweepMs = Number.POSITIVE_INFINITY;
    for (const [typeName, state] of this.#types) {
      const endMs = state.touchedMs + promiseExpiryMs;
      if (endMs > nowMs) this.#sweepMs = Math.min(this.#sweepMs, endMs);
      else if (this.#canForget(state)) this.#forget(typeName, state);
    }
  }

  #canForget({ votes, ownProposalId }: TypeState): boolean {
    if (ownProposalId - this.#firstProposalId > proposalIdJumpMax) return false;
    return ![...votes.values()].some(hasAccepted);
  }

  #forget(typeName: string, { ownProposalId }: TypeState): void {
    this.#types.delete(typeName);
    if (ownProposalId >= this.#firstProposalId) this.#firstProposalId = ownProposalId + 1n;
  }

  #vote(typeName: string, epoch: bigint, nowMs: number): Vote | undefined {
    const votes = this.#state(typeName, nowMs)?.votes;
    if (votes === undefined) return undefined;
    let vote = votes.get(epoch);
    if (vote === undefined) {
      if (votes.size >= epochsMax) return undefined;
      vote = { promised: noBallot, accepted: noBallot, address: undefined };
      votes.set(epoch, vote);
    }
    return vote;
  }

  #state(typeName: string, nowMs: number): TypeState | undefined {
    const known = this.#types.get(typeName);
    if (known === undefined && this.#types.size >= this.#typesMax) return undefined;
    const state = known ?? this.#add(typeName, nowMs);
    state.touchedMs = nowMs;
    return state;
  }

  #add(typeName: string, nowMs: number): TypeState {
    const proposalId = this.#firstProposalId - 1n;
    const state = {
      votes: new Map<bigint, Vote>(),
      proposalId,
      ownProposalId: proposalId,
      touchedMs: nowMs,
    };
    this.#types.set(typeName, state);
    this.#sweepMs = Math.min(this.#sweepMs, nowMs + promiseExpiryMs);
    return state;
  }
}

function hasAccepted({ address }: Vote): boolean {
  return address !== undefined;
}
