/**
 * Mutations: for each rule that keeps the agreement correct, a way to break it. The simulation has to
 * find each of them. Otherwise it would not find the same error made by mistake.
 */

import type { Mutation } from "../mutated-build.ts";

interface SeededMutation extends Mutation {
  /**
   * A schedule that finds it. The search begins here and goes on with the next ones, which find it as well
   * when a change of make-schedule.ts has turned this seed into another schedule.
   */
  readonly seed: number;
}

const consensus = "src/protocol/consensus";

export const mutations: readonly SeededMutation[] = [
  {
    name: "smaller-quorum",
    rule: "a quorum is more than half of the view",
    seed: 58,
    edits: [
      {
        file: `${consensus}/ballot-run.js`,
        code: "this.#votes.size * 2 > this.view.length",
        broken: "this.#votes.size * 2 >= this.view.length",
      },
    ],
  },
  {
    name: "forgotten-promise",
    rule: "who promised to a ballot helps no lower one",
    seed: 2,
    edits: [
      {
        file: `${consensus}/acceptor.js`,
        code: 'vote.promised = ballot;\n        return { kind: "promised"',
        broken: 'return { kind: "promised"',
      },
    ],
  },
  {
    name: "ignored-accepted-value",
    rule: "what a voter has accepted is proposed again",
    seed: 42,
    edits: [
      {
        file: `${consensus}/proposer.js`,
        code: "run.acceptedAddress ?? choose(typeName)",
        broken: "choose(typeName)",
      },
    ],
  },
  {
    name: "equal-ballots",
    rule: "of two ballots with one proposal id that of the greater instance is the higher",
    seed: 511,
    edits: [
      {
        file: `${consensus}/ballot.js`,
        code: "if (left.instanceId !== right.instanceId)",
        broken: "if (false)",
      },
    ],
  },
  {
    name: "copies-are-votes",
    rule: "each voter counts once, however often it is heard",
    seed: 290,
    edits: [
      {
        file: `${consensus}/ballot-run.js`,
        code: "this.#votes.add(voterId)",
        broken: "this.#votes.add(this.#votes.size)",
      },
    ],
  },
  {
    name: "strangers-are-votes",
    rule: "only voters of the ballot's view count",
    seed: 5_033,
    edits: [
      {
        file: `${consensus}/ballot-run.js`,
        code: "if (!this.#voters.has(voterId))\n            return false;",
        broken: "",
      },
    ],
  },
  {
    name: "kept-id",
    rule: "a node that has forgotten its promises takes a new id",
    seed: 190,
    edits: [
      {
        file: "test/simulation/agreement/agreement-host.js",
        code: "return this.#options.random.uint64() | 1n;",
        broken: "return (this.keptId ??= this.#options.random.uint64() | 1n);",
      },
    ],
  },
  {
    name: "swapped-view",
    rule: "a ballot is given up when the view changes",
    seed: 135,
    edits: [
      {
        file: `${consensus}/ballot-run.js`,
        code: "propose(address) {",
        broken: "swap(view) { this.view = view; this.#voters = new Set(view); } propose(address) {",
      },
      {
        file: `${consensus}/proposer.js`,
        code: "if (attempt.run !== undefined)\n                this.#abandon(attempt, nowMs + this.#randomUpTo(renewMsMax));",
        broken: "if (attempt.run !== undefined)\n                attempt.run.swap(this.#view);",
      },
    ],
  },
  {
    name: "merge-by-arrival",
    rule: "of two records the greater wins, in whatever order they come",
    seed: 58,
    edits: [
      {
        file: `${consensus}/record-table.js`,
        code: 'if (compareEntries(entry, known) < 0)\n                return "lesser";',
        broken: "",
      },
    ],
  },
  {
    name: "early-switch",
    rule: "a sender moves when all who listen have shown that they know the new address",
    seed: 116,
    edits: [
      {
        file: `${consensus}/routes.js`,
        code: "#canSwitch(route, nowMs) {",
        broken: "#canSwitch(route, nowMs) { return route.sendOn !== route.target;",
      },
    ],
  },
  {
    name: "no-overlap",
    rule: "a receiver keeps the old address for a while",
    seed: 50,
    edits: [
      {
        file: `${consensus}/routes.js`,
        code: "if (route.target !== undefined && route.use.listens && route.old.size < oldMax)",
        broken: "if (false)",
      },
    ],
  },
  {
    name: "no-succession",
    rule: "a new stream waits for the end of the old one",
    seed: 116,
    edits: [
      {
        file: `${consensus}/handover.js`,
        code: "if (continues === undefined)",
        broken: "if (true)",
      },
    ],
  },
];
