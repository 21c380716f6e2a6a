/** The options of the address agreement, with their defaults and ranges. */
import { UsageError } from "../../util/errors.ts";
import type { AddressSpace } from "./address-space.ts";

export interface AgreementOptions {
  /** Random, new at every start, and not 0. A node's promises are valid only for this id. */
  readonly instanceId: bigint;
  readonly space: AddressSpace;
  /** Returns numbers from 0 to below 1. */
  readonly random: () => number;
  /**
   * The first proposal id. pyplexo nodes start at the time in ns since 1970 and reject lower ids,
   * so pass that time if the network may have pyplexo nodes.
   */
  readonly firstProposalId: bigint;
  /**
   * The interval between heartbeats, from 10 to 3,600,000. Default: 1,000. It grows to 10 ms per
   * node if that is longer, by default above 100 nodes.
   */
  readonly heartbeatIntervalMs?: number | undefined;
  /**
   * Whether a pattern matches a type. Nodes listen to patterns as they do to types; patterns contain
   * `*` or `>`. Default: never.
   */
  readonly matches?: (pattern: string, typeName: string) => boolean;
  /** Whether this node is passive, so that senders need not wait for it. Default: never. */
  readonly watches?: () => boolean;
  /** Whether this node ignores invitations to the group for control messages. Default: never. */
  readonly declines?: () => boolean;
  readonly limits?: AgreementLimits | undefined;
}

export interface AgreementLimits {
  /** The maximum number of tracked nodes. Further nodes are ignored. Default: 4,096. */
  readonly nodesMax?: number | undefined;
  /** The maximum number of replies to ballots per second. Default: 5,000. */
  readonly answersPerSecondMax?: number | undefined;
  /**
   * The maximum number of type names in a heartbeat. The next one continues the list. Default: 64.
   */
  readonly namesPerHeartbeat?: number | undefined;
}

/** The range of each option. All must be integers. */
const bounds = {
  heartbeatIntervalMs: { min: 10, max: 3_600_000 },
  nodesMax: { min: 1, max: 65_536 },
  answersPerSecondMax: { min: 1, max: 1_000_000 },
  namesPerHeartbeat: { min: 1, max: 256 },
} as const;

/** @throws {UsageError} if an option is not an integer within its range. */
export function withDefaults({ heartbeatIntervalMs = 1_000, limits = {} }: AgreementOptions): {
  readonly heartbeatIntervalMs: number;
} & { readonly [name in keyof AgreementLimits]-?: number } {
  const { nodesMax = 4_096, answersPerSecondMax = 5_000, namesPerHeartbeat = 64 } = limits;
  const all = { heartbeatIntervalMs, nodesMax, answersPerSecondMax, namesPerHeartbeat };
  for (const [name, { min, max }] of Object.entries(bounds)) {
    const value = all[name as keyof typeof all];
    if (Number.isInteger(value) && value >= min && value <= max) continue;
    throw new UsageError(`${name} is ${value}; it must be a whole number from ${min} to ${max}`, {
      details: { [name]: value, min, max },
    });
  }
  return all;
}
