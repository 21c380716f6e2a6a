/**
 * Legacy meetings: counts how often agreement nodes use the addresses that pyplexo's nodes have for a
 * type.
 */
import type { AgreementHost } from "./agreement-host.ts";
import type { LegacyNode } from "./legacy-node.ts";

export interface LegacyMeetings {
  /**
   * The number of uses of a type by an agreement node, times the addresses that pyplexo's nodes have
   * for it.
   */
  readonly legacyHeld: number;
  /** The number of these that send and listen at the address. */
  readonly legacyMet: number;
}

export function legacyMeetings(
  hosts: readonly AgreementHost[],
  nodes: readonly LegacyNode[],
): LegacyMeetings {
  const held = nodes.flatMap((node) => [...node.held]);
  let [legacyHeld, legacyMet] = [0, 0];
  for (const { running } of hosts) {
    for (const [typeName, address] of held) {
      const use = running?.uses.get(typeName);
      if (use === undefined) continue;
      const { send = [], listen = [] } = running?.routes.get(typeName) ?? {};
      const meets =
        (!use.sends || send.includes(address)) && (!use.listens || listen.includes(address));
      legacyHeld += 1;
      if (meets) legacyMet += 1;
    }
  }
  return { legacyHeld, legacyMet };
}
