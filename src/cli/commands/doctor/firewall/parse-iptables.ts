/**
 * Parses the output of `iptables-save` into the rule format of nftables.
 *
 * Source: iptables(8), iptables-extensions(8). An unknown option becomes a condition that may or
 * may not match.
 */
import type { Chain, Rule, Statement, Table } from "./rule-types.ts";

const hookOf: ReadonlyMap<string, string> = new Map([
  ["PREROUTING", "prerouting"],
  ["INPUT", "input"],
  ["OUTPUT", "output"],
  ["POSTROUTING", "postrouting"],
]);

/** Source: nft(8), "Standard priority names". After routing, nat has 100. */
const priorityOf: ReadonlyMap<string, number> = new Map([
  ["raw", -300],
  ["mangle", -150],
  ["nat", -100],
  ["security", 50],
]);

/** Non-terminating targets that change no field that is evaluated here. */
const neutralTargets: ReadonlySet<string> = new Set(
  "AUDIT CHECKSUM CLASSIFY CONNMARK DSCP LOG MARK NFLOG SET TCPMSS TOS TRACE".split(" "),
);

const statementOfTarget: ReadonlyMap<string, string> = new Map([
  ..."ACCEPT DROP MASQUERADE NOTRACK REJECT RETURN SNAT"
    .split(" ")
    .map((target) => [target, target.toLowerCase()] as const),
  ["CT", "notrack"],
  ["NFQUEUE", "queue"],
]);

/** Modules that match only by their options. */
const plainModules: ReadonlySet<string> = new Set(
  "addrtype comment conntrack multiport pkttype state tcp udp".split(" "),
);

const unknown: Statement = { xt: { type: "match" } };

/** Omits the tables that iptables reports as incomplete. */
export function tablesOfIptables(text: string, tool: Table["tool"]): readonly Table[] {
  const tables: Table[] = [];
  let chains = new Map<string, Chain & { readonly rules: Rule[] }>();
  let table = "";
  for (const line of text.split("\n")) {
    if (line.startsWith("*")) {
      table = line.slice(1);
      chains = new Map();
    } else if (line.startsWith(":")) {
      const [name = "", policy = ""] = line.slice(1).split(" ");
      chains.set(name, { ...placeOf(table, name), name, policy: policy.toLowerCase(), rules: [] });
    } else if (line.startsWith("-A ")) {
      const [, chain = "", ...words] = (line.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? []).values();
      chains.get(chain)?.rules.push(statementsOf(words));
    } else if (line === "COMMIT" && !text.includes(`# Table \`${table}' `)) {
      tables.push({ family: "ip", name: table, tool, chains });
    }
  }
  return tables;
}

function placeOf(table: string, chain: string): Pick<Chain, "hook" | "type" | "priority"> {
  const hook = hookOf.get(chain);
  const isLate = table === "nat" && (hook === "input" || hook === "postrouting");
  const priority = isLate ? 100 : (priorityOf.get(table) ?? 0);
  return { hook, type: table === "nat" ? "nat" : "filter", priority };
}

function statementsOf(words: readonly string[]): Rule {
  const statements: Statement[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const isNegated = words[index] === "!";
    if (isNegated) index += 1;
    const [option = "", ...values] = words.slice(index, index + 3);
    // The remaining words belong to the target.
    if (option === "-j" || option === "-g") return [...statements, ...verdictOf(option, values)];
    // A comment without spaces has no quotes, and may look like an option.
    if (option === "--comment") index += 1;
    else if (option === "-m" && plainModules.has(values[0] ?? "")) index += 1;
    else if (option.startsWith("-")) {
      const [left, right] = comparisonOf(option, values) ?? [];
      const op = isNegated ? "!=" : "==";
      statements.push(left === undefined ? unknown : { match: { op, left, right } });
    }
  }
  return statements;
}

function verdictOf(option: string, [target = ""]: readonly string[]): Rule {
  if (option === "-g") return [{ goto: { target } }];
  if (neutralTargets.has(target)) return [];
  const kind = statementOfTarget.get(target);
  return [kind === undefined ? { jump: { target } } : { [kind]: null }];
}

function comparisonOf(
  option: string,
  [value = "", second = ""]: readonly string[],
): readonly [left: Statement, right: unknown] | undefined {
  const list = value.toLowerCase().split(",");
  switch (option) {
    case "-p":
      return [{ meta: { key: "l4proto" } }, value];
    case "-i":
    case "-o":
      return [{ meta: { key: `${option.slice(1)}ifname` } }, value.replace(/\+$/, "*")];
    case "-s":
    case "-d": {
      const [addr, len = "32"] = value.split("/");
      const field = `${option.slice(1)}addr`;
      return [{ payload: { protocol: "ip", field } }, { prefix: { addr, len: Number(len) } }];
    }
    case "--sport":
    case "--sports":
    case "--dport":
    case "--dports":
      return [
        { payload: { protocol: "th", field: option.slice(2, 7) } },
        { set: list.map(portsOf) },
      ];
    case "--tcp-flags": {
      const flags = { payload: { protocol: "tcp", field: "flags" } };
      return [{ "&": [flags, flagsOf(value)] }, flagsOf(second)];
    }
    case "--state":
    case "--ctstate":
      // DNAT and SNAT are not real states. They match only after a rule has translated the packet.
      return [{ ct: { key: "state" } }, { set: list.filter((each) => !each.endsWith("nat")) }];
    case "--dst-type":
      return [{ fib: { result: "type", flags: "daddr" } }, { set: list }];
    case "--pkt-type":
      return [{ meta: { key: "pkttype" } }, value === "unicast" ? "host" : value];
    default:
      return undefined;
  }
}

function portsOf(text: string): unknown {
  const [first, last = first] = text.split(":");
  return { range: [first, last] };
}

function flagsOf(text: string): unknown {
  return { "|": text === "NONE" ? [] : text.toLowerCase().split(",") };
}
