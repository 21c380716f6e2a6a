/** Tests whether a changed field harms one value of the writer's struct. */
import { hasContent, type RecordValue } from "../record-rules.ts";
import { defaultOf } from "./field-default.ts";
import type { Leaf } from "./leaf-fields.ts";

export type Condition = (struct: RecordValue) => boolean;

export function valueAt(struct: RecordValue, path: readonly string[]): unknown {
  return path.reduce<unknown>((value, name) => (value as RecordValue | undefined)?.[name], struct);
}

/** Whether the writer has set the field. A number has a value unless its union holds another member. */
export function isSet({ path, field, isDiscriminant }: Leaf): Condition {
  if (isDiscriminant) return (struct) => valueAt(struct, path.slice(0, -1)) !== undefined;
  const isEmptySet = field.kind === "pointer" && (field.member ?? field.defaults) !== undefined;
  return (struct) => {
    const value = valueAt(struct, path);
    if (isEmptySet) return value !== undefined;
    return typeof value === "string" || value instanceof Uint8Array
      ? value.length > 0
      : hasContent(value);
  };
}

/**
 * For integers of two types that start at the same byte: whether the reader gets another number than
 * the writer sent. Undefined for other fields.
 */
export function misfitOf(
  { field: taken }: Leaf,
  { field: sent, path, isDiscriminant }: Leaf,
): Condition | undefined {
  if (isDiscriminant || taken.kind !== "number" || sent.kind !== "number") return undefined;
  const arePlainIntegers = [taken, sent].every(
    (each) => each.number.name.includes("Int") && Number(defaultOf(each)) === 0,
  );
  if (!arePlainIntegers || taken.start !== sent.start || taken.name !== sent.name) return undefined;
  const { name, bitCount } = taken.number;
  return (struct) => {
    const value = BigInt((valueAt(struct, path) ?? 0) as number | bigint);
    const bits = BigInt.asUintN(sent.number.bitCount, value);
    const read = name.startsWith("U")
      ? BigInt.asUintN(bitCount, bits)
      : BigInt.asIntN(bitCount, bits);
    return read !== value;
  };
}
