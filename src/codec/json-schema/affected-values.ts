/** Finds the changes of meaning that affect one value. */
import { below } from "../changes.ts";
import type { Obstacle } from "../schema.ts";
import { memberOf } from "./subschema.ts";
import { TooComplex } from "./variants.ts";

/** How two schemas differ at one place in a value. In a recursive type, differences form a cycle. */
export interface Difference {
  /** For the worst value, here and in its members. */
  changes: readonly Obstacle[];
  pairings: readonly Pairing[];
}

/** A variant of the writer, as one variant of the reader receives it. */
export interface Pairing {
  /** False only if the value is certainly of another variant. */
  readonly mayHold: (value: unknown) => boolean;
  /** The changes that affect a value, apart from those in `members`. */
  readonly changesFor: (value: unknown) => readonly Obstacle[];
  /** By name or index, and all others as `*`. */
  readonly members: ReadonlyMap<string, Difference>;
  /** What the writer means by a missing value, and how the reader's default differs. */
  readonly fallback?: { readonly value: unknown; readonly changes: readonly Obstacle[] };
  /** The most steps that `mayHold` and `changesFor` take. */
  readonly cost: number;
}

export const noDifference: Difference = { changes: [], pairings: [] };

/** Stands for a default that a function computes. */
export const computed: unique symbol = Symbol("computed default");

const depthMax = 200;

/**
 * @param value The data of a payload, before validation.
 * @throws {TooComplex} at a limit, or if the value fits no variant of the writer.
 */
export function changesAffecting(root: Difference, value: unknown, stepsMax: number): Obstacle[] {
  const search = new ChangeSearch(stepsMax);
  search.visit(root, value, []);
  return [...search.found].flatMap(([change, path]) => below(path, [change]));
}

class ChangeSearch {
  /** Each change, with the first place that it affects. */
  readonly found = new Map<Obstacle, readonly string[]>();
  #stepsLeft: number;

  constructor(stepsMax: number) {
    this.#stepsLeft = stepsMax;
  }

  visit(difference: Difference, value: unknown, path: readonly string[]): void {
    if (path.length > depthMax) throw new TooComplex();
    this.#spend(1 + difference.pairings.length);
    if (difference === noDifference) return;
    if (value !== undefined) this.#visitPresent(difference, value, path);
    // Valibot also replaces null by a default.
    if (value !== undefined && value !== null) return;
    const fallbacks = difference.pairings.flatMap(({ fallback }) => fallback ?? []);
    for (const { changes } of fallbacks) this.#add(changes, path);
    for (const meant of new Set(fallbacks.map((each) => each.value))) {
      this.#visitPresent(difference, meant, path);
    }
  }

  #visitPresent(difference: Difference, value: unknown, path: readonly string[]): void {
    if (isOpaque(value)) {
      this.#add(difference.changes, path);
      return;
    }
    for (const { cost } of difference.pairings) this.#spend(cost);
    const pairings = difference.pairings.filter(({ mayHold }) => mayHold(value));
    if (pairings.length === 0) throw new TooComplex();
    for (const { changesFor, members } of pairings) {
      this.#add(changesFor(value), path);
      for (const [name, member] of members) {
        const names = name === "*" && member !== noDifference ? Object.keys(value ?? {}) : [name];
        this.#spend(names.length);
        for (const each of names) {
          if (each !== name && members.has(each)) continue;
          this.visit(member, memberOf(value, each), [...path, name]);
        }
      }
    }
  }

  #add(changes: readonly Obstacle[], path: readonly string[]): void {
    this.#spend(changes.length);
    for (const change of changes) if (!this.found.has(change)) this.found.set(change, path);
  }

  #spend(stepCount: number): void {
    this.#stepsLeft -= stepCount;
    if (this.#stepsLeft < 0) throw new TooComplex();
  }
}

/** JSON Schema has no type for these values. */
function isOpaque(value: unknown): boolean {
  if (value === computed || typeof value === "bigint") return true;
  return value instanceof Date || ArrayBuffer.isView(value);
}
