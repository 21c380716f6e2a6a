/**
 * Declares TypeScript types for a protobuf message, matching the values of `@bufbuild/protobuf`.
 */
import type { DescEnum, DescField, DescMessage, DescOneof } from "@bufbuild/protobuf";
import {
  arrayOf,
  type Declarations,
  type Member,
  mapOf,
  type TypeUnion,
  unionOf,
} from "./declarations.ts";
import { quoted } from "./escape.ts";
import { camelJoin, capitalize } from "./identifiers.ts";

/** Numbers of `ScalarType`, so that the library is not needed here. */
const scalars: Readonly<Record<number, string>> = { 8: "boolean", 9: "string", 12: "Uint8Array" };
const wideIntegers = new Set([3, 4, 6, 16, 18]);
/** `FeatureSet_FieldPresence.EXPLICIT`: the field may be absent. */
const explicit = 1;
/** The well-known types that are imported from the library. Others are declared like any message. */
const commonName =
  /^google\.protobuf\.(Any|Duration|Empty|FieldMask|ListValue|Struct|Timestamp|(Bool|Bytes|Double|Float|U?Int32|U?Int64|String)?Value)$/;

export class ProtobufTypes {
  /** True once a declaration refers to the module of well-known types, as `common`. */
  usesCommon = false;
  readonly #declarations: Declarations;
  readonly #root: string;
  /** By full name. */
  readonly #known = new Map<string, string>();

  /** @param root The name of the root message, already taken from `Names`. */
  constructor(declarations: Declarations, root: string) {
    this.#declarations = declarations;
    this.#root = root;
  }

  declare(type: DescMessage, comments: readonly string[]): void {
    this.#declarations.reserve(this.#root);
    this.#declareAs(this.#root, type, comments);
  }

  #declareAs(name: string, type: DescMessage, comments: readonly string[]): void {
    this.#known.set(type.typeName, name);
    const members = type.members.map((each) =>
      each.kind === "field" ? this.#memberOf(each) : this.#choiceOf(each),
    );
    const base = `protobuf.Message<${quoted(type.typeName)}>`;
    this.#declarations.object(name, { members, base }, comments);
  }

  #memberOf(field: DescField): Member {
    const { fieldKind } = field;
    const presence: number = field.presence;
    const isSingle = fieldKind === "scalar" || fieldKind === "enum";
    return {
      name: field.localName,
      type: this.#typeOf(field),
      isOptional: fieldKind === "message" || (isSingle && presence === explicit),
      mayBeKey: true,
      comment: field.enum === undefined ? undefined : symbolsOf(field.enum),
    };
  }

  /** Converts a oneof, of which at most one field is set. */
  #choiceOf({ localName, fields }: DescOneof): Member {
    const cases = fields.map(
      (field) => `{ case: ${quoted(field.localName)}; value: ${unionOf(this.#typeOf(field))} }`,
    );
    const type = [...cases, "{ case: undefined; value?: undefined }"];
    return { name: localName, type, isOptional: false };
  }

  #typeOf(field: DescField): TypeUnion {
    switch (field.fieldKind) {
      case "scalar":
        return scalarOf(field.scalar, field.longAsString);
      case "enum":
        return ["number"];
      case "message":
        return this.#messageIn(field, field.message, field.oneof === undefined);
      case "list":
        return arrayOf(this.#partOf(field));
      case "map":
        return mapOf(this.#partOf(field));
    }
  }

  /** Returns the type of a list's elements or a map's values. */
  #partOf(field: DescField): TypeUnion {
    if (field.message !== undefined) return this.#messageIn(field, field.message, false);
    if (field.scalar === undefined) return ["number"];
    return scalarOf(field.scalar, "longAsString" in field && field.longAsString);
  }

  /**
   * @param isUnwrapped Whether the library unwraps a wrapper type, such as `Int32Value`, in this
   *   field.
   */
  #messageIn({ parent }: DescField, type: DescMessage, isUnwrapped: boolean): TypeUnion {
    const { typeName } = type;
    if (typeName === "google.protobuf.Struct" && parent.typeName !== "google.protobuf.Value") {
      return ["protobuf.JsonObject"];
    }
    const known = this.#known.get(typeName);
    if (known !== undefined) return [known];
    const [, common, wrapped] = commonName.exec(typeName) ?? [];
    if (common !== undefined) {
      const scalar = type.fields[0]?.scalar;
      if (wrapped !== undefined && isUnwrapped && scalar !== undefined) return scalarOf(scalar);
      this.usesCommon = true;
      return [`common.${common}`];
    }
    const name = this.#declarations.name(capitalize(camelJoin([this.#root, type.name])));
    this.#declarations.depth.inner(() => this.#declareAs(name, type, []));
    return [name];
  }
}

/** @param isLongText Whether the field has the option `jstype = JS_STRING`. */
function scalarOf(type: number, isLongText = false): TypeUnion {
  if (isLongText && wideIntegers.has(type)) return ["string"];
  return [scalars[type] ?? (wideIntegers.has(type) ? "bigint" : "number")];
}

function symbolsOf({ values }: DescEnum): string {
  return values.map(({ name, number }) => `${number} is ${name}`).join(", ");
}
