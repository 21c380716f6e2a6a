/**
 * Evaluates a firewall chain, and the chains that it calls, for a partly known packet.
 *
 * A rule may depend on the sender, on a rate or on an unsupported expression. The evaluation then
 * follows both branches, so the result contains every possible verdict. Source:
 * libnftables-json(5).
 */
import { type Match, type MatchResult, matches } from "./match-condition.ts";
import type { PacketView } from "./packet.ts";
import type { Chain, Rule, Statement, Table } from "./rule-types.ts";

/** `next` continues with the next rule; `return` continues after the chain. */
type Verdict = "accept" | "drop" | "return" | "next";

export interface Outcome {
  readonly verdicts: ReadonlySet<Verdict>;
  /** The chains with a rule that may drop the packet. */
  readonly droppers: ReadonlySet<string>;
  /** The chains that the packet enters unless an earlier rule decides, in order. */
  readonly path: ReadonlySet<string>;
}

const verdictOf: ReadonlyMap<string, Verdict> = new Map([
  ["accept", "accept"],
  ["masquerade", "accept"],
  ["snat", "accept"],
  ["drop", "drop"],
  ["reject", "drop"],
  ["return", "return"],
  ["continue", "next"],
]);

const anyVerdict: readonly Verdict[] = ["accept", "drop", "return", "next"];

/** Statements that neither match nor decide. */
const neutral: ReadonlySet<string> = new Set(["counter", "log", "last", "ct helper", "flow"]);

/** Statements whose match depends on earlier packets. */
const stateful: ReadonlySet<string> = new Set([
  "limit",
  "quota",
  "ct count",
  "meter",
  "set",
  "map",
]);

/** The fields that `mangle` may set without affecting the conditions evaluated here. */
const harmless = /"key":"(?:mark|priority|nftrace|secmark|label)"|"field":"dscp"|"maxseg"/;

interface VerdictMap {
  readonly key: unknown;
  /** The elements, or the name of a map that can change. */
  readonly data: string | { readonly set: readonly (readonly [unknown, Statement])[] };
}

export class ChainEvaluator {
  /**
   * Whether a rule may have changed or redirected the packet, so that later rules see a different
   * one.
   */
  mayBeRewritten = false;
  /** Whether a rule may have exempted the packet from connection tracking. */
  mayBeUntracked = false;
  readonly #table: Table;
  readonly #view: PacketView;
  /** A cache, because many rules may call one chain. */
  readonly #outcomes = new Map<Chain, Outcome>();

  constructor(table: Table, view: PacketView) {
    this.#table = table;
    this.#view = view;
  }

  evaluate(chain: Chain): Outcome {
    const known = this.#outcomes.get(chain);
    if (known !== undefined) return known;
    const verdicts = new Set<Verdict>(["next"]);
    const outcome = { verdicts, droppers: new Set<string>(), path: new Set([chain.name]) };
    for (const rule of chain.rules) {
      const [applies, verdict] = this.#evaluateRule(rule);
      if (verdict === undefined) continue;
      const result = this.#decide(verdict, chain);
      if (applies) verdicts.delete("next");
      for (const each of result.verdicts) verdicts.add(each);
      for (const name of result.droppers) outcome.droppers.add(name);
      if (applies) for (const name of result.path) outcome.path.add(name);
      if (!verdicts.has("next")) break;
    }
    if (verdicts.delete("next")) verdicts.add("return");
    this.#outcomes.set(chain, outcome);
    return outcome;
  }

  /** Whether the rule applies, and its verdict if it may apply and has one. */
  #evaluateRule(rule: Rule): readonly [MatchResult, Statement?] {
    let applies: MatchResult = true;
    for (const statement of rule) {
      const answer = this.#evaluateStatement(statement);
      if (answer === "decides") return [applies, statement];
      if (answer === false) return [false];
      applies = answer && applies;
    }
    return [applies];
  }

  #evaluateStatement(statement: Statement): MatchResult | "decides" {
    const [kind, value] = kindOf(statement);
    // "as": the format is given by libnftables-json(5).
    const { type, key } = (value ?? {}) as { readonly type?: string; readonly key?: unknown };
    if (kind === "match") return matches(value as Match, this.#view);
    if (kind === "notrack") this.mayBeUntracked = true;
    if (neutral.has(kind) || kind === "notrack") return true;
    if (kind === "mangle" && harmless.test(JSON.stringify(key))) return true;
    // Such a rule applies only to IPv6, although nft does not list that condition.
    if (kind === "reject" && type === "icmpv6") return false;
    return stateful.has(kind) || (kind === "xt" && type === "match") ? undefined : "decides";
  }

  #decide(statement: Statement, chain: Chain): Outcome {
    const [kind, value] = kindOf(statement);
    const verdict = verdictOf.get(kind);
    if (verdict !== undefined) return outcomeOf([verdict], chain);
    // "as": the format is given by libnftables-json(5).
    if (kind === "vmap") return this.#lookUp(value as VerdictMap, chain);
    const isCall = kind === "jump" || kind === "goto";
    const target = isCall && this.#table.chains.get((value as { readonly target: string }).target);
    if (!target) {
      if (kind !== "queue") this.mayBeRewritten = true;
      return outcomeOf(anyVerdict, chain);
    }
    const outcome = this.evaluate(target);
    if (kind === "goto") return outcome;
    const verdicts = [...outcome.verdicts].map((each) => (each === "return" ? "next" : each));
    return { ...outcome, verdicts: new Set(verdicts) };
  }

  #lookUp({ key, data }: VerdictMap, chain: Chain): Outcome {
    if (typeof data === "string") return this.#decide({}, chain);
    // The element "*" applies only if no other does.
    const elements = data.set.toSorted(([a], [b]) => Number(a === "*") - Number(b === "*"));
    const rules = elements.map(([element, verdict]) => ({
      applies: matches({ op: "==", left: key, right: { set: [element] } }, this.#view),
      verdict,
    }));
    const verdicts = new Set<Verdict>();
    const droppers = new Set<string>();
    for (const { applies, verdict } of rules) {
      if (applies === false) continue;
      const result = this.#decide(verdict, chain);
      for (const each of result.verdicts) verdicts.add(each);
      for (const name of result.droppers) droppers.add(name);
      if (applies) return { verdicts, droppers, path: result.path };
    }
    return { verdicts: verdicts.add("next"), droppers, path: new Set() };
  }
}

function outcomeOf(verdicts: readonly Verdict[], { name }: Chain): Outcome {
  const droppers = new Set(verdicts.includes("drop") ? [name] : []);
  return { verdicts: new Set(verdicts), droppers, path: new Set() };
}

function kindOf(statement: Statement): readonly [kind: string, value: unknown] {
  return Object.entries(statement)[0] ?? ["", undefined];
}
