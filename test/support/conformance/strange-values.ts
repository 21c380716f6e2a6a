/** Strange values, which programs rarely create on purpose, but libraries do. */
import * as fc from "fast-check";

class Plain {
  readonly value: unknown;
  constructor(value: unknown) {
    this.value = value;
  }
}

class Loud extends Array<unknown> {
  toJSON(): string {
    return "loud";
  }
}

const strange = fc.anything({
  withBigInt: true,
  withBoxedValues: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withNullPrototype: true,
  withObjectString: true,
  withSparseArray: true,
  withTypedArray: true,
});

// Each of these was once changed silently.
const dressedUp = strange.chain((value) =>
  fc.constantFrom<unknown>(
    Object.assign([value], { toJSON: () => value }),
    Loud.of(value),
    Object.defineProperty({ value }, "toJSON", { value: () => value }),
    Object.assign(new Plain(value), { toJSON: () => value }),
    { value, toJSON: () => value },
    new Plain(value),
    Object.assign([value], { besides: value }),
    Object.defineProperty({ value }, "hidden", { value }),
  ),
);

/** Anything at all. */
export const anything: fc.Arbitrary<unknown> = fc.oneof(
  strange,
  dressedUp,
  dressedUp.map((value) => [value]),
  dressedUp.map((value) => ({ value })),
);

/**
 * Returns `value` without the parts that a codec drops according to the documentation: undefined
 * properties, -0, a prototype, fields that are not enumerable, and additional properties of an array.
 *
 * @param isValue Whether an object is a value by itself, not a collection of fields.
 */
export function asKept(
  value: unknown,
  isValue: (object: object) => boolean = () => false,
): unknown {
  if (value === 0) return 0;
  if (typeof value !== "object" || value === null || isValue(value)) return value;
  if (Array.isArray(value)) return Array.from(value, (element) => asKept(element, isValue));
  const kept: object = {};
  for (const [key, field] of Object.entries(value)) {
    if (field === undefined) continue;
    Object.defineProperty(kept, key, {
      value: asKept(field, isValue),
      configurable: true,
      enumerable: true,
      writable: true,
    });
  }
  return kept;
}
