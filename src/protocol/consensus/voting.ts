/** Responds to the ballots of other nodes, with a vote or with an existing decision. */
import type { Acceptor } from "./acceptor.ts";
import type { AddressSpace } from "./address-space.ts";
import { type Ballot, proposalIdMax } from "./ballot.ts";
import type { Legacy } from "./legacy/legacy.ts";
import type { Membership } from "./membership.ts";
import type { ControlMessage, Preparation, Proposal } from "./messages/message.ts";
import type { RecordExchange } from "./record-exchange.ts";
import type { RecordTable } from "./record-table.ts";
import type { Refusals } from "./refusals.ts";

export interface VotingOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly table: RecordTable;
  readonly membership: Membership;
  readonly acceptor: Acceptor;
  readonly exchange: RecordExchange;
  readonly refusals: Refusals;
  readonly legacy: Legacy;
  /** Sends a reply, unless the rate limit is reached. */
  readonly answer: (message: ControlMessage, nowMs: number) => void;
}

export class Voting {
  readonly #options: VotingOptions;

  constructor(options: VotingOptions) {
    this.#options = options;
  }

  takePreparation(preparation: Preparation, nowMs: number): void {
    const { instanceId: voterId, membership, acceptor, legacy, answer } = this.#options;
    const { typeName, epoch, ballot } = preparation;
    if (!this.#isAsked(ballot) || !this.#notice(preparation, nowMs)) return;
    if (membership.isLegacy(ballot.instanceId)) {
      legacy.rounds.prepared(preparation, nowMs);
      return;
    }
    if (this.#answerWithRecord(preparation, nowMs)) return;
    const result = acceptor.prepare(typeName, epoch, ballot, nowMs);
    switch (result.kind) {
      case "promised": {
        const { accepted, address } = result;
        const about = { typeName, epoch, ballot, voterId };
        answer({ kind: "promise", ...about, accepted, address, misdirected: false }, nowMs);
        break;
      }
      case "rejected":
        this.#reject(preparation, result.promised, nowMs);
        break;
      case "full":
        this.#options.refusals.count("types");
        break;
      default:
        result satisfies never;
    }
  }

  takeProposal(proposal: Proposal, nowMs: number): void {
    const { space, membership, acceptor, refusals, legacy } = this.#options;
    const { typeName, epoch, ballot, address } = proposal;
    if (!this.#isAsked(ballot)) return;
    if (address === undefined || !space.canLease(address)) {
      refusals.count("address");
      return;
    }
    if (!this.#notice(proposal, nowMs)) return;
    if (membership.isLegacy(ballot.instanceId)) {
      legacy.proposed({ ...proposal, address }, nowMs);
      return;
    }
    if (this.#answerWithRecord(proposal, nowMs)) return;
    const result = acceptor.accept(typeName, epoch, ballot, address, nowMs);
    switch (result.kind) {
      case "accepted":
        this.#approve(proposal, nowMs);
        break;
      case "rejected":
        this.#reject(proposal, result.promised, nowMs);
        break;
      case "full":
        refusals.count("types");
        break;
      default:
        result satisfies never;
    }
  }

  #isAsked({ instanceId }: Ballot): boolean {
    const { instanceId: own, membership } = this.#options;
    return instanceId !== own && (membership.isElector || membership.isLegacy(instanceId));
  }

  /**
   * Records a ballot's proposal id.
   * @returns false if this node cannot respond to the ballot.
   */
  #notice({ typeName, ballot }: Preparation | Proposal, nowMs: number): boolean {
    const { acceptor, refusals } = this.#options;
    if (ballot.proposalId > proposalIdMax) {
      refusals.count("proposal-id");
      return false;
    }
    const hasRoom = acceptor.see(typeName, ballot.proposalId, nowMs);
    if (!hasRoom) refusals.count("types");
    return hasRoom;
  }

  /**
   * Sends the record instead of a vote if the type is already decided. An address that a pyplexo
   * node holds is valid in every epoch.
   * @returns Whether the type is decided.
   */
  #answerWithRecord({ typeName, epoch }: Preparation | Proposal, nowMs: number): boolean {
    const { table, exchange } = this.#options;
    const record = table.get(typeName);
    if (record === undefined || (record.epoch < epoch && !record.legacy)) return false;
    exchange.answer(typeName, nowMs);
    return true;
  }

  #approve({ typeName, epoch, ballot, address }: Proposal, nowMs: number): void {
    const { instanceId: voterId, answer } = this.#options;
    answer({ kind: "approval", typeName, epoch, ballot, address, voterId }, nowMs);
  }

  #reject(
    { typeName, epoch, ballot }: Preparation | Proposal,
    promised: Ballot,
    nowMs: number,
  ): void {
    const { instanceId: voterId, answer } = this.#options;
    answer({ kind: "rejection", typeName, epoch, ballot, voterId, promised }, nowMs);
  }
}
