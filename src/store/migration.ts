/** Compares stored values with their neuron, whose schema and options may have changed since. */
import { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import { decodeFields, encodeFields } from "../protocol/compact/fields.ts";
import type { LoggedValue } from "./value-log.ts";

export interface Migration {
  /** The values that cannot be decoded, or have no key. */
  readonly misfits: readonly { readonly value: LoggedValue; readonly cause: unknown }[];
  /** The values that get another key or another `staleAfterMs`. */
  readonly moves: readonly { readonly from: LoggedValue; readonly to: LoggedValue }[];
  /** For each key that several values have now, all but the newest. */
  readonly shadowed: Map<string, readonly LoggedValue[]>;
}

export function planMigration(neuron: Neuron, values: readonly LoggedValue[]): Migration {
  const misfits: Migration["misfits"][number][] = [];
  const newest = new Map<string, LoggedValue>();
  const shadowed = new Map<string, LoggedValue[]>();
  for (const value of values) {
    let key: string;
    try {
      // A copy, because a codec may modify the bytes.
      const decoded = Impulse.ofBytes(neuron, new Uint8Array(value.payload)).valueBy(neuron);
      key = neuron.keyOfReceived(decoded, value.key);
    } catch (cause) {
      misfits.push({ value, cause });
      continue;
    }
    const rival = newest.get(key);
    const isNewest = rival === undefined || sentAtMsOf(value) >= sentAtMsOf(rival);
    if (isNewest) newest.set(key, value);
    if (rival === undefined) continue;
    const older = shadowed.get(key) ?? [];
    shadowed.set(key, older);
    older.push(isNewest ? rival : value);
  }
  const moves: Migration["moves"][number][] = [];
  const { hasKeys, staleAfterMs } = neuron;
  for (const [key, from] of newest) {
    const before = decodeFields(from.fields);
    if (key === from.key && before.staleAfterMs === staleAfterMs) continue;
    const sentKey = hasKeys && before.key !== undefined ? key : undefined;
    const fields = encodeFields({ ...before, key: sentKey, staleAfterMs });
    moves.push({ from, to: { ...from, key, fields } });
  }
  return { misfits, moves, shadowed };
}

function sentAtMsOf({ fields }: LoggedValue): number {
  return decodeFields(fields).sentAtMs ?? 0;
}
