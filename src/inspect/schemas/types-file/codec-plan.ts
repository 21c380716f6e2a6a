/**
 * Decides by the codec of a topic which types, imports and codec expression the generated file
 * gets.
 */

import { readLayout } from "../../../codec/capnp/layout-reader.ts";
import { namesKeyword } from "../../../codec/json-schema/enum-names.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { declareAvro } from "./avro-types.ts";
import { CapnpTypes } from "./capnp-types.ts";
import { checkablePartOf } from "./checkable-schema.ts";
import type { Declarations } from "./declarations.ts";
import { quoted, templateOf } from "./escape.ts";
import { JsonTypes } from "./json-types.ts";
import { literalOf } from "./literal.ts";
import { ProtobufTypes } from "./protobuf-types.ts";
import type { KnownType, TypesFileOptions } from "./types-file.ts";

/** The code that creates the codec of a neuron. */
export interface CodecPlan {
  /** The codec expression. If it is absent, the user has to supply the codec. */
  readonly codec?: string | undefined;
  /** The imports of the expression, by module. */
  readonly imports?: Readonly<Record<string, readonly string[]>>;
  /** The packages that the modules need. */
  readonly packages?: readonly string[];
  /** The declaration of the schema that the expression names. */
  readonly schema?: string;
  /** Whether no type was declared. */
  readonly isUntyped?: boolean;
}

/** The destination of the declarations. */
export interface Target extends TypesFileOptions {
  /** The name for the type of the neuron's values. */
  readonly name: string;
  /** The paragraphs of its doc comment so far. */
  readonly notes: readonly string[];
  readonly declarations: Declarations;
}

/** Declares the types of a topic, and returns the code that creates its codec. */
export function planOf(codec: string, schema: KnownType, target: Target): CodecPlan {
  try {
    return planWith(codec, schema, target);
  } catch (cause) {
    // The schema comes from another program, so no error in it may break the other types of the
    // file.
    target.declarations.clear();
    target.onUnreadable?.(schema.topic, reasonOf(cause));
    return planWith(codec, { topic: schema.topic }, target);
  }
}

function planWith(codec: string, schema: KnownType, target: Target): CodecPlan {
  // Node 20 has no zstd, and a file that needs it would not load there.
  const [, inner, compression] = /^(.+)_(brotli|gzip)$/.exec(codec) ?? [];
  if (inner !== undefined) {
    const plan = planWith(inner, schema, target);
    if (plan.codec === undefined) return plan;
    return {
      ...plan,
      codec: `compressedCodec(${plan.codec}, "${compression}")`,
      imports: { ...plan.imports, "plexo/compressed": ["compressedCodec"] },
    };
  }
  switch (codec) {
    case "string_UTF-8":
      declareAs("string", target);
      return { codec: "stringCodec", imports: { plexo: ["stringCodec"] } };
    case "bytes":
      declareAs("Uint8Array", target);
      return { codec: "bytesCodec", imports: { plexo: ["bytesCodec"] } };
    case "json":
      return planOfJson(schema, target);
    case "msgpack":
      return planOfBinary(schema, target, "msgpack", "msgpackr");
    case "cbor":
      return planOfBinary(schema, target, "cbor", "cbor-x");
    case "avro":
      return planOfAvro(schema, target) ?? { isUntyped: true };
    case "protobuf":
      return planOfProtobuf(schema, target) ?? { isUntyped: true };
    case "capnp":
      return planOfCapnp(schema, target) ?? { isUntyped: true };
    default:
      return { isUntyped: true };
  }
}

function planOfCapnp({ notation, text }: KnownType, target: Target): CodecPlan | undefined {
  const { name, notes, declarations } = target;
  if (notation !== "capnp" || text === undefined) return undefined;
  new CapnpTypes(declarations, name).declare(readLayout(text), [
    ...notes,
    "The schema leaves open which numbers are those of enums.",
  ]);
  const constant = declarations.names.take(`schemaOf${name}`);
  return {
    schema: `const ${constant} = ${templateOf(text)};`,
    codec: `capnpCodec<${name}>(${constant})`,
    imports: { "plexo/capnp": ["capnpCodec"] },
  };
}

function planOfProtobuf(schema: KnownType, target: Target): CodecPlan | undefined {
  const { notation, text, typeName = "", descriptorSet } = schema;
  const { name, notes, declarations, messageSchema } = target;
  if (notation !== "protobuf" || text === undefined || messageSchema === undefined)
    return undefined;
  const types = new ProtobufTypes(declarations, name);
  types.declare(messageSchema(descriptorSet === undefined ? text : schema), notes);
  const definition =
    descriptorSet === undefined
      ? templateOf(text)
      : `{\n  typeName: ${quoted(typeName)},\n  descriptorSet:\n    ${quoted(descriptorSet)},\n}`;
  const constant = declarations.names.take(`${name}Schema`);
  return {
    // Exported, because users need it to create messages.
    schema: `export const ${constant}: GenMessage<${name}> = messageSchema(${definition});`,
    codec: `protobufCodec(${constant})`,
    imports: {
      "@bufbuild/protobuf": ["type * as protobuf"],
      "@bufbuild/protobuf/codegenv2": ["type GenMessage"],
      ...(types.usesCommon && {
        "@bufbuild/protobuf/wkt": ["type * as common"],
      }),
      "plexo/protobuf": ["messageSchema", "protobufCodec"],
    },
    packages: ["@bufbuild/protobuf"],
  };
}

function planOfAvro({ notation, text }: KnownType, target: Target): CodecPlan | undefined {
  const { name, notes, declarations } = target;
  if (notation !== "avro" || text === undefined) return undefined;
  const value = declareAvro(declarations, name, text, notes);
  if (value === undefined) throw new Error("it is not a valid Avro schema");
  const constant = declarations.names.take(`schemaOf${name}`);
  return {
    schema: declarationOf(constant, value),
    // With this option, every long is decoded as a bigint.
    codec: `avroCodec<${name}>(${constant}, { int64: "bigint" })`,
    imports: { "plexo/avro": ["avroCodec"] },
    packages: ["avsc"],
  };
}

function planOfJson(schema: KnownType, target: Target): CodecPlan {
  const { value, lacksMembers } = declareJson(schema, target);
  const { name } = target;
  if (value === undefined) {
    return { codec: `jsonCodec<${name}>()`, imports: { "plexo/json": ["jsonCodec"] } };
  }
  const constant = target.declarations.names.take(`schemaOf${name}`);
  return {
    schema: declarationOf(constant, value),
    codec: `jsonSchemaCodec<${name}>(${constant}${lacksMembers ? ", { stripUndeclared: false }" : ""})`,
    imports: { "plexo/json-schema": ["jsonSchemaCodec"] },
    packages: ["ajv", "json-schema-to-ts"],
  };
}

function planOfBinary(
  schema: KnownType,
  target: Target,
  format: "msgpack" | "cbor",
  library: string,
): CodecPlan {
  const { value, hasBigints, lacksMembers } = declareJson(
    schema,
    target,
    "Nothing checks its values on arrival.",
  );
  const text = JSON.stringify(value ?? {});
  const hasMeaning = text.includes('"unit":"') || text.includes(`"${namesKeyword}":`);
  const constant = hasMeaning
    ? target.declarations.names.take(`schemaOf${target.name}`)
    : undefined;
  const settings = [
    ...(hasBigints ? ['int64: "bigint"'] : []),
    ...(constant && lacksMembers ? ["stripUndeclared: false"] : []),
  ].join(", ");
  const options = settings ? `${constant ?? "undefined"}, { ${settings} }` : (constant ?? "");
  const maker = `${format}Codec`;
  return {
    // The codec's type parameter makes the compiler check that the format can carry the type. That
    // check never ends for recursive tuples, and fails for mutually exclusive members.
    codec: `${maker}${constant ? "" : "<unknown>"}(${options}) as Codec<${target.name}>`,
    imports: { [`plexo/${format}`]: [maker], plexo: ["type Codec"] },
    packages: [library],
    ...(constant && { schema: announcerOf(constant, JSON.parse(schema.text ?? "")) }),
  };
}

/** Declares a Standard Schema that accepts every value, so that a codec can compare its units and enums. */
function announcerOf(constant: string, schema: unknown): string {
  const head = "      input: (): object => (";
  return `const ${constant} = {
  "~standard": {
    version: 1,
    vendor: "plexo",
    validate: (value: unknown) => ({ value }),
    types: undefined as { input: unknown; output: unknown } | undefined,
    jsonSchema: {
${head}${literalOf(schema, "      ", head.length + 2)}),
    },
  },
} as const;`;
}

function declarationOf(constant: string, schema: unknown): string {
  // Without a type annotation, the compiler would compare the parts of the schema with each other.
  const head = `const ${constant}: ${typeof schema === "string" ? "string" : "object"} = `;
  return `${head}${literalOf(schema, "", head.length + 1)};`;
}

function declareAs(type: string, { declarations, name, notes }: Target, ...more: string[]): void {
  declarations.reserve(name);
  declarations.alias(name, [type], [...notes, ...more]);
}

/** The keywords that can declare members, and that the schema of a generated file may lack. */
const declaringKeywords = new Set(
  "if then else dependencies dependentSchemas unevaluatedProperties patternProperties $dynamicRef".split(
    " ",
  ),
);

/**
 * Declares the types of a JSON Schema.
 * @returns As `value`, the schema that can check them, if there is one. `lacksMembers` is true if the
 *   types may have members that this schema does not declare.
 */
function declareJson(
  { topic, notation, text }: KnownType,
  target: Target,
  ...remarks: readonly string[]
): { readonly value?: object; readonly hasBigints?: boolean; readonly lacksMembers?: boolean } {
  const { name, notes, declarations } = target;
  const checkable =
    notation === "json-schema" && text !== undefined ? checkablePartOf(text) : undefined;
  if (checkable === undefined) {
    if (notation === "json-schema") target.onUnreadable?.(topic, "it is not JSON, or is too deep");
    declareAs("unknown", target, "Its programs give no schema that can be read.");
    return {};
  }
  const { schema, description, unchecked } = checkable;
  const { hasBigints } = checkable.rules;
  const types = new JsonTypes(declarations, checkable);
  types.declare(name, () => {
    const open = types.open.length > 0 ? `The schema leaves open: ${abbreviated(types.open)}.` : "";
    const rules = unchecked.length > 0 ? `Not checked here: ${abbreviated(unchecked)}.` : "";
    return [...notes, description ?? "", open, ...(remarks.length > 0 ? remarks : [rules])];
  });
  if (typeof schema === "boolean" || Object.keys(schema).length === 0) return { hasBigints };
  const value = { $schema: "https://json-schema.org/draft/2020-12/schema", ...schema };
  return { value, hasBigints, lacksMembers: unchecked.some((each) => declaringKeywords.has(each)) };
}

const namedMax = 12;

function abbreviated(names: readonly string[]): string {
  const rest = names.length - namedMax;
  return names.slice(0, namedMax).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
