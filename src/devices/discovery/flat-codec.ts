/** A JSON codec for flat objects, with a JSON Schema, that needs no schema library. */

import type { Codec } from "../../codec/codec.ts";
import { DeclaredMembers } from "../../codec/data/declared-members.ts";
import { omitByDocument } from "../../codec/data/omission.ts";
import { type ValidationFailure, validationError } from "../../codec/data/validation-error.ts";
import { makeJsonCodec } from "../../codec/json/json-text-codec.ts";
import { jsonSchemaDocument } from "../../codec/json-schema/document.ts";
import { isObject } from "../../util/checks/is-object.ts";

type Scalar = "string" | "number" | "boolean";

/** `?` marks an optional field. `strings` is an array. */
export type FieldType = Scalar | "object" | `${Scalar | "strings"}?` | `${Scalar} or null`;

interface Field {
  readonly name: string;
  readonly base: string;
  readonly isOptional: boolean;
  readonly isNullable: boolean;
}

/**
 * Receivers accept unknown fields, so that later versions can add some.
 * @param alsoSent The undeclared members that a sender does not omit.
 */
export function flatCodec<T>(
  types: Readonly<Record<keyof T, FieldType>>,
  alsoSent: readonly string[] = [],
): Codec<T> {
  const fields = Object.entries<FieldType>(types).map(([name, type]) => ({
    name,
    base: type.replace(/\?| or null/, ""),
    isOptional: type.endsWith("?"),
    isNullable: type.endsWith("null"),
  }));
  const document = {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    type: "object",
    properties: Object.fromEntries(fields.map((field) => [field.name, schemaOf(field)])),
    required: fields.filter((field) => !field.isOptional).map((field) => field.name),
  };
  const declared = new DeclaredMembers({
    ...document,
    required: [...document.required, ...alsoSent],
  });
  return makeJsonCodec<T>(
    {
      toWire: (value) => omitByDocument(checked(fields, value, "value"), declared, {}),
      checkWire: (wire) => void checked(fields, wire, "value"),
      // "as": the fields are those of T.
      fromWire: (wire) => checked(fields, wire, "payload") as T,
      schema: () => jsonSchemaDocument(document),
    },
    {},
  );
}

function schemaOf({ base, isNullable }: Field): object {
  if (base === "strings") return { type: "array", items: { type: "string" } };
  return isNullable ? { anyOf: [{ type: base }, { type: "null" }] } : { type: base };
}

/** @throws {CodecError} */
function checked(
  fields: readonly Field[],
  wire: unknown,
  subject: ValidationFailure["subject"],
): unknown {
  if (!isObject(wire)) throw validationError({ subject, pointer: "", reason: "must be an object" });
  for (const field of fields) {
    if (fits(field, wire[field.name])) continue;
    const expected =
      { strings: "an array of strings", object: "an object" }[field.base] ?? `a ${field.base}`;
    throw validationError({ subject, pointer: `/${field.name}`, reason: `must be ${expected}` });
  }
  return wire;
}

function fits({ base, isOptional, isNullable }: Field, value: unknown): boolean {
  if (value === undefined) return isOptional;
  if (value === null) return isNullable;
  if (base === "object") return isObject(value);
  const type: string = typeof value;
  if (base !== "strings") return type === base;
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}
