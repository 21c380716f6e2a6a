/**
 * Dispatches incoming promises, rejections and approvals: to the proposer for ballots of this node,
 * and to the legacy code for ballots of pyplexo nodes.
 */
import type { Acceptor } from "./acceptor.ts";
import type { AddressSpace } from "./address-space.ts";
import { proposalIdMax } from "./ballot.ts";
import type { Legacy } from "./legacy/legacy.ts";
import type { Approval, PromiseMessage, Rejection } from "./messages/message.ts";
import type { Proposer } from "./proposer.ts";
import type { Refusals } from "./refusals.ts";

interface AnswersOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly acceptor: Acceptor;
  readonly refusals: Refusals;
  readonly proposer: Proposer;
  readonly legacy: Legacy;
}

export class Answers {
  readonly #options: AnswersOptions;

  constructor(options: AnswersOptions) {
    this.#options = options;
  }

  takePromise(promise: PromiseMessage, nowMs: number): void {
    const { instanceId, space, refusals, legacy, proposer } = this.#options;
    const { voterId, address, misdirected } = promise;
    if (voterId === instanceId) return;
    if (address !== undefined && !space.canLease(address)) {
      refusals.count("address");
      return;
    }
    if (voterId !== 0n) {
      proposer.takePromise(promise, nowMs);
    } else if (misdirected) {
      legacy.promised(promise, nowMs);
      proposer.takeHint(promise, nowMs);
    } else {
      legacy.rounds.answered(promise);
    }
  }

  takeRejection(rejection: Rejection, nowMs: number): void {
    const { instanceId, refusals, acceptor, proposer } = this.#options;
    const { typeName, ballot, voterId, promised } = rejection;
    if (voterId === instanceId || ballot.instanceId !== instanceId) return;
    if (promised.proposalId > proposalIdMax) refusals.count("proposal-id");
    else acceptor.see(typeName, promised.proposalId, nowMs);
    proposer.takeRejection(rejection, nowMs);
  }

  takeApproval(approval: Approval, nowMs: number): void {
    const { instanceId, legacy, proposer } = this.#options;
    if (approval.voterId === instanceId) return;
    // A pyplexo node that mistakes a promise for a proposal sends an approval without an address.
    if (approval.voterId === 0n || approval.address === undefined) return;
    legacy.rounds.answered(approval);
    proposer.takeApproval(approval, nowMs);
  }
}
