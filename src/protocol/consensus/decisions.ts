/**
 * Applies decisions (records) from any source, like a Paxos learner, and passes the types that
 * still need a decision to the proposer.
 *
 * A type in use needs a first record. If types share an address, all but one must move, and each of
 * those needs a record of the next epoch.
 */
import type { Acceptor } from "./acceptor.ts";
import type { AddressSpace } from "./address-space.ts";
import type { Membership } from "./membership.ts";
import type { AgreementOutput } from "./output.ts";
import { chooseAddress } from "./probe-sequence.ts";
import { Proposer } from "./proposer.ts";
import { type AddressRecord, epochMax } from "./record.ts";
import type { RecordExchange } from "./record-exchange.ts";
import type { RecordTable } from "./record-table.ts";
import type { RefusalCounts } from "./refusal-counts.ts";
import type { Routes } from "./routes.ts";

/** The first node in line starts moving a type within this time. */
const moveMsMax = 50;

/**
 * How many nodes get their own heartbeat interval to move a type. All others share the next one.
 */
const rankMax = 4;

export interface DecisionsOptions {
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  readonly table: RecordTable;
  readonly membership: Membership;
  readonly acceptor: Acceptor;
  readonly exchange: RecordExchange;
  readonly routes: Routes;
  readonly refusals: RefusalCounts;
  readonly random: () => number;
  readonly heartbeatIntervalMs: number;
  /** Returns the addresses offered to pyplexo nodes for all types except this one. */
  readonly offeredExcept: (typeName: string) => Iterable<number>;
  readonly emit: (output: AgreementOutput) => void;
  /** Called when the type has a new record. */
  readonly changed: (typeName: string, nowMs: number) => void;
}

export class Decisions {
  /** Runs the ballots of this node. */
  readonly proposer: Proposer;
  readonly #options: DecisionsOptions;

  constructor(options: DecisionsOptions) {
    this.#options = options;
    const { instanceId, acceptor, membership, random, emit, exchange } = options;
    this.proposer = new Proposer({
      instanceId,
      acceptor,
      membership,
      random,
      emit,
      neededEpoch: (typeName) => this.neededEpoch(typeName),
      choose: (typeName) => this.choose(typeName),
      decide: (typeName, epoch, address, nowMs) => {
        this.adopt({ typeName, epoch, address, pyplexo: false }, nowMs);
        exchange.publish(typeName, nowMs);
      },
    });
  }

  /**
   * Applies a record if it is greater than the known one.
   * @returns Whether the record was applied.
   */
  adopt(record: AddressRecord, nowMs: number): boolean {
    const { table, acceptor, routes, refusals, emit, changed } = this.#options;
    const { typeName, epoch, address } = record;
    const addresses = [table.get(typeName)?.address ?? address, address];
    const holdersBefore = this.#holdersAt(addresses);
    const result = table.merge(record, routes.uses(typeName));
    if (result === "refused") refusals.count("record");
    if (result !== "adopted") return false;
    emit({ kind: "record", record });
    acceptor.discardDecided(typeName, epoch);
    routes.update(typeName, nowMs);
    // The record may displace or free other types: the holders of its old and new address, before
    // or after the change.
    const affected = new Set([typeName, ...holdersBefore, ...this.#holdersAt(addresses)]);
    for (const name of affected) this.reconcile(name, nowMs);
    changed(typeName, nowMs);
    return true;
  }

  /** The epoch that must be decided for a type; undefined if the type needs no decision. */
  neededEpoch(typeName: string): bigint | undefined {
    const { table, routes } = this.#options;
    const record = table.get(typeName);
    if (record === undefined) return routes.uses(typeName) ? 0n : undefined;
    // No epoch follows the last one, which only a forged record can have.
    const canMove = table.isDisplaced(typeName) && record.epoch < epochMax;
    return canMove ? record.epoch + 1n : undefined;
  }

  /** Starts a ballot if the type needs a decision, and cancels the ballot otherwise. */
  reconcile(typeName: string, nowMs: number): void {
    if (this.neededEpoch(typeName) === undefined) this.proposer.cancel(typeName, nowMs);
    else this.proposer.request(typeName, nowMs, this.#delayMs(typeName));
  }

  /** Chooses an address that no other type has or is about to get; undefined if there is none. */
  choose(typeName: string): number | undefined {
    const { space, table, offeredExcept } = this.#options;
    const taken = new Set([...this.proposer.proposedAddresses(), ...offeredExcept(typeName)]);
    return chooseAddress(
      typeName,
      space,
      (address) => table.isFree(address) && !taken.has(address),
    );
  }

  #holdersAt(addresses: readonly number[]): string[] {
    return addresses.flatMap((address) => this.#options.table.holderAt(address) ?? []);
  }

  /**
   * The delay before a ballot. A first address is needed at once. For a move, the nodes that use
   * the type start one heartbeat interval apart: if all started together on a busy host, they would
   * preempt each other's ballots.
   */
  #delayMs(typeName: string): number {
    const { table, random, heartbeatIntervalMs } = this.#options;
    if (table.get(typeName) === undefined) return 0;
    const rank = Math.min(this.#rankFor(typeName), rankMax);
    return rank === 0 ? random() * moveMsMax : (rank + random()) * heartbeatIntervalMs;
  }

  /** How many nodes may move a type before this node: the listeners with lower ids. */
  #rankFor(typeName: string): number {
    const { instanceId, membership, routes } = this.#options;
    const listeners = [...membership.listenersTo(typeName)];
    if (!routes.uses(typeName)) return Math.max(1, listeners.length);
    return listeners.filter((listener) => listener.instanceId < instanceId).length;
  }
}
