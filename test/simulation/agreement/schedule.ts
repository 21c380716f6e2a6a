/** Schedule: everything that happens to the nodes in one run. It is made from a seed before the run. */
import type { BallotOutput } from "../../../src/protocol/consensus/output.ts";
import type { LinkFaults } from "../../../src/testing/sim/link.ts";

/**
 * - `chaos`: anything may happen. Then the faults end.
 * - `calm`: no faults. The types are requested one after the other, each by one node.
 * - `start`: no faults. Up to 16 nodes start within a second, and use their types at once.
 * - `flood`: a forger fills the network with control messages of made-up types and nodes.
 */
export type ScheduleKind = "chaos" | "calm" | "start" | "flood";

export interface Schedule {
  readonly seed: number;
  readonly kind: ScheduleKind;
  /** The network in CIDR notation. */
  readonly network: string;
  /** The number of addresses available for types. The others are skipped. */
  readonly addressesMax: number;
  readonly typeNames: readonly string[];
  readonly nodes: readonly NodePlan[];
  /** The faults until `chaosMs`; `quietFaults` apply afterwards. */
  readonly chaosFaults: LinkFaults;
  readonly quietFaults: LinkFaults;
  readonly chaosMs: number;
  /** The events during the chaos, in any order. */
  readonly happenings: readonly Happening[];
  /** The types for which senders regularly send data messages. */
  readonly dataTypes: readonly string[];
  readonly dataEveryMs: number;
  readonly dataDelayMaxMs: number;
}

export interface NodePlan {
  readonly kind: "agreement" | "pyplexo";
  readonly intervalMs: number;
  readonly clockOffsetMs: number;
  readonly hearsItself: boolean;
  /** The first proposal id of the node. */
  readonly firstProposalId: bigint;
}

/**
 * The moment of an event at a node: 0 for at once, a number for after that many outputs, or a step of a
 * ballot, before other nodes can hear of it.
 */
export type Moment = number | BallotOutput["step"];

/** The events of a schedule. `node` is an index in its nodes. */
export type Happening =
  | { readonly kind: "start"; readonly atMs: number; readonly node: number }
  | {
      readonly kind: "crash";
      readonly atMs: number;
      readonly node: number;
      readonly moment: Moment;
    }
  /** Cuts all links of the node until the next merge. */
  | {
      readonly kind: "isolate";
      readonly atMs: number;
      readonly node: number;
      readonly moment: Moment;
    }
  | { readonly kind: "close"; readonly atMs: number; readonly node: number }
  | {
      readonly kind: "use";
      readonly atMs: number;
      readonly node: number;
      readonly typeName: string;
      readonly sends: boolean;
      readonly listens: boolean;
    }
  | {
      readonly kind: "release";
      readonly atMs: number;
      readonly node: number;
      readonly typeName: string;
    }
  | { readonly kind: "cut"; readonly atMs: number; readonly from: number; readonly to: number }
  | { readonly kind: "mend"; readonly atMs: number; readonly from: number; readonly to: number }
  | {
      readonly kind: "split";
      readonly atMs: number;
      readonly groups: readonly (readonly number[])[];
    }
  | { readonly kind: "merge"; readonly atMs: number }
  | { readonly kind: "faults"; readonly atMs: number; readonly faults: Partial<LinkFaults> }
  /** From now on, loses this share of all messages of one kind. */
  | {
      readonly kind: "hush";
      readonly atMs: number;
      readonly messages: "assignment" | "heartbeat";
      readonly share: number;
    }
  /** Sends `count` forged messages at once. */
  | { readonly kind: "forge"; readonly atMs: number; readonly count: number };
