/**
 * The JSON Schema conversion options for zod, arktype and valibot. None of these libraries is
 * imported.
 */
/* oxlint-disable no-underscore-dangle -- `_zod` is where zod shows its schemas to libraries. */

import type { StandardSchemaV1 } from "@standard-schema/spec";
import { hasZodConversion } from "../data/schema-inspection.ts";
import { type Conversion, instanceOf, type Library, noteFlags } from "./conversion.ts";
import { addNames } from "./enum-names.ts";
import { addHint, type Draft } from "./hints.ts";

/** The parts of zod's schemas and checks that are read. */
interface ZodPart extends StandardSchemaV1 {
  readonly _zod: {
    readonly def: {
      readonly type?: string;
      readonly check?: string;
      readonly coerce?: boolean;
      readonly pattern?: RegExp;
      readonly checks?: readonly ZodPart[];
      readonly values?: readonly unknown[];
      readonly entries?: Draft;
      readonly format?: string;
      readonly in?: ZodPart;
      readonly innerType?: ZodPart;
      readonly keyType?: ZodPart;
    };
    /** Of a lazy schema. */
    readonly innerType?: ZodPart;
    readonly bag?: { readonly Class?: { readonly name: string } };
  };
}

/** `unit`, and the four limits of a number. */
const quantityKeyword = /^unit$|imum$/;

/** The JSON Schema that zod has last generated for each part. Inner parts come first. */
const drafts = new WeakMap<ZodPart, Draft>();

const zod: Library = (_, conversion) => ({
  unrepresentable: "any",
  override({ zodSchema, jsonSchema }: { zodSchema: ZodPart; jsonSchema: Draft }) {
    const { def, innerType = def.innerType ?? def.in } = zodSchema._zod;
    // A unit or range around a conversion describes its output. Only those of its input fit the payload.
    for (const keyword of Object.keys(jsonSchema)) {
      if (quantityKeyword.test(keyword) && hasZodConversion(zodSchema, conversion.toWire)) {
        // The schema's text omits a keyword that is undefined.
        jsonSchema[keyword] = innerType && drafts.get(innerType)?.[keyword];
      }
    }
    drafts.set(zodSchema, jsonSchema);
    addNames(jsonSchema, def.entries);
    const checks = zodChecksOf(zodSchema);
    for (const { pattern } of [...checks, ...zodChecksOf(def.keyType)]) {
      noteFlags(conversion, pattern?.flags);
    }
    conversion.isRefined ||=
      def.type === "pipe" ||
      def.check === "bigint_format" ||
      checks.slice(1).some(({ check }) => check === "custom");
    const className = zodClassOf(zodSchema, conversion);
    if (className !== undefined) {
      // Zod writes a bigint literal as a number.
      for (const keyword of ["type", "const", "enum"]) delete jsonSchema[keyword];
      Object.assign(jsonSchema, instanceOf(className, conversion));
    }
    const isCarried = jsonSchema["instanceOf"] !== undefined;
    const isLeftOut = className !== undefined || /^(map|set|custom)$/.test(def.type ?? "");
    if (isCarried ? checks.length > 1 : isLeftOut) addHint(jsonSchema, "stricter");
    if (def.type === "nan") jsonSchema["type"] = "number";
    const isPreprocessed = def.type === "pipe" && def.in?._zod.def.type === "transform";
    if (def.coerce === true || isPreprocessed || def.type === "catch" || def.type === "success") {
      addHint(jsonSchema, "lenient");
    }
    // A URL is trimmed, too. An IPv6 address is parsed, and its pattern lacks some forms.
    const converts = checks
      .slice(0, -1)
      .some(({ check, format }) => check === "overwrite" || format === "url");
    const isParsed = checks.some(({ format }) => format === "ipv6" || format === "cidrv6");
    if (converts || isParsed) addHint(jsonSchema, "ownLimits");
  },
});

/** A schema with a format is its own first check. */
function zodChecksOf(schema: ZodPart | undefined): readonly ZodPart["_zod"]["def"][] {
  if (schema === undefined) return [];
  return [schema, ...(schema._zod.def.checks ?? [])].map((check) => check._zod.def);
}

/** @returns An empty name for a value that may be of several classes. */
function zodClassOf({ _zod }: ZodPart, { binary }: Conversion): string | undefined {
  const { type, coerce, values = [] } = _zod.def;
  if (type === "date") return "Date";
  if (type === "custom") return _zod.bag?.Class?.name;
  // A small one arrives as a number, and is converted.
  if (type === "bigint") return coerce === true && binary?.int64 === "auto" ? "" : "BigInt";
  const isBigint = (value: unknown): boolean => typeof value === "bigint";
  if (type !== "literal" || !values.some(isBigint)) return undefined;
  return values.every(isBigint) ? "BigInt" : "";
}

interface ArkType {
  readonly internal?: { readonly references?: readonly { readonly flags?: string }[] };
}

/** What arktype passes for a part that JSON Schema cannot express. */
interface ArkGap {
  readonly base: Draft;
  readonly domain?: string;
  readonly unit?: unknown;
  readonly proto?: { readonly name: string };
}

const arktype: Library = (schema, conversion) => {
  // "as": the vendor is arktype.
  const nodes = (schema as ArkType).internal?.references;
  if (nodes === undefined) conversion.hasFlags = true;
  for (const { flags } of nodes ?? []) noteFlags(conversion, flags);
  if (conversion.binary === undefined) return {};
  const as = (name: string | undefined, { base }: ArkGap): Draft => {
    const draft = { ...base, ...instanceOf(name, conversion) };
    if (draft["instanceOf"] === undefined) addHint(draft, "stricter");
    return draft;
  };
  return {
    fallback: {
      date: (gap: ArkGap) => as("Date", gap),
      proto: (gap: ArkGap) => as(gap.proto?.name, gap),
      domain: (gap: ArkGap) => as(gap.domain === "bigint" ? "BigInt" : undefined, gap),
      unit: (gap: ArkGap) => as(typeof gap.unit === "bigint" ? "BigInt" : undefined, gap),
    },
  };
};

/** The parts of valibot's schemas and actions that are read. */
interface ValibotPart {
  readonly kind: string;
  readonly type: string;
  readonly requirement?: unknown;
  readonly literal?: unknown;
  readonly enum?: Draft;
  readonly class?: { readonly name: string };
  readonly entries?: Readonly<Record<string, ValibotPart>>;
  readonly item?: ValibotPart;
}

interface ValibotStep {
  readonly valibotSchema: ValibotPart;
  readonly valibotAction: ValibotPart;
  readonly jsonSchema: Draft & { properties?: Record<string, Draft>; items?: Draft };
}

const valibot: Library = (_, conversion) => ({
  errorMode: "ignore",
  overrideSchema({ valibotSchema: schema, jsonSchema }: ValibotStep) {
    const { type, literal, entries = {}, item } = schema;
    addNames(jsonSchema, schema.enum);
    const isBigint = type === "bigint" || typeof literal === "bigint";
    const className = isBigint ? "BigInt" : type === "date" ? "Date" : schema.class?.name;
    Object.assign(jsonSchema, instanceOf(className, conversion));
    const isLeftOut = className !== undefined || /^(map|set|custom)$/.test(type);
    if (isLeftOut && jsonSchema["instanceOf"] === undefined) addHint(jsonSchema, "stricter");
    // The fallback of a pipe is only visible from outside.
    const noteFallback = (part: ValibotPart | undefined, draft: Draft | undefined): void => {
      if (part !== undefined && "fallback" in part && draft) addHint(draft, "lenient");
    };
    noteFallback(schema, jsonSchema);
    noteFallback(item, jsonSchema.items);
    for (const [name, entry] of Object.entries(entries)) {
      noteFallback(entry, jsonSchema.properties?.[name]);
    }
    // JSON cannot represent a bigint.
    if (typeof jsonSchema["default"] === "bigint") delete jsonSchema["default"];
  },
  overrideAction({ valibotAction: { kind, type, requirement }, jsonSchema }: ValibotStep) {
    if (requirement instanceof RegExp && jsonSchema["pattern"] === requirement.source) {
      noteFlags(conversion, requirement.flags);
    }
    conversion.isRefined ||=
      typeof requirement === "function" ? type !== "integer" : type === "raw_check";
    const converts = kind === "transformation" && !/^(brand|flavor|readonly)$/.test(type);
    if (converts) addHint(jsonSchema, "ownLimits");
  },
});

/** By `vendor`. */
export const libraries: ReadonlyMap<string, Library> = new Map([
  ["zod", zod],
  ["arktype", arktype],
  ["valibot", valibot],
]);
