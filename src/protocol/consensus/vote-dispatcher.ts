/**
 * Dispatches incoming promises, rejections and approvals: to the proposer for ballots of this node,
 * and to the pyplexo code for ballots of pyplexo nodes.
 */
import type { Acceptor } from "./acceptor.ts";
import type { AddressSpace } from "./address-space.ts";
import { proposalIdMax } from "./ballot.ts";
import type { Approval, PromiseMessage, Rejection } from "./messages/message.ts";
import type { Proposer } from "./proposer.ts";
import type { PyplexoInterop } from "./pyplexo/pyplexo-interop.ts";
import type { RefusalCounts } from "./refusal-counts.ts";

interface VoteDispatcherOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly acceptor: Acceptor;
  readonly refusals: RefusalCounts;
  readonly proposer: Proposer;
  readonly pyplexo: PyplexoInterop;
}

export class VoteDispatcher {
  readonly #options: VoteDispatcherOptions;

  constructor(options: VoteDispatcherOptions) {
    this.#options = options;
  }

  handlePromise(promise: PromiseMessage, nowMs: number): void {
    const { instanceId, space, refusals, pyplexo, proposer } = this.#options;
    const { voterId, address, misdirected } = promise;
    if (voterId === instanceId) return;
    if (address !== undefined && !space.canLease(address)) {
      refusals.count("address");
      return;
    }
    if (voterId !== 0n) {
      proposer.handlePromise(promise, nowMs);
    } else if (misdirected) {
      pyplexo.handlePromise(promise, nowMs);
      proposer.handleHint(promise, nowMs);
    } else {
      pyplexo.rounds.handleOtherResponse(promise);
    }
  }

  handleRejection(rejection: Rejection, nowMs: number): void {
    const { instanceId, refusals, acceptor, proposer } = this.#options;
    const { typeName, ballot, voterId, promised } = rejection;
    if (voterId === instanceId || ballot.instanceId !== instanceId) return;
    if (promised.proposalId > proposalIdMax) refusals.count("proposal-id");
    else acceptor.observeProposalId(typeName, promised.proposalId, nowMs);
    proposer.handleRejection(rejection, nowMs);
  }

  handleApproval(approval: Approval, nowMs: number): void {
    const { instanceId, pyplexo, proposer } = this.#options;
    if (approval.voterId === instanceId) return;
    // A pyplexo node that mistakes a promise for a proposal sends an approval without an address.
    if (approval.voterId === 0n || approval.address === undefined) return;
    pyplexo.rounds.handleOtherResponse(approval);
    proposer.handleApproval(approval, nowMs);
  }
}
