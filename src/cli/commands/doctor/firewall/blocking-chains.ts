/**
 * Evaluates all firewall tables for a packet, which must pass every base chain on its path.
 *
 * Source: nft(8), "Address families" and "Chains".
 */

import { ChainEvaluator, type Outcome } from "./chain-evaluator.ts";
import type { Link } from "./link-devices.ts";
import type { Packet, PacketView } from "./packet.ts";
import type { Chain, Table } from "./rule-types.ts";

/** A base chain that drops a packet, or may drop it. */
export interface BlockingChain extends Pick<Outcome, "droppers" | "path"> {
  readonly table: Table;
  readonly chain: string;
  /** Whether the chain's policy drops the packet, and not only its rules. */
  readonly isPolicy: boolean;
  readonly isCertain: boolean;
}

const hooks = {
  in: ["ingress", "prerouting", "input"],
  out: ["output", "postrouting", "egress"],
} as const;

/** The priority of connection tracking, at the hooks prerouting and output. */
const trackingPriority = -200;

interface BaseChain {
  readonly table: Table;
  readonly chain: Chain;
  /** Undefined if it is not known whether the packet reaches this chain. */
  readonly isReached: true | undefined;
  /** Whether the chain is evaluated for ARP, which unicast needs unless the address is cached. */
  readonly isArp: boolean;
}

/** The chains that drop the packet or may drop it; empty if the packet passes. */
export function blockingChainsOf(
  packet: Packet,
  tables: readonly Table[],
  link: Pick<Link, "isBridge" | "lower">,
): readonly BlockingChain[] {
  const barriers: BlockingChain[] = [];
  let mayBeRewritten = false;
  let mayBeUntracked = false;
  for (const baseChain of baseChainsOf(packet, tables, link)) {
    const { table, chain, isReached } = baseChain;
    const evaluator: ChainEvaluator = new ChainEvaluator(
      table,
      viewOf(packet, baseChain, mayBeUntracked),
    );
    const { verdicts, droppers, path } = evaluator.evaluate(chain);
    mayBeRewritten ||= evaluator.mayBeRewritten;
    mayBeUntracked ||= evaluator.mayBeUntracked;
    const isPolicy = verdicts.has("return") && chain.policy === "drop";
    if (!isPolicy && !verdicts.has("drop")) continue;
    const mayPass = verdicts.has("accept") || (verdicts.has("return") && !isPolicy);
    const isCertain = !mayPass && isReached === true && !mayBeRewritten;
    barriers.push({ table, chain: chain.name, isPolicy, isCertain, droppers, path });
  }
  return barriers;
}

/** The base chains on the packet's path, in order. */
function baseChainsOf(
  packet: Packet,
  tables: readonly Table[],
  link: Pick<Link, "isBridge" | "lower">,
): readonly BaseChain[] {
  const baseChains = tables.flatMap((table) =>
    [...table.chains.values()].flatMap((chain): readonly BaseChain[] => {
      const isReached = reaches(packet, table, chain, link);
      if (isReached === false) return [];
      const own = table.family === "arp" ? [] : [{ table, chain, isReached, isArp: false }];
      const seesArp = ["arp", "bridge", "netdev"].includes(table.family);
      if (!seesArp || packet.group !== undefined) return own;
      return [...own, { table, chain, isReached: undefined, isArp: true }];
    }),
  );
  const indexOf = ({ chain }: BaseChain): number =>
    hooks[packet.way].findIndex((hook) => hook === chain.hook);
  return baseChains.sort(
    (a, b) => indexOf(a) - indexOf(b) || (a.chain.priority ?? 0) - (b.chain.priority ?? 0),
  );
}

function reaches(
  packet: Packet,
  { family }: Table,
  { hook, type, devices }: Chain,
  { isBridge, lower }: Pick<Link, "isBridge" | "lower">,
): boolean | undefined {
  if (family === "ip6" || !hooks[packet.way].some((each) => each === hook)) return false;
  if (family === "bridge") return isBridge ? undefined : false;
  if (hook === "ingress" || hook === "egress") {
    const has = (name: string): boolean | undefined =>
      devices?.some((each) =>
        each.endsWith("*") ? name.startsWith(each.slice(0, -1)) : each === name,
      );
    return has(packet.interface) || (lower.some(has) ? undefined : has(packet.interface));
  }
  // Only the first packet of a tracked connection reaches a nat chain.
  if (type === "nat") return packet.stage === undefined ? undefined : false;
  return family === "ip" || family === "inet" || undefined;
}

function viewOf(packet: Packet, baseChain: BaseChain, mayBeUntracked: boolean): PacketView {
  const { table, chain, isReached, isArp } = baseChain;
  const { hook, priority = 0 } = chain;
  const isAtDevice = hook === "ingress" || hook === "egress";
  const isBelow = table.family === "bridge" || (isAtDevice && isReached === undefined);
  const isEarly = (hook === "prerouting" || hook === "output") && priority <= trackingPriority;
  return {
    packet: isArp ? "arp" : packet,
    tracking: isBelow || isAtDevice || isEarly ? "unknown" : mayBeUntracked ? "optional" : "on",
    isBelow,
  };
}
