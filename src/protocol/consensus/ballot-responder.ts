/** Responds to the ballots of other nodes, with a vote or with an existing decision. */
import type { Acceptor } from "./acceptor.ts";
import type { AddressSpace } from "./address-space.ts";
import { type Ballot, proposalIdMax } from "./ballot.ts";
import type { Membership } from "./membership.ts";
import type { ControlMessage, Preparation, Proposal } from "./messages/message.ts";
import type { PyplexoInterop } from "./pyplexo/pyplexo-interop.ts";
import type { RecordExchange } from "./record-exchange.ts";
import type { RecordTable } from "./record-table.ts";
import type { RefusalCounts } from "./refusal-counts.ts";

export interface BallotResponderOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly table: RecordTable;
  readonly membership: Membership;
  readonly acceptor: Acceptor;
  readonly exchange: RecordExchange;
  readonly refusals: RefusalCounts;
  readonly pyplexo: PyplexoInterop;
  /** Sends a reply, unless the rate limit is reached. */
  readonly reply: (message: ControlMessage, nowMs: number) => void;
}

export class BallotResponder {
  readonly #options: BallotResponderOptions;

  constructor(options: BallotResponderOptions) {
    this.#options = options;
  }

  handlePreparation(preparation: Preparation, nowMs: number): void {
    const { instanceId: voterId, membership, acceptor, pyplexo, reply } = this.#options;
    const { typeName, epoch, ballot } = preparation;
    if (!this.#shouldRespond(ballot) || !this.#observe(preparation, nowMs)) return;
    if (membership.isPyplexo(ballot.instanceId)) {
      pyplexo.rounds.handlePreparation(preparation, nowMs);
      return;
    }
    if (this.#replyWithRecord(preparation, nowMs)) return;
    const result = acceptor.prepare(typeName, epoch, ballot, nowMs);
    switch (result.kind) {
      case "promised": {
        const { accepted, address } = result;
        const about = { typeName, epoch, ballot, voterId };
        reply({ kind: "promise", ...about, accepted, address, misdirected: false }, nowMs);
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

  handleProposal(proposal: Proposal, nowMs: number): void {
    const { space, membership, acceptor, refusals, pyplexo } = this.#options;
    const { typeName, epoch, ballot, address } = proposal;
    if (!this.#shouldRespond(ballot)) return;
    if (address === undefined || !space.canLease(address)) {
      refusals.count("address");
      return;
    }
    if (!this.#observe(proposal, nowMs)) return;
    if (membership.isPyplexo(ballot.instanceId)) {
      pyplexo.handleProposal({ ...proposal, address }, nowMs);
      return;
    }
    if (this.#replyWithRecord(proposal, nowMs)) return;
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

  #shouldRespond({ instanceId }: Ballot): boolean {
    const { instanceId: own, membership } = this.#options;
    return instanceId !== own && (membership.isElector || membership.isPyplexo(instanceId));
  }

  /**
   * Records a ballot's proposal id.
   * @returns false if this node cannot respond to the ballot.
   */
  #observe({ typeName, ballot }: Preparation | Proposal, nowMs: number): boolean {
    const { acceptor, refusals } = this.#options;
    if (ballot.proposalId > proposalIdMax) {
      refusals.count("proposal-id");
      return false;
    }
    const hasRoom = acceptor.observeProposalId(typeName, ballot.proposalId, nowMs);
    if (!hasRoom) refusals.count("types");
    return hasRoom;
  }

  /**
   * Sends the record instead of a vote if the type is already decided. An address that a pyplexo
   * node holds is valid in every epoch.
   * @returns Whether the type is decided.
   */
  #replyWithRecord({ typeName, epoch }: Preparation | Proposal, nowMs: number): boolean {
    const { table, exchange } = this.#options;
    const record = table.get(typeName);
    if (record === undefined || (record.epoch < epoch && !record.pyplexo)) return false;
    exchange.reply(typeName, nowMs);
    return true;
  }

  #approve({ typeName, epoch, ballot, address }: Proposal, nowMs: number): void {
    const { instanceId: voterId, reply } = this.#options;
    reply({ kind: "approval", typeName, epoch, ballot, address, voterId }, nowMs);
  }

  #reject(
    { typeName, epoch, ballot }: Preparation | Proposal,
    promised: Ballot,
    nowMs: number,
  ): void {
    const { instanceId: voterId, reply } = this.#options;
    reply({ kind: "rejection", typeName, epoch, ballot, voterId, promised }, nowMs);
  }
}
