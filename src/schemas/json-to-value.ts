/**
 * Turns parsed JSON, as `jsonOfValue` writes it, into the values of Avro and Cap'n Proto. Parts that
 * do not fit stay as they are, so that the codec names them in its error.
 */
import {
  type AvroSchema,
  type AvroType,
  isWrapped,
  kindOf,
  loadAvsc,
} from "../codec/avro/library.ts";
import type { ElementType, FieldType, StructLayout } from "../codec/capnp/layout.ts";
import { readLayout } from "../codec/capnp/layout-reader.ts";
import { bytesOfBase64 } from "./base64.ts";

type Converter = (json: unknown) => unknown;

/** Returns the converter for an Avro codec with `int64: "bigint"`. */
export function avroConverter(schema: AvroSchema): Converter {
  const type = loadAvsc().Type.forSchema(schema);
  return (json) => avroValueOf(type, json);
}

export function capnpConverter(definition: string): Converter {
  const layout = readLayout(definition);
  return (json) => capnpValueOf(layout, json);
}

function avroValueOf(type: AvroType, json: unknown): unknown {
  switch (kindOf(type)) {
    case "long":
      return asBigint(json);
    case "float":
    case "double":
      return asFloat(json);
    case "bytes":
    case "fixed":
      return asBytes(json);
    case "array":
      return Array.isArray(json) ? json.map((each) => avroValueOf(type.itemsType, each)) : json;
    case "map":
      return withMembers(json, () => type.valuesType, avroValueOf);
    case "record": {
      const typeOf = (key: string): AvroType | undefined =>
        type.fields.find(({ name }) => name === key)?.type;
      return withMembers(json, typeOf, avroValueOf);
    }
    case "union":
      return unionValueOf(type, json);
    default:
      return json;
  }
}

function unionValueOf(union: AvroType, json: unknown): unknown {
  const { types } = union;
  if (isWrapped(union)) {
    const typeOf = (key: string): AvroType | undefined =>
      types.find(({ branchName }) => branchName === key);
    return withMembers(json, typeOf, avroValueOf);
  }
  const isText = (type: AvroType): boolean => ["string", "enum"].includes(kindOf(type));
  if (typeof json === "string" && types.some(isText)) return json;
  // The branches of an unwrapped union have different JSON forms, so at most one changes the value.
  return types.reduce((value, type) => (value === json ? avroValueOf(type, json) : value), json);
}

function capnpValueOf({ fields }: StructLayout, json: unknown): unknown {
  return withMembers(json, (key) => fields.find(({ name }) => name === key), capnpPartOf);
}

function capnpPartOf(type: FieldType | ElementType, json: unknown): unknown {
  switch (type.kind) {
    case "number":
      if (type.number.name.startsWith("Float")) return asFloat(json);
      return type.number.bitCount === 64 ? asBigint(json) : json;
    case "data":
      return asBytes(json);
    case "group":
    case "struct":
      return capnpValueOf(type.layout, json);
    case "pointer":
      return capnpPartOf(type.to, json);
    case "list":
      return Array.isArray(json) ? json.map((each) => capnpPartOf(type.of, each)) : json;
    default:
      return json;
  }
}

/** Converts each member of an object that has a type. */
function withMembers<Type>(
  json: unknown,
  typeOf: (key: string) => Type | undefined,
  convert: (type: Type, member: unknown) => unknown,
): unknown {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  const members = Object.entries(json).map(([key, member]: [string, unknown]) => {
    const type = typeOf(key);
    return [key, type === undefined ? member : convert(type, member)];
  });
  return Object.fromEntries(members);
}

function asBigint(json: unknown): unknown {
  return typeof json === "number" && Number.isInteger(json) ? BigInt(json) : json;
}

function asFloat(json: unknown): unknown {
  const isName = json === "NaN" || json === "Infinity" || json === "-Infinity";
  return isName || typeof json === "bigint" ? Number(json) : json;
}

function asBytes(json: unknown): unknown {
  return typeof json === "string" ? (bytesOfBase64(json) ?? json) : json;
}
