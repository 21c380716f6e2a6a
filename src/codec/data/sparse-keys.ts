/**
 * Keeps objects with numeric keys small. V8 stores such keys in an array, so that `{ 1000: 1 }` takes
 * 12 kB if its key is assigned.
 */
import type { ValueBudget } from "../../util/value-budget.ts";

/** Small messages are left alone, because a hash table is slower. */
const valuesMin = 10_000;
/** Once an object has had such an index, V8 stores its numeric keys in a hash table. */
const farIndex = 2 ** 30;

/** Call it before assigning `key`. @param position How many keys the object has so far. */
export function prepareForKey(
  object: Record<string, unknown>,
  key: string,
  position: number,
  budget: ValueBudget,
): void {
  if (budget.spent < valuesMin || key.length > 4 || key.charCodeAt(0) > 0x39) return;
  if (!(Number(key) > 16 + 4 * position)) return;
  object[farIndex] = undefined;
  Reflect.deleteProperty(object, farIndex);
}
