/** Finds the unit that a value names itself, as those of discovered devices do. */

const unitLengthMax = 32;

/** A member `unit` belongs to `value` and its limits, or else to the object's only number. */
export function siblingUnitOf(
  members: Readonly<Record<string, unknown>>,
  name: string,
): string | undefined {
  const { unit } = members;
  if (!isUnit(unit)) return undefined;
  const isMeant = Object.hasOwn(members, "value")
    ? /^(?:value|min|max|step)$/.test(name)
    : Object.keys(members).every((each) => (typeof members[each] === "number") === (each === name));
  return isMeant ? unit : undefined;
}

export function isUnit(value: unknown): value is string {
  return typeof value === "string" && value !== "" && value.length <= unitLengthMax;
}
