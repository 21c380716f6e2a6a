/** Compares stored values with their neuron, whose schema and options may have changed since. */
import { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import type { SchemaCheck } from "../core/schema-check.ts";
import { schemaIdOf } from "../core/schema-identity.ts";
import { decodeFields, encodeFields, schemaIdIn } from "../protocol/compact/fields.ts";
import type { LoggedValue } from "./value-log.ts";

/** The metadata of all values of a topic, so that a check need not decode their fields again. */
export interface SeenMetadata {
  readonly staleAfterMs: Set<number | undefined>;
  readonly schemaIds: Set<string | undefined>;
}

export interface Migration {
  /** The values that cannot be decoded, or have no key. */
  readonly misfits: readonly { readonly value: LoggedValue; readonly cause: unknown }[];
  /** The values that get another key or another `staleAfterMs`. */
  readonly moves: readonly { readonly from: LoggedValue; readonly to: LoggedValue }[];
  /** For each key that several values have now, all but the newest. */
  readonly shadowed: Map<string, readonly LoggedValue[]>;
}

/**
 * Decodes each payload, but only the fields of values that may have to change.
 * @param values By the key under which they are stored.
 * @param seen What one of the values may have.
 * @param checks By id, the comparisons with other schemas.
 */
export function planMigration(
  neuron: Neuron,
  values: ReadonlyMap<string, LoggedValue>,
  seen: SeenMetadata,
  checks: ReadonlyMap<string | undefined, SchemaCheck>,
): Migration {
  const { hasKeys } = neuron;
  // A server stores the values of many writers, and each keeps its own limit.
  const limitOf = (storedMs: number | undefined): number | undefined =>
    neuron.codec.isRaw ? storedMs : neuron.staleAfterMs;
  const { misfits, arrivals, departed } = checkPayloads(neuron, values, checks);
  const presentId = schemaIdOf(neuron);
  const moves: Migration["moves"][number][] = [];
  const update = (from: LoggedValue, key: string): void => {
    const before = decodeFields(from.fields);
    // A value that fits and has no id is taken to have the present schema, so that a later change shows.
    const { schemaId = presentId } = before;
    const staleAfterMs = limitOf(before.staleAfterMs);
    const isSame = before.staleAfterMs === staleAfterMs && before.schemaId === schemaId;
    if (key === from.key && isSame) return;
    const sentKey = hasKeys && before.key !== undefined ? key : undefined;
    const fields = encodeFields({ ...before, key: sentKey, staleAfterMs, schemaId });
    moves.push({ from, to: { ...from, key, fields } });
  };
  const shadowed = new Map<string, LoggedValue[]>();
  for (const [key, rivals] of arrivals) {
    const resident = values.get(key);
    if (resident !== undefined && !departed.has(resident)) rivals.unshift(resident);
    const newest = rivals.reduce((one, other) =>
      sentAtMsOf(other) >= sentAtMsOf(one) ? other : one,
    );
    update(newest, key);
    const older = rivals.filter((each) => each !== newest);
    if (older.length > 0) shadowed.set(key, older);
  }
  const lacksIds = presentId !== undefined && seen.schemaIds.has(undefined);
  if (lacksIds || [...seen.staleAfterMs].some((each) => each !== limitOf(each))) {
    for (const [key, value] of values) {
      if (!departed.has(value) && !arrivals.has(key)) update(value, key);
    }
  }
  return { misfits, moves, shadowed };
}

interface PayloadCheck extends Pick<Migration, "misfits"> {
  /** By their new key, the values that were stored under another one. */
  readonly arrivals: Map<string, LoggedValue[]>;
  /** The misfits and the arrivals. All other values stay under their keys. */
  readonly departed: ReadonlySet<LoggedValue>;
}

function checkPayloads(
  neuron: Neuron,
  values: ReadonlyMap<string, LoggedValue>,
  checks: ReadonlyMap<string | undefined, SchemaCheck>,
): PayloadCheck {
  const misfits: Migration["misfits"][number][] = [];
  const arrivals = new Map<string, LoggedValue[]>();
  const departed = new Set<LoggedValue>();
  // A codec may modify the bytes, but keeps no reference to them, so all copies share this buffer.
  let buffer = new Uint8Array(0);
  for (const value of values.values()) {
    const { payload } = value;
    if (payload.length > buffer.length) buffer = new Uint8Array(2 * payload.length);
    buffer.set(payload);
    const check = checks.size === 0 ? undefined : checks.get(schemaIdIn(value.fields));
    try {
      const impulse = Impulse.ofBytes(neuron, buffer.subarray(0, payload.length));
      const decoded = check ? check.read(neuron, impulse) : impulse.valueBy(neuron);
      const key = neuron.keyOfReceived(decoded, value.key);
      // A key that is read with another meaning must not move the value onto another.
      if (key === value.key || check?.mismatchOf(impulse)) continue;
      const rivals = arrivals.get(key) ?? [];
      rivals.push(value);
      arrivals.set(key, rivals);
    } catch (cause) {
      misfits.push({ value, cause });
    }
    departed.add(value);
  }
  return { misfits, arrivals, departed };
}

function sentAtMsOf({ fields }: LoggedValue): number {
  return decodeFields(fields).sentAtMs ?? 0;
}
