/** Finds the obstacles in a payload that is decoded with its writer's schema, record by record. */
import type { Obstacle } from "./schema.ts";

export type RecordValue = Readonly<Record<string, unknown>>;

/** Returns an obstacle that harms this value of a record or struct. */
export type RecordRule = (value: RecordValue) => Obstacle | undefined;

/** A decoder calls it for each record that it has read. */
export type RecordObserver<Type> = (type: Type, value: RecordValue, fieldCount: number) => void;

/** The payload's size limits the work, so that a large schema cannot multiply it. */
const stepsMin = 100_000;
const stepsPerByte = 32;

/** `Type` identifies a record in the writer's schema. */
export class RecordRules<Type> {
  readonly #rules = new Map<Type, RecordRule[]>();

  add(type: Type, rule: RecordRule): void {
    const rules = this.#rules.get(type) ?? [];
    rules.push(rule);
    this.#rules.set(type, rules);
  }

  /** @throws {Error} if `decode` throws, or at the limit. */
  obstaclesIn(bytes: Uint8Array, decode: (observe: RecordObserver<Type>) => void): Obstacle[] {
    const found = new Set<Obstacle>();
    let stepsLeft = stepsMin + stepsPerByte * bytes.length;
    decode((type, value, fieldCount) => {
      const rules = this.#rules.get(type) ?? [];
      stepsLeft -= 1 + fieldCount + rules.length;
      if (stepsLeft < 0) throw new Error("the search is at its limit");
      for (const rule of rules) {
        const obstacle = rule(value);
        if (obstacle !== undefined) found.add(obstacle);
      }
    });
    return [...found];
  }
}

/** False for a field that is null, absent or an empty list. */
export function hasContent(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== null;
}
