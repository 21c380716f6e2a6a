/** The state of one running ballot of this node: its view, votes and rejections. */
import { type Ballot, compareBallots, noBallot } from "./ballot.ts";

export class BallotRun {
  readonly ballot: Ballot;
  readonly epoch: bigint;
  /** The voters that count. A different array means that the view has changed. */
  readonly view: readonly bigint[];
  /** The proposed address; undefined in phase 1. */
  address: number | undefined;
  /** How many pyplexo nodes have replied to the preparation. */
  hintCount = 0;
  readonly #voters: ReadonlySet<bigint>;
  readonly #responded = new Set<bigint>();
  #votes = new Set<bigint>();
  readonly #rejections = new Set<bigint>();
  #accepted: Ballot = noBallot;
  #acceptedAddress: number | undefined;

  constructor(epoch: bigint, ballot: Ballot, view: readonly bigint[]) {
    this.epoch = epoch;
    this.ballot = ballot;
    this.view = view;
    this.#voters = new Set(view);
  }

  /** The address accepted in the highest ballot that a voter of phase 1 has reported, if any. */
  get acceptedAddress(): number | undefined {
    return this.#acceptedAddress;
  }

  /** Whether more than half of the view has voted in this phase. */
  get hasQuorum(): boolean {
    return this.#votes.size * 2 > this.view.length;
  }

  /** Whether so many voters have rejected the ballot that the rest cannot form a quorum. */
  get isRejected(): boolean {
    return (this.view.length - this.#rejections.size) * 2 <= this.view.length;
  }

  /** Whether a voter has rejected the ballot, because it has promised a higher one. */
  get hasRejection(): boolean {
    return this.#rejections.size > 0;
  }

  /** The voters of the view that have neither voted in any phase nor rejected the ballot. */
  get silentVoters(): bigint[] {
    return this.view.filter((voterId) => !this.#responded.has(voterId));
  }

  addPromise(voterId: bigint, accepted: Ballot, address: number | undefined): void {
    if (!this.#addVote(voterId) || address === undefined) return;
    if (compareBallots(accepted, this.#accepted) <= 0) return;
    this.#accepted = accepted;
    this.#acceptedAddress = address;
  }

  /** Begins phase 2, which collects votes for `address`. */
  propose(address: number): void {
    this.address = address;
    this.#votes = new Set();
  }

  addApproval(voterId: bigint): void {
    this.#addVote(voterId);
  }

  addRejection(voterId: bigint): void {
    if (!this.#voters.has(voterId)) return;
    this.#responded.add(voterId);
    this.#rejections.add(voterId);
  }

  /** Counts a vote, once for each voter, and only from the view. */
  #addVote(voterId: bigint): boolean {
    if (!this.#voters.has(voterId)) return false;
    this.#responded.add(voterId);
    this.#votes.add(voterId);
    return true;
  }
}
