/**
 * Parses the output of `nft list ruleset`.
 *
 * Source: libnftables-json(5). The JSON of nft 1.0.6 lacks the devices of a chain, and has arbitrary
 * text for the flags of a table, so these two come from the text form.
 */
import type { Chain, Rule, Statement, Table } from "./rule-types.ts";

interface Named {
  readonly family: string;
  readonly table: string;
  readonly name: string;
}

interface NamedSet extends Named {
  readonly flags?: unknown;
  readonly elem?: unknown;
}

interface Entry {
  readonly table?: Omit<Named, "table">;
  readonly chain?: Named & Pick<Chain, "hook" | "type" | "policy"> & { readonly prio?: number };
  readonly rule?: Omit<Named, "name"> & { readonly chain: string; readonly expr?: Rule };
  readonly set?: NamedSet;
  readonly map?: NamedSet;
}

export interface Listing {
  /** The output of `nft --json list ruleset`. */
  readonly json: string;
  /** The output of `nft --terse list ruleset`. */
  readonly text: string;
}

/** The active tables; undefined if the listing cannot be parsed. */
export function tablesOfNftables({ json, text }: Listing): readonly Table[] | undefined {
  const entries = entriesOf(json);
  if (entries === undefined) return undefined;
  const byTable = new Map<string, Entry[]>();
  for (const entry of entries) {
    const { table, chain, rule, set, map } = entry;
    if (table !== undefined) byTable.set(`${table.family} ${table.name}`, []);
    const part = chain ?? rule ?? set ?? map;
    if (part !== undefined) byTable.get(`${part.family} ${part.table}`)?.push(entry);
  }
  const blocks = text.split(/^table /m);
  return entries.flatMap(({ table }) => {
    if (table === undefined) return [];
    const key = `${table.family} ${table.name}`;
    const block = blocks.find((each) => each.startsWith(`${key} {`)) ?? "";
    if (/^\tflags .*\bdormant\b/m.test(block)) return [];
    const chains = chainsOf(byTable.get(key) ?? [], block);
    return { family: table.family, name: table.name, tool: "nft", chains } as const;
  });
}

function entriesOf(json: string): readonly Entry[] | undefined {
  try {
    // "as": the format is given by libnftables-json(5).
    const { nftables } = JSON.parse(json) as { readonly nftables?: readonly Entry[] };
    return Array.isArray(nftables) ? nftables : undefined;
  } catch {
    // Older versions print the extensions of iptables as text into the JSON.
    return undefined;
  }
}

function chainsOf(entries: readonly Entry[], block: string): ReadonlyMap<string, Chain> {
  const sets = constantSetsOf(entries);
  const chains = new Map<string, Chain & { readonly rules: Rule[] }>();
  for (const { chain } of entries) {
    if (chain === undefined) continue;
    const { name, hook, type, policy, prio: priority } = chain;
    const devices = hook === "ingress" || hook === "egress" ? devicesOf(name, block) : undefined;
    chains.set(name, { name, hook, type, policy, priority, devices, rules: [] });
  }
  for (const { rule } of entries) {
    if (rule === undefined) continue;
    const statements = (rule.expr ?? [{}]).map((each) => withElements(each ?? {}, sets));
    chains.get(rule.chain)?.rules.push(statements);
  }
  return chains;
}

function devicesOf(chain: string, block: string): readonly string[] | undefined {
  const body = block.split(/^\tchain /m).find((each) => each.startsWith(`${chain} {`)) ?? "";
  const [, one, several] = /^\t\ttype .* (?:device (\S+)|devices = \{ (.*?) \})/m.exec(body) ?? [];
  return (one ?? several)?.split(", ").map((name) => name.replaceAll('"', ""));
}

/** The elements of the sets and maps that neither packets nor time change, by `@name`. */
function constantSetsOf(entries: readonly Entry[]): ReadonlyMap<unknown, unknown> {
  const sets = new Map<unknown, unknown>();
  for (const { set, map } of entries) {
    const { name, flags, elem = [] } = set ?? map ?? {};
    if (name !== undefined && !/dynamic|timeout/.test(String(flags))) sets.set(`@${name}`, elem);
  }
  // nft 1.0.6 does not print the flag "dynamic".
  for (const statement of entries.flatMap(({ rule }) => rule?.expr ?? [])) {
    // "as": the format is given by libnftables-json(5).
    const { set, map } = (statement ?? {}) as Record<string, Statement | undefined>;
    sets.delete(set?.["set"] ?? map?.["map"]);
  }
  return sets;
}

function withElements(statement: Statement, sets: ReadonlyMap<unknown, unknown>): Statement {
  // "as": the format is given by libnftables-json(5).
  const { match, vmap } = statement as Record<string, Statement | undefined>;
  const set = sets.get(match?.["right"] ?? vmap?.["data"]);
  if (set === undefined) return statement;
  return match ? { match: { ...match, right: { set } } } : { vmap: { ...vmap, data: { set } } };
}
