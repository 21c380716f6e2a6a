/** Records the names of a numeric enum in its JSON Schema. */

type Draft = Record<string, unknown>;

/** Lists a name for each value of `enum`. Code generators for other languages read it too. */
export const namesKeyword = "x-enum-varnames";

/** The text with which a release up to 0.10 has described the same schema. */
export function withoutNames(text: string): string {
  const schema: unknown = JSON.parse(text, (key, value: unknown) =>
    key === namesKeyword ? undefined : value,
  );
  return JSON.stringify(schema, undefined, 2);
}

/** @param members The enum's object, which may also map each number back to its name. */
export function addNames(schema: Draft, members: Readonly<Draft> | undefined): void {
  const values: unknown = schema["enum"];
  if (members === undefined || !Array.isArray(values)) return;
  const named = Object.entries(members).filter(([name]) => String(Number(name)) !== name);
  const areParallel =
    named.length === values.length && named.every(([, value], index) => value === values[index]);
  if (areParallel && values.some((value) => typeof value === "number"))
    schema[namesKeyword] ??= named.map(([name]) => name);
}
