/**
 * Checks whether this machine's firewall lets plexo's packets pass. One rule can prove that a
 * packet is dropped; only the complete rule set proves that it passes.
 */
import process from "node:process";
import type { Finding } from "../finding.ts";
import { type BlockingChain, blockingChainsOf } from "./blocking-chains.ts";
import { readLink } from "./link-devices.ts";
import type { Packet } from "./packet.ts";
import { type Gap, readRules } from "./read-rules.ts";
import { isUfw, remedyOf, remedyOn } from "./remedy.ts";
import { type Flow, flowsOf, type TrafficNeeds } from "./required-flows.ts";

const check = "firewall";
const uncheckedText = "Whether a firewall of this machine is in the way";

interface Obstacle {
  readonly packet: Packet;
  readonly barrier: BlockingChain;
}

export async function examineFirewall(
  needs: TrafficNeeds,
  platform: string = process.platform,
): Promise<readonly Finding[]> {
  const { networkInterface, port, tcp } = needs;
  if (platform !== "linux") {
    const wanted = tcp.flatMap(({ number, isWanted }) => (isWanted ? number : []));
    const evidence = "its rules are read on Linux only";
    return [
      {
        check,
        state: "unseen",
        text: uncheckedText,
        evidence,
        ...remedyOn(platform, port, wanted),
      },
    ];
  }
  const flows = flowsOf(needs);
  const link = await readLink(flows[0]?.packets[0]?.interface ?? networkInterface.name);
  const { tables, gaps } = await readRules(link.isBridge);
  const obstacles = new Map(
    flows.map((flow) => [
      flow,
      flow.packets.flatMap((packet) =>
        blockingChainsOf(packet, tables, link).map((barrier) => ({ packet, barrier })),
      ),
    ]),
  );
  return judge(obstacles, [...gaps, ...link.gaps], networkInterface.name, needs.isMesh);
}

function judge(
  obstacles: ReadonlyMap<Flow, readonly Obstacle[]>,
  gaps: readonly Gap[],
  via: string,
  isMesh = false,
): readonly Finding[] {
  const findings: Finding[] = [];
  const dropped = new Set<Flow | undefined>();
  const doubtful = new Map<Flow, readonly Obstacle[]>();
  const passing: Flow[] = [];
  for (const [flow, all] of obstacles) {
    const certain = all.filter(({ barrier }) => barrier.isCertain);
    if (all.length === 0) passing.push(flow);
    else if (dropped.has(flow.partOf)) continue;
    else if (certain.length > 0) {
      dropped.add(flow);
      findings.push(droppedFinding(flow, certain, via));
    } else doubtful.set(flow, all);
  }
  if (doubtful.size > 0) findings.push(doubtfulFinding(doubtful, via));
  if (gaps.length > 0) {
    const evidence = joined(gaps.map(({ why }) => why));
    const remedy = joined(gaps.map((gap) => gap.remedy));
    findings.push({ check, state: "unseen", text: uncheckedText, evidence, remedy });
  } else if (passing.length > 0) {
    const all = `${namesOf(passing)} on ${via}`;
    const what =
      passing.length === obstacles.size ? `${isMesh ? "a mesh" : "plexo"} on ${via}` : all;
    const evidence = `by the rules of nftables and iptables for IPv4: ${all}`;
    findings.push({ check, state: "ok", text: `The firewall allows ${what}`, evidence });
  }
  return findings;
}

function droppedFinding(flow: Flow, obstacles: readonly Obstacle[], via: string): Finding {
  // Keep the first packet for each chain: its remedy also helps the later ones.
  const distinct = obstacles.filter(
    ({ barrier }, index) =>
      index ===
      obstacles.findIndex(
        (other) => other.barrier.table === barrier.table && other.barrier.chain === barrier.chain,
      ),
  );
  const remedies = distinct.map(({ packet, barrier }) => remedyOf(packet, barrier));
  const commands = [...new Set(remedies.flatMap((each) => each.commands ?? []))];
  return {
    check,
    state: flow.isNeeded ? "wrong" : "note",
    text: `The firewall drops ${flow.name} on ${via}${flow.effect ? `: ${flow.effect}` : ""}`,
    evidence: joined(distinct.map(evidenceOf)),
    remedy: joined(remedies.map(({ remedy }) => remedy)),
    ...(commands.length > 0 && { commands }),
    ...(distinct[0] && { details: detailsOf(distinct[0]) }),
  };
}

function doubtfulFinding(flows: ReadonlyMap<Flow, readonly Obstacle[]>, via: string): Finding {
  const barriers = [...flows.values()].flat().map(({ barrier }) => barrier);
  const named = [...flows.keys()].filter(({ partOf }) => !(partOf && flows.has(partOf)));
  const places = [...new Set(barriers.map(placeOf))].join(" and ");
  const lists = barriers.map(({ table: { tool } }) =>
    tool === "nft" ? "see nft list ruleset" : `see ${tool}-save`,
  );
  return {
    check,
    state: "unseen",
    text: `Whether the firewall allows ${namesOf(named)} on ${via}`,
    evidence: `the outcome in ${places} depends on the sender, the group, a rate, or something that doctor does not evaluate`,
    remedy: joined(lists),
  };
}

function evidenceOf({ packet, barrier }: Obstacle): string {
  const replies = packet.stage === "reply" ? "for the replies, " : "";
  const place = placeOf(barrier);
  if (barrier.isPolicy) return `${replies}the policy of ${place}; no rule allows it`;
  const last = [...barrier.droppers].at(-1);
  return `${replies}a rule in ${last === barrier.chain ? "" : `chain ${last}, called from `}${place}`;
}

function placeOf({ table: { tool, family, name }, chain }: BlockingChain): string {
  if (tool === "nft") return `chain ${chain} of table ${family} ${name}`;
  return `chain ${chain} of ${tool}${name === "filter" ? "" : ` (table ${name})`}`;
}

function detailsOf({ packet, barrier }: Obstacle): NonNullable<Finding["details"]> {
  const { table, chain, isPolicy } = barrier;
  const family = table.tool === "nft" ? table.family : "iptables";
  return { ...packet, family, table: table.name, chain, isPolicy, isUfw: isUfw(barrier) };
}

function namesOf(flows: readonly Flow[]): string {
  return flows.map(({ name }) => name).join(", ");
}

function joined(texts: readonly string[]): string {
  return [...new Set(texts)].join("; ");
}
