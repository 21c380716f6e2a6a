/** Describes the JSON form of a topic's values, as the transcoders write it, in JSON Schema. */
import type { DescEnum, DescField, DescMessage } from "@bufbuild/protobuf";
import {
  type AvroSchema,
  type AvroType,
  isWrapped,
  kindOf,
  loadAvsc,
} from "../../codec/avro/library.ts";
import type { ElementType, Field, FieldType, StructLayout } from "../../codec/capnp/layout.ts";
import type { SchemaField } from "../../codec/json-schema/fields.ts";
import type { Keywords } from "../../codec/json-schema/subschema.ts";
import { stringCodec } from "../../codec/string.ts";
import { readUnits } from "../../inspect/schemas/declared-units.ts";
import { loadLibraryCodecs } from "../../inspect/schemas/load-binary-codecs.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { parseSchemaText, protobufDefinitionOf } from "../../inspect/schemas/schema-text.ts";
import type { SchemaText } from "../../plexus/network/description.ts";

export const text: Keywords = { type: "string" };
export const flag: Keywords = { type: "boolean" };
export const time: Keywords = { type: "string", format: "date-time" };
export const bytes: Keywords = { type: "string", format: "byte", contentEncoding: "base64" };

const double = { type: "number" };
const float32Max = 3.4028234663852886e38;
const float = { ...double, format: "float", minimum: -float32Max, maximum: float32Max };

/** @throws {Error} (rejects) if the schema is malformed, or its library is missing. */
export async function jsonFormOf(topic: string, schema: SchemaText | undefined): Promise<unknown> {
  const named = new Definitions();
  switch (schema?.notation) {
    case "json-schema":
      return parseSchemaText(schema);
    case "avro": {
      // "as": the library checks it.
      const type = loadAvsc().Type.forSchema(parseSchemaText(schema) as AvroSchema);
      return named.around(ofAvro(type, named, readUnits(schema)));
    }
    case "capnp": {
      const { layoutIn } = await import("../../codec/capnp/layout-codec.ts");
      return named.around(ofCapnp({ kind: "struct", layout: layoutIn(schema.text) }, named));
    }
    case "protobuf": {
      const { messageSchema } = await (await loadLibraryCodecs()).protobuf();
      return named.around(ofMessage(messageSchema(protobufDefinitionOf(schema)), named));
    }
    default:
      if (payloadFormatOf(topic).codecName === stringCodec.name) return text;
      return { description: "The type has no schema." };
  }
}

/** The named types of a schema, which may be recursive. */
class Definitions {
  readonly #keys = new Map<object, string>();
  readonly #parts = new Map<string, Keywords>();

  refer(type: { readonly name?: string | undefined }, describe: () => Keywords): Keywords {
    let key = this.#keys.get(type);
    if (key === undefined) {
      key = type.name?.split(".").at(-1) ?? "Record";
      while (this.#parts.has(key)) key += this.#parts.size;
      this.#keys.set(type, key);
      // Reserves the key before the fields are read.
      this.#parts.set(key, {});
      this.#parts.set(key, describe());
    }
    return { $ref: `#/$defs/${key}` };
  }

  around(root: Keywords): Keywords {
    return { ...root, $defs: Object.fromEntries(this.#parts) };
  }
}

function integerOf(bitCount: number, isSigned: boolean): Keywords {
  const integer = { type: "integer", format: `${isSigned ? "int" : "uint"}${bitCount}` };
  // A JavaScript number cannot hold the limits of 64 bits.
  if (bitCount === 64) return isSigned ? integer : { ...integer, minimum: 0 };
  const minimum = isSigned ? -(2 ** (bitCount - 1)) : 0;
  // Go would write a list of uint8 as base64.
  const format = bitCount === 8 ? "int16" : integer.format;
  return { ...integer, format, minimum, maximum: minimum + 2 ** bitCount - 1 };
}

function recordOf(fields: readonly (readonly [string, Keywords])[]): Keywords {
  return { type: "object", properties: Object.fromEntries(fields), additionalProperties: false };
}

/** Limits the fields that are set in each group. Generators ignore `not`, and keep the plain model. */
function choicesOf(groups: readonly (readonly string[])[], count: "Exactly" | "At most"): Keywords {
  if (groups.length === 0) return {};
  const violations = groups.map((names) => {
    const each = names.map((name) => ({ required: [name] }));
    return { ...(count === "At most" && { anyOf: each }), not: { oneOf: each } };
  });
  const rules = groups.map((names) => `${count} one of ${names.join(", ")} is set.`);
  return { description: rules.join(" "), not: { anyOf: violations } };
}

const avroScalars: Readonly<Record<string, Keywords>> = {
  null: { type: "null" },
  boolean: flag,
  int: integerOf(32, true),
  long: integerOf(64, true),
  float,
  double,
  bytes,
  string: text,
};

function ofAvro(type: AvroType, named: Definitions, units?: SchemaField): Keywords {
  switch (kindOf(type)) {
    case "record":
      return named.refer(type, () => {
        const fields = type.fields.map((field) => {
          const own = units?.fields().get(field.name);
          return [field.name, { ...ofAvro(field.type, named, own), unit: own?.unit }] as const;
        });
        const required = type.fields.filter((field) => field.defaultValue() === undefined);
        return { ...recordOf(fields), required: required.map(({ name }) => name) };
      });
    case "enum":
      return named.refer(type, () => ({ ...text, enum: type.symbols }));
    case "fixed": {
      const length = 4 * Math.ceil(type.size / 3);
      return { ...bytes, minLength: length, maxLength: length, description: `${type.size} bytes` };
    }
    case "array":
      return { type: "array", items: ofAvro(type.itemsType, named) };
    case "map":
      return { type: "object", additionalProperties: ofAvro(type.valuesType, named) };
    case "union": {
      if (!isWrapped(type)) return { anyOf: type.types.map((each) => ofAvro(each, named, units)) };
      const branches = type.types.filter((each) => kindOf(each) !== "null");
      const record = recordOf(branches.map((each) => [each.branchName, ofAvro(each, named)]));
      const wrapper = { ...record, minProperties: 1, maxProperties: 1 };
      return branches.length < type.types.length ? { anyOf: [wrapper, { type: "null" }] } : wrapper;
    }
    default:
      return avroScalars[kindOf(type)] ?? {};
  }
}

function ofCapnp(type: FieldType | ElementType, named: Definitions): Keywords {
  switch (type.kind) {
    case "void":
      return { ...flag, const: true };
    case "boolean":
      return flag;
    case "number": {
      const { name, bitCount } = type.number;
      if (name.startsWith("Float")) return bitCount === 32 ? float : double;
      return integerOf(bitCount, name.startsWith("Int"));
    }
    case "text":
      return text;
    case "data":
      return bytes;
    case "list":
      return { type: "array", items: ofCapnp(type.of, named) };
    case "pointer":
      return ofCapnp(type.to, named);
    case "group":
      return ofStruct(type.layout, named);
    case "struct":
      return named.refer(type.layout, () => ofStruct(type.layout, named));
  }
}

function ofStruct({ fields, union }: StructLayout, named: Definitions): Keywords {
  const isRequired = (field: Field): boolean =>
    field.member === undefined && !(field.kind === "pointer" && field.to.kind === "struct");
  const members = fields.filter(({ member }) => member !== undefined).map(({ name }) => name);
  return {
    type: "object",
    properties: Object.fromEntries(fields.map((field) => [field.name, ofCapnp(field, named)])),
    required: fields.filter(isRequired).map(({ name }) => name),
    ...choicesOf(union ? [members] : [], "Exactly"),
  };
}

/** ProtoJSON has strings for 64-bit integers, and for the keys of maps. */
function digitsOf(bitCount: number, isSigned: boolean): Keywords {
  const limit = 2n ** BigInt(isSigned ? bitCount - 1 : bitCount);
  const pattern = `^(0|${isSigned ? `-${limit}|-?` : ""}${digitsUpTo(limit - 1n)})$`;
  return { ...text, pattern, description: `A ${bitCount}-bit integer` };
}

const signedDigits = digitsOf(64, true);
const unsignedDigits = digitsOf(64, false);
/** By the numbers of `FieldDescriptorProto.Type`. */
const protobufScalars: Readonly<Record<number, Keywords>> = {
  1: double,
  2: float,
  3: signedDigits,
  4: unsignedDigits,
  5: integerOf(32, true),
  6: unsignedDigits,
  7: integerOf(32, false),
  8: flag,
  9: text,
  12: bytes,
  13: integerOf(32, false),
  15: integerOf(32, true),
  16: signedDigits,
  17: integerOf(32, true),
  18: signedDigits,
};
/** The types with a form of their own in ProtoJSON, apart from the wrappers of scalars. */
const wellKnown = new Map<string, Keywords>([
  ["google.protobuf.Timestamp", time],
  ["google.protobuf.Duration", { ...text, pattern: "^-?[0-9]+(\\.[0-9]{1,9})?s$" }],
  ["google.protobuf.FieldMask", text],
  ["google.protobuf.Any", { type: "object", additionalProperties: true }],
  ["google.protobuf.Struct", { type: "object", additionalProperties: true }],
  ["google.protobuf.ListValue", { type: "array" }],
  ["google.protobuf.Value", {}],
  ["google.protobuf.NullValue", { type: "null" }],
]);

function ofMessage(type: DescMessage | DescEnum, named: Definitions): Keywords {
  const special = wellKnown.get(type.typeName);
  if (special !== undefined) return special;
  if (type.kind === "enum")
    return named.refer(type, () => ({ ...text, enum: type.values.map(({ name }) => name) }));
  const [first] = type.fields;
  if (first && /^google\.protobuf\.\w+Value$/.test(type.typeName) && type.fields.length === 1)
    return ofField(first, named);
  const oneofs = type.oneofs.map(({ fields }) => fields.map(({ jsonName }) => jsonName));
  return named.refer(type, () => ({
    ...recordOf(type.fields.map((field) => [field.jsonName, ofField(field, named)])),
    ...choicesOf(oneofs, "At most"),
  }));
}

function ofField(field: DescField, named: Definitions): Keywords {
  const type = field.message ?? field.enum;
  const value = type ? ofMessage(type, named) : (protobufScalars[field.scalar ?? 0] ?? {});
  if (field.fieldKind === "list") return { type: "array", items: value };
  if (field.fieldKind !== "map") return value;
  const propertyNames = ofMapKey(protobufScalars[field.mapKey] ?? text);
  return { type: "object", additionalProperties: value, propertyNames };
}

function ofMapKey(key: Keywords): Keywords {
  if (key === flag) return { ...text, pattern: "^(true|false)$" };
  return key["type"] === "integer" ? digitsOf(32, key["minimum"] !== 0) : key;
}

/** A regular expression for the integers from 1 to `max`, which is at least 10. */
export function digitsUpTo(max: bigint): string {
  const digits = String(max);
  const smaller = Array.from(digits, Number).flatMap((digit, index) => {
    const lowest = index === 0 ? 1 : 0;
    const rest = `[0-9]{${digits.length - index - 1}}`;
    return digit > lowest ? `${digits.slice(0, index)}[${lowest}-${digit - 1}]${rest}` : [];
  });
  return `(${[`[1-9][0-9]{0,${digits.length - 2}}`, ...smaller, digits].join("|")})`;
}
