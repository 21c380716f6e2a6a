import type { Field } from "./layout.ts";

const zeros = new DataView(new ArrayBuffer(8));

/** The default value of a field that is missing from the writer's schema. */
export function defaultOf(
  field: Extract<Field, { kind: "boolean" | "number" }>,
): boolean | number | bigint {
  return field.kind === "boolean" ? field.defaultValue : field.number.read(zeros, 0);
}
