/**
 * Reads the firewall rules of Linux, and names every part that could not be read.
 *
 * The kernel has two independent rule sets: nftables, which iptables-nft also writes, and the legacy
 * tables. No command shows both.
 */
import { existsSync, readFileSync } from "node:fs";
import { type Output, outputOf } from "../command-output.ts";
import { tablesOfIptables } from "./parse-iptables.ts";
import { tablesOfNftables } from "./parse-nftables.ts";
import type { Chain, Rule, Table } from "./rule-types.ts";

/** A filter that may drop packets, but could not be read. */
export interface Gap {
  readonly why: string;
  readonly remedy: string;
}

export interface Rules {
  readonly tables: readonly Table[];
  readonly gaps: readonly Gap[];
}

const asRoot = "run plexo doctor as root";

/** @param isBridge Whether the rules for bridges matter. */
export async function readRules(isBridge: boolean): Promise<Rules> {
  const parts = await Promise.all([readNftables(), readLegacy()]);
  const gaps = parts.flatMap((part) => part.gaps);
  if (readProc("self/net/arp_tables_names").text) {
    gaps.push({ why: "legacy arptables is in use", remedy: "see arptables-legacy -L" });
  }
  if (isBridge && /^ebtable_/m.test(readProc("modules").text ?? "")) {
    gaps.push({ why: "legacy ebtables is loaded", remedy: "see ebtables-legacy -L" });
  }
  return { tables: parts.flatMap((part) => part.tables), gaps };
}

async function readNftables(): Promise<Rules> {
  const [json, text, saved] = await Promise.all([
    outputOf("nft", ["--json", "list", "ruleset"]),
    outputOf("nft", ["--terse", "list", "ruleset"]),
    readIptables("iptables-nft"),
  ]);
  // nft leaves out what it cannot decode, and still succeeds.
  const error = /^.*\bError\b.*$/m.exec(json.warnings ?? "")?.[0];
  const tables =
    json.text === undefined || text.text === undefined || error !== undefined
      ? undefined
      : tablesOfNftables({ json: json.text, text: text.text });
  if (tables !== undefined) {
    return { tables: tables.map((table) => withExtensionRules(table, saved.tables)), gaps: [] };
  }
  const why = json.why ?? text.why ?? `nft: ${error ?? "its JSON is not understood"}`;
  return { tables: saved.tables, gaps: [gapOf(why, "nftables")] };
}

async function readLegacy(): Promise<Rules> {
  const { text, why = "" } = readProc("self/net/ip_tables_names");
  if (text === undefined) return { tables: [], gaps: [{ why, remedy: asRoot }] };
  if (text === "") return { tables: [], gaps: [] };
  const { tables, gaps } = await readIptables("iptables-legacy");
  const names = text.trim().split("\n");
  const missing = names.filter((name) => !tables.some((table) => table.name === name));
  if (missing.length === 0 || gaps.length > 0) return { tables, gaps };
  return {
    tables,
    gaps: [gapOf(`iptables does not list table ${missing.join(", ")}`, "iptables")],
  };
}

/** Plain `iptables` is one of the two variants, and on some systems the only command. */
async function readIptables(variant: "iptables-nft" | "iptables-legacy"): Promise<Rules> {
  const plain = await outputOf("iptables-save", ["--version"]);
  const isPlain = plain.text?.includes("nf_tables") === (variant === "iptables-nft");
  const tool = isPlain ? "iptables" : variant;
  const { text, why = "" } = await outputOf(`${tool}-save`, []);
  if (text === undefined) return { tables: [], gaps: [gapOf(why, variant)] };
  return { tables: tablesOfIptables(text, tool), gaps: [] };
}

/**
 * Takes the rules with iptables extensions from `saved`, because nft shows only the names of
 * extensions. All other rules stay as nft lists them: iptables-save 1.8.9 prints
 * `udp dport { 5, 6 } drop` as `-p udp -j DROP`.
 */
function withExtensionRules(table: Table, saved: readonly Table[]): Table {
  const twin = saved.find(({ family, name }) => family === table.family && name === table.name);
  if (twin === undefined) return table;
  const chains = [...table.chains].map(([name, chain]): [string, Chain] => {
    const { rules = [] } = twin.chains.get(name) ?? {};
    if (rules.length !== chain.rules.length) return [name, chain];
    const ruleOf = (rule: Rule, index: number): Rule =>
      rule.some((statement) => Object.hasOwn(statement, "xt")) ? (rules[index] ?? rule) : rule;
    return [name, { ...chain, rules: chain.rules.map(ruleOf) }];
  });
  return { ...table, tool: twin.tool, chains: new Map(chains) };
}

function gapOf(why: string, program: string): Gap {
  if (/permi|root/i.test(why)) return { why, remedy: asRoot };
  const isMissing = why.startsWith("there is no command");
  return { why, remedy: isMissing ? `install ${program}` : `check the rules with ${program}` };
}

/** Empty if the kernel lacks the file, and so the feature. */
function readProc(name: string): Output {
  try {
    return { text: readFileSync(`/proc/${name}`, "latin1") };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const isLacking = code === "ENOENT" && existsSync("/proc/self/net");
    return isLacking ? { text: "" } : { why: `cannot read /proc/${name} (${code})` };
  }
}
