/**
 * pyplexo meetings: counts how often agreement nodes use the addresses that pyplexo's nodes have for a
 * type.
 */
import type { AgreementHost } from "./agreement-host.ts";
import type { PyplexoNode } from "./pyplexo-node.ts";

export interface PyplexoMeetings {
  /**
   * The number of uses of a type by an agreement node, times the addresses that pyplexo's nodes have
   * for it.
   */
  readonly pyplexoHeld: number;
  /** The number of these that send and listen at the address. */
  readonly pyplexoMet: number;
}

export function pyplexoMeetings(
  hosts: readonly AgreementHost[],
  nodes: readonly PyplexoNode[],
): PyplexoMeetings {
  const held = nodes.flatMap((node) => [...node.held]);
  let [pyplexoHeld, pyplexoMet] = [0, 0];
  for (const { running } of hosts) {
    for (const [typeName, address] of held) {
      const use = running?.uses.get(typeName);
      if (use === undefined) continue;
      const { send = [], listen = [] } = running?.routes.get(typeName) ?? {};
      const meets =
        (!use.sends || send.includes(address)) && (!use.listens || listen.includes(address));
      pyplexoHeld += 1;
      if (meets) pyplexoMet += 1;
    }
  }
  return { pyplexoHeld, pyplexoMet };
}
