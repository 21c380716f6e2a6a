/** Plays the writes and faults of a round, as the seed chooses them. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../src/testing/index.ts";
import { Faults } from "./faults.ts";
import type { History, WriteKind } from "./history.ts";
import type { Site } from "./site.ts";
import { Writers } from "./writers.ts";

export const newKeysPerRound = 30;
const stepsPerRound = 2;
/** The keys of a step begin their writes within this time. */
const spreadMs = 1_200;

/** What a key gets in one step. Each write follows the confirmation of the one before at once. */
const sequences: readonly (readonly WriteKind[])[] = [
  [],
  [],
  [],
  ["save"],
  ["save", "save"],
  ["delete"],
  ["save", "delete"],
  ["delete", "save"],
  ["override"],
  ["save", "override"],
  ["override", "save"],
  ["override", "delete"],
  ["override", "delete", "save"],
  ["delete", "override"],
  ["withdraw"],
  ["withdraw"],
  ["withdraw", "withdraw"],
  ["withdraw", "save"],
  ["withdraw", "override"],
  ["override", "withdraw"],
  ["save", "override", "withdraw"],
];

export class Operator {
  readonly #history: History;
  readonly #random: Random;
  readonly #faults: Faults;
  readonly #writers: Writers;

  constructor(site: Site, history: History, random: Random) {
    this.#history = history;
    this.#random = random;
    this.#faults = new Faults(site, history);
    this.#writers = new Writers(site, history);
  }

  /** Writes the keys of this round and of the one before. Older keys must keep their values. */
  async play(round: number): Promise<void> {
    this.#history.note(`round ${round} begins`);
    const keys = round === 1 ? keysOf(round) : [...keysOf(round - 1), ...keysOf(round)];
    for (let step = 0; step < stepsPerRound; step++) await this.#playStep(keys);
  }

  /** The fault begins among the writes, or just after the last confirmation. */
  async #playStep(keys: readonly string[]): Promise<void> {
    const random = this.#random;
    const writing = Promise.all(
      keys.map((key) => this.#write(key, random.pick(sequences), random.below(spreadMs))),
    );
    const fault = this.#faults.choose(random);
    const due = random.chance(1 / 3) ? writing : sleep(random.below(spreadMs));
    await Promise.all([writing, due.then(fault)]);
  }

  async #write(key: string, sequence: readonly WriteKind[], delayMs: number): Promise<void> {
    await sleep(delayMs);
    for (const kind of sequence) await this.#writers.write(kind, key);
  }
}

function keysOf(round: number): string[] {
  return Array.from({ length: newKeysPerRound }, (_, index) => `${round}-${index}`);
}
