/** Finds the conversions in a schema, and runs zod's codecs backwards. It imports no library. */
/* oxlint-disable no-underscore-dangle -- `_zod` is where zod shows its schemas to libraries. */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isMembers } from "../../util/collections/is-same.ts";
import type { Path } from "../../util/encoding-context.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";

/** The parts of zod's schemas and checks that are read. */
interface Zod extends StandardSchemaV1 {
  readonly _zod: {
    readonly def: Definition;
    /** Of a lazy schema. */
    readonly innerType?: Zod;
    run(payload: Payload, context: object): Payload;
  };
}

type Definition = {
  readonly type?: string;
  readonly check?: string;
  readonly reverseTransform?: unknown;
  readonly shape?: Readonly<Record<string, Zod>>;
} & { readonly [Name in (typeof childNames)[number]]?: Zod } & {
  readonly [Name in "items" | "options" | "checks"]?: readonly Zod[];
};

interface Payload {
  readonly value: unknown;
  readonly issues: readonly { readonly message?: string }[];
}

// biome-ignore format: a plain list
const childNames = ["innerType", "element", "rest", "catchall", "keyType", "valueType", "left", "right", "in", "out"] as const;

/** A lazy schema may create new schemas without end. */
const partsMax = 5_000;
const hasCodecBySchema = new WeakMap<object, boolean>();

/** True if a part of the schema is a `z.codec`. Lazy parts must be defined by now. */
export function hasZodCodec(schema: StandardSchemaV1): boolean {
  let has = hasCodecBySchema.get(schema);
  if (has === undefined) {
    has = isZod(schema) && somePart(schema, zodChildren, isCodec);
    hasCodecBySchema.set(schema, has);
  }
  return has;
}

/** True if a part of a zod schema is a `z.codec`, or a transform that `toWire` inverts. */
export function hasZodConversion(schema: StandardSchemaV1, toWire: unknown): boolean {
  return somePart(
    schema as Zod,
    zodChildren,
    (part) => isCodec(part) || (!!toWire && part._zod.def.type === "transform"),
  );
}

/** True if a `z.codec` produces the part of the output at `path`, with no transform of its own around it. */
export function isByZodCodec(schema: StandardSchemaV1 | undefined, path: Path): boolean {
  if (!schema || !hasZodCodec(schema)) return false;
  const zod = schema as Zod;
  if (isCodec(zod)) return true;
  const { def, innerType = def.innerType } = zod._zod;
  const [key, ...rest] = path;
  const inner = [innerType, def.in, def.out, def.left, def.right, ...(def.options ?? [])];
  if (key === undefined && inner.some((each) => each?._zod.def.type === "transform")) return false;
  if (inner.some((each) => isByZodCodec(each, path))) return true;
  if (key === undefined) return false;
  const { shape = {}, items = [] } = def;
  const named = Object.hasOwn(shape, key) ? shape[key] : items[Number(key)];
  return isByZodCodec(named ?? def.element ?? def.rest ?? def.valueType ?? def.catchall, rest);
}

/** The internals of all parts of a zod schema. Lazy parts must be defined by now. */
export function zodPartsOf(schema: StandardSchemaV1): Zod["_zod"][] {
  const parts: Zod["_zod"][] = [];
  somePart(schema as Zod, zodChildren, (part) => {
    parts.push(part._zod);
    return false;
  });
  return parts;
}

/** The members by which valibot, arktype and zod 3 name the type of a schema. */
interface TypeNames {
  readonly type?: unknown;
  readonly expression?: unknown;
  readonly _def?: { readonly typeName?: unknown };
}

/** True for a schema whose only value is `undefined`, such as `z.void()`. */
export function isVoid(schema: StandardSchemaV1): boolean {
  if (isZod(schema)) {
    const { type, innerType } = schema._zod.def;
    if (innerType && (type === "optional" || type === "readonly")) return isVoid(innerType);
    return type === "void" || type === "undefined";
  }
  const { type, expression, _def } = schema as TypeNames;
  const name = expression ?? _def?.typeName ?? type;
  return typeof name === "string" && /^(zod)?(void|undefined)$/i.test(name);
}

/** False only if the schema is known to have no conversion. */
export function mayConvert(schema: StandardSchemaV1): boolean {
  if (isZod(schema)) {
    return somePart(schema, zodChildren, ({ _zod: { def } }) =>
      /^(transform|pipe|catch|overwrite)$/.test(def.check ?? def.type ?? ""),
    );
  }
  if (schema["~standard"].vendor !== "valibot") {
    const { internal } = schema as { readonly internal?: { readonly includesTransform?: boolean } };
    return internal?.includesTransform !== false;
  }
  return somePart<object>(
    schema,
    (part) => Object.values(part).filter(isMembers),
    (part) =>
      Reflect.get(part, "kind") === "transformation" || "fallback" in part || "getter" in part,
  );
}

/** True if a part of a valibot schema has a fallback function that reads what was validated so far. */
export function hasReadingFallback(schema: object): boolean {
  return somePart<object>(
    schema,
    (part) => Object.values(part).filter(isMembers),
    (part) => "fallback" in part && typeof part.fallback === "function" && part.fallback.length > 0,
  );
}

/**
 * Applies the `encode` of each `z.codec` in `schema`, and leaves the other parts of `value` as they
 * are. `z.encode` would refuse the whole value for one `transform` or one omitted default.
 * @param path After an error, it leads to the part that failed.
 */
export function encodeByZod(
  schema: StandardSchemaV1 | undefined,
  value: unknown,
  path: (string | number)[],
): unknown {
  if (!schema || !hasZodCodec(schema)) return value;
  const zod = schema as Zod;
  const { def, innerType = def.innerType } = zod._zod;
  if (isCodec(zod)) return runBackwards(zod, value);
  if (innerType !== undefined) {
    const isAbsent = def.type === "nullable" ? value === null : value === undefined;
    const passesOn = def.type === "lazy" || def.type === "readonly";
    return isAbsent && !passesOn ? value : encodeByZod(innerType, value, path);
  }
  if (def.options !== undefined) return encodeByOption(def.options, value);
  if (def.type === "pipe" || def.type === "intersection") {
    return encodeByZod(def.in ?? def.left, encodeByZod(def.out ?? def.right, value, path), path);
  }
  const encodePart = (part: Zod | undefined, member: unknown, key: string | number): unknown => {
    path.push(key);
    const encoded = encodeByZod(part, member, path);
    path.pop();
    return encoded;
  };
  if (Array.isArray(value)) {
    return value.map((each, at) =>
      encodePart(def.element ?? def.items?.[at] ?? def.rest, each, at),
    );
  }
  if (!isMembers(value)) return value;
  const { shape = {}, keyType, valueType = def.catchall } = def;
  const entries = Object.keys({ ...value, ...shape }).map((key) => [
    encodePart(keyType, key, key),
    encodePart(Object.hasOwn(shape, key) ? shape[key] : valueType, value[key], key),
  ]);
  return Object.fromEntries(entries.filter(([, member]) => member !== undefined));
}

/** Uses the first option of a union that accepts its own result. */
function encodeByOption(options: readonly Zod[], value: unknown): unknown {
  let reason = "it fits no option of the union";
  for (const option of options) {
    try {
      const wire = encodeByZod(option, value, []);
      if (option._zod.run({ value: wire, issues: [] }, { async: false }).issues.length === 0)
        return wire;
    } catch (cause) {
      reason = `it fits no option of the union: ${reasonOf(cause)}`;
    }
  }
  throw new Error(reason);
}

function runBackwards({ _zod }: Zod, value: unknown): unknown {
  const result = _zod.run({ value, issues: [] }, { direction: "backward", async: false });
  if (result.issues.length === 0) return result.value;
  // Raw issues have a message only if the user gave one.
  const checked = _zod.def.out?.["~standard"].validate(value);
  const [issue] = (checked && "issues" in checked && checked.issues) || result.issues;
  throw new Error(issue?.message ?? "the z.codec refuses it, or the result of its encode");
}

function isZod(schema: object): schema is Zod {
  return "_zod" in schema;
}

function isCodec({ _zod }: Zod): boolean {
  return _zod.def.reverseTransform !== undefined;
}

function zodChildren({ _zod: { def, innerType } }: Zod): Zod[] {
  const { shape = {}, items = [], options = [], checks = [] } = def;
  const single = childNames.map((name) => def[name]);
  const all = [innerType, ...single, ...Object.values(shape), ...items, ...options, ...checks];
  return all.filter((child): child is Zod => isMembers(child));
}

/** Whether `test` holds for the root or a descendant. It visits a limited number of parts. */
export function somePart<Part>(
  root: Part,
  childrenOf: (part: Part) => Part[],
  test: (part: Part) => boolean,
): boolean {
  const parts = new Set([root]);
  for (const part of parts) {
    if (test(part)) return true;
    if (parts.size < partsMax) for (const child of childrenOf(part)) parts.add(child);
  }
  return false;
}
