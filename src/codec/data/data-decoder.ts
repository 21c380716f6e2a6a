/** The decoding half of a codec whose payloads are plain data, such as JSON or CBOR. */
import { type BudgetOptions, ValueBudget, valuesMaxOf } from "../../util/value-budget.ts";
import { PayloadTap } from "../payload-tap.ts";
import type { Schema } from "../schema.ts";

interface DataDecoder<T> {
  readonly decode: (bytes: Uint8Array) => T;
  /** Adds `dataIn` to the codec's schema. */
  readonly withData: (schema: Schema | undefined) => Schema | undefined;
}

/** A validator holds up to a kilobyte for each issue, and each value can lack many fields. */
const smallValuesMax = 1_000;

/** @throws {UsageError} if `valuesMax` is out of range. */
export function dataDecoder<T>(
  readWithin: (bytes: Uint8Array, budget: ValueBudget) => unknown,
  fromWire: (wire: unknown, isLarge: boolean) => T,
  options: BudgetOptions,
): DataDecoder<T> {
  const budget = new ValueBudget(valuesMaxOf(options));
  const read = (bytes: Uint8Array): unknown => {
    budget.spent = 0;
    return readWithin(bytes, budget);
  };
  const tap = new PayloadTap((bytes) => {
    const wire = read(bytes);
    return fromWire(wire, budget.spent > smallValuesMax);
  });
  const dataIn: Schema["dataIn"] = (outer, payload) => tap.unwrap(outer, payload).map(read);
  return { decode: tap.decode, withData: (schema) => schema && Object.assign(schema, { dataIn }) };
}
