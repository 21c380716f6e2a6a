/** Finds the units in a schema of valibot or `zod/mini` that exports no JSON Schema. */
/* oxlint-disable no-underscore-dangle -- `_zod` is where zod shows its schemas to libraries. */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isMembers, type Members } from "../../util/collections/is-same.ts";
import { somePart } from "./schema-inspection.ts";

export const uncomparableUnits: string =
  "the schema's units cannot be compared; wrap a valibot schema in toStandardJsonSchema of " +
  "@valibot/to-json-schema, or use zod 4.2 or later instead of zod/mini";

interface Part extends Members {
  readonly _zod?: {
    readonly def: Members;
    readonly innerType?: unknown;
    readonly traits?: Set<string>;
  };
}

/** One part of `zod/mini` prevents the JSON Schema of a whole zod schema. */
export function hasJsonSchema(schema: StandardSchemaV1): boolean {
  const standard = schema["~standard"];
  if (!("jsonSchema" in standard)) return false;
  if (standard.vendor !== "zod" || !isMembers(schema)) return true;
  const isMini = (part: Part): boolean => part._zod?.traits?.has("ZodMiniType") === true;
  return !somePart<Part>(schema, (part) => definedIn(part).filter(isMembers), isMini);
}

/** @param readsLazyParts False while those parts may not be defined yet. */
export function declaresUnit(schema: StandardSchemaV1, readsLazyParts: boolean): boolean {
  if (!/^(zod|valibot)$/.test(schema["~standard"].vendor)) return false;
  const childrenOf = (part: Part): Part[] =>
    [...definedIn(part), ...(readsLazyParts ? lazyIn(part) : [])].filter(isMembers);
  return isMembers(schema) && somePart<Part>(schema, childrenOf, hasUnit);
}

function hasUnit(part: Part): boolean {
  // "as": zod shares its registry under this name.
  const registry = Reflect.get(globalThis, "__zod_globalRegistry") as
    | Map<Part, unknown>
    | undefined;
  const own = (name: string): unknown => Object.getOwnPropertyDescriptor(part, name)?.value;
  const metadata =
    "_zod" in part ? registry?.get(part) : own("type") === "metadata" && own("metadata");
  return isMembers(metadata) && metadata["unit"] !== undefined;
}

/** Calls no getter. That of zod's `shape` has its fields in `raw`. */
function definedIn(part: Part): unknown[] {
  const descriptors: Record<string, { readonly get?: object; readonly value?: unknown }> =
    Object.getOwnPropertyDescriptors(part._zod?.def ?? part);
  return Object.values(descriptors).map(({ get, value }): unknown =>
    get ? Reflect.get(get, "raw") : value,
  );
}

function lazyIn(part: Part): unknown[] {
  try {
    if (part._zod) return [part._zod.innerType, part._zod.def["shape"]];
    const { getter, entries } = part;
    if (typeof getter === "function") return [Reflect.apply(getter, part, [])];
    return isMembers(entries) ? Object.values(entries) : [];
  } catch {
    // The getter of valibot's `lazy` may need a value.
    return [];
  }
}
