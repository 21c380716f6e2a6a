/**
 * AgreementHost: a simulated host. It runs one agreement at a time, and a new one after each restart.
 */
import type { AddressSpace } from "../../../src/protocol/consensus/address-space.ts";
import { AddressAgreement } from "../../../src/protocol/consensus/agreement.ts";
import type { ControlMessage } from "../../../src/protocol/consensus/messages/message.ts";
import type { AgreementOutput, RouteOutput } from "../../../src/protocol/consensus/output.ts";
import type { AddressRecord } from "../../../src/protocol/consensus/record.ts";
import type { Use } from "../../../src/protocol/consensus/routes.ts";
import type { Random } from "../../../src/testing/random.ts";
import type { SimNode } from "../../../src/testing/sim/sim-node.ts";
import type { Moment, NodePlan } from "./schedule.ts";

export type Place = SimNode<ControlMessage, AgreementOutput>;

/** The limits of an agreement. During a flood they are low, so that they are reached. */
export function limitsFor(isFlooded: boolean): {
  readonly nodesMax: number;
  readonly answersPerSecondMax: number;
} {
  return isFlooded
    ? { nodesMax: 32, answersPerSecondMax: 200 }
    : { nodesMax: 4_096, answersPerSecondMax: 5_000 };
}

export interface AgreementHostOptions {
  readonly plan: NodePlan;
  readonly place: Place;
  readonly space: AddressSpace;
  readonly random: Random;
  readonly isFlooded: boolean;
}

/** A running agreement, with the outputs that its owner would remember. */
export interface Running {
  readonly agreement: AddressAgreement;
  readonly instanceId: bigint;
  readonly startedAtMs: number;
  readonly uses: Map<string, Use>;
  readonly routes: Map<string, RouteOutput>;
  readonly records: Map<string, AddressRecord>;
  voters: readonly bigint[];
}

export class AgreementHost {
  readonly plan: NodePlan;
  readonly place: Place;
  /** Undefined while no agreement is running. */
  running: Running | undefined;
  readonly #options: AgreementHostOptions;
  #awaited: { moment: Moment; readonly happen: () => void } | undefined;

  constructor(options: AgreementHostOptions) {
    this.#options = options;
    this.plan = options.plan;
    this.place = options.place;
  }

  /** Starts a new agreement, which knows nothing about earlier ones. */
  start(networkMs: number): void {
    const { plan, place, space, random, isFlooded } = this.#options;
    const instanceId = this.#newInstanceId();
    const agreement = new AddressAgreement({
      instanceId,
      space,
      random: () => random.fraction(),
      firstProposalId: plan.firstProposalId,
      heartbeatIntervalMs: plan.intervalMs,
      limits: limitsFor(isFlooded),
    });
    this.#awaited = undefined;
    this.running = {
      agreement,
      instanceId,
      startedAtMs: networkMs,
      uses: new Map(),
      routes: new Map(),
      records: new Map(),
      voters: [],
    };
    place.start(agreement);
    place.act((nowMs) => agreement.start(nowMs));
  }

  crash(): void {
    this.running = undefined;
    this.#awaited = undefined;
    this.place.crash();
  }

  /** Calls `happen` at a certain moment of this host, or never if that moment does not come. */
  when(moment: Moment, happen: () => void): void {
    if (moment === 0) happen();
    else this.#awaited = { moment, happen };
  }

  /** Cancels a call that still waits for its moment. */
  expectNothing(): void {
    this.#awaited = undefined;
  }

  /** Notes that an output was performed. This may be the moment that `when` waits for. */
  hasPerformed(output: AgreementOutput): void {
    const awaited = this.#awaited;
    if (awaited === undefined) return;
    if (typeof awaited.moment === "number") {
      awaited.moment -= 1;
      if (awaited.moment > 0) return;
    } else if (output.kind !== "ballot" || output.step !== awaited.moment) return;
    this.#awaited = undefined;
    awaited.happen();
  }

  close(): void {
    const { running } = this;
    if (running === undefined) return;
    this.place.act((nowMs) => running.agreement.close(nowMs));
    this.crash();
  }

  use(typeName: string, use: Use): void {
    const { running } = this;
    if (running === undefined) return;
    running.uses.set(typeName, use);
    this.place.act((nowMs) => running.agreement.use(typeName, use, nowMs));
  }

  release(typeName: string): void {
    const { running } = this;
    if (running === undefined) return;
    running.uses.delete(typeName);
    this.place.act((nowMs) => running.agreement.release(typeName, nowMs));
  }

  #newInstanceId(): bigint {
    return this.#options.random.uint64() | 1n;
  }
}
