/**
 * Interoperation of the address agreement with nodes of pyplexo 1.0.0.
 *
 * pyplexo nodes do not vote on plexo's ballots. They keep an address forever, so that address
 * becomes the type's record. When a pyplexo node appears, this node queries it for the address of
 * each type in use. `pyplexo-rounds.ts` helps pyplexo nodes to get an address.
 */
import { proposalIdMax } from "../ballot.ts";
import type { Decisions } from "../decisions.ts";
import type { Heartbeat, PromiseMessage, Proposal } from "../messages/message.ts";
import type { AgreementOutput } from "../output.ts";
import type { RecordExchange } from "../record-exchange.ts";
import type { Routes } from "../routes.ts";
import { PyplexoRounds, type PyplexoRoundsOptions } from "./pyplexo-rounds.ts";

/** The pause between the queries for two types. */
const queryPauseMs = 10;

export interface PyplexoInteropOptions extends Omit<PyplexoRoundsOptions, "choose"> {
  readonly decisions: Decisions;
  readonly exchange: RecordExchange;
  readonly routes: Routes;
  readonly random: () => number;
  readonly emit: (output: AgreementOutput) => void;
}

export class PyplexoInterop {
  readonly rounds: PyplexoRounds;
  readonly #options: PyplexoInteropOptions;
  /** The types still to query, in order. */
  readonly #queries = new Set<string>();
  #nextQueryMs = Number.POSITIVE_INFINITY;

  constructor(options: PyplexoInteropOptions) {
    const { decisions } = options;
    this.#options = options;
    this.rounds = new PyplexoRounds({
      ...options,
      choose: (typeName) => decisions.choose(typeName),
    });
  }

  get deadlineMs(): number {
    return Math.min(this.#nextQueryMs, this.rounds.deadlineMs);
  }

  /** Forgets the held addresses, because the last pyplexo node has left the view. */
  forget(nowMs: number): void {
    const { held, routes } = this.#options;
    for (const typeName of held.clear()) routes.update(typeName, nowMs);
    this.#queries.clear();
    this.#nextQueryMs = Number.POSITIVE_INFINITY;
  }

  /** Queues queries for the types in use, because a new pyplexo node has appeared. */
  query(typeNames: Iterable<string>, nowMs: number): void {
    for (const typeName of typeNames) this.#queries.add(typeName);
    if (this.#queries.size === 0) return;
    this.#nextQueryMs = Math.min(this.#nextQueryMs, nowMs + this.#options.random() * queryPauseMs);
  }

  /** Cancels the query for a type, because another node has sent a preparation for it. */
  cancelQuery(typeName: string): void {
    this.#queries.delete(typeName);
  }

  /** Handles the proposal of a pyplexo node, which will keep the proposed address. */
  handleProposal(proposal: Proposal & { readonly address: number }, nowMs: number): void {
    const { typeName, address, ballot } = proposal;
    this.#hold(typeName, address, ballot.instanceId, nowMs);
    this.rounds.handleProposal(proposal, nowMs);
  }

  /**
   * Handles the promise of a pyplexo node. It arrives on the channel of proposals, and names the
   * address that the node holds, if any.
   */
  handlePromise(promise: PromiseMessage, nowMs: number): void {
    const { typeName, address } = promise;
    if (address !== undefined) this.#hold(typeName, address, undefined, nowMs);
    this.rounds.handlePromise(promise, nowMs);
  }

  wake(nowMs: number): void {
    this.rounds.wake(nowMs);
    if (this.#nextQueryMs > nowMs) return;
    const [typeName] = this.#queries;
    if (typeName !== undefined) {
      this.#queries.delete(typeName);
      this.#sendQuery(typeName, nowMs);
    }
    this.#nextQueryMs = this.#queries.size > 0 ? nowMs + queryPauseMs : Number.POSITIVE_INFINITY;
  }

  #hold(typeName: string, address: number, holder: bigint | undefined, nowMs: number): void {
    const { held, table, decisions, exchange, routes, emit } = this.#options;
    const { isNew, isSplit } = held.add(typeName, address);
    if (!isNew) return;
    if (isSplit) {
      emit({
        kind: "incident",
        reason: "pyplexo-split",
        message: `nodes of pyplexo hold different addresses for ${typeName}; all of them are used`,
        typeName,
        instanceId: holder,
      });
    }
    const epoch = table.get(typeName)?.epoch ?? 0n;
    const isRecord = decisions.adopt({ typeName, epoch, address, pyplexo: true }, nowMs);
    if (isRecord) exchange.publish(typeName, nowMs);
    routes.update(typeName, nowMs);
  }

  /** Asks all pyplexo nodes for their address of a type. */
  #sendQuery(typeName: string, nowMs: number): void {
    const { acceptor, instanceId, emit } = this.#options;
    const proposalId = acceptor.takeProposalId(typeName, nowMs);
    if (proposalId > proposalIdMax) return;
    const ballot = { proposalId, instanceId };
    emit({ kind: "send", message: { kind: "preparation", typeName, epoch: 0n, ballot } });
  }
}

/** Returns the heartbeat of a pyplexo node, which contains only its instance id. */
export function pyplexoHeartbeat(instanceId: bigint): Heartbeat {
  return {
    kind: "heartbeat",
    instanceId,
    intervalMs: 0,
    voter: false,
    hello: false,
    leaving: false,
    compact: false,
    talks: false,
    calls: false,
    watches: false,
    probes: false,
    digest: 0n,
    listeningDigest: 0n,
    listeningCount: 0,
    listening: [],
  };
}
