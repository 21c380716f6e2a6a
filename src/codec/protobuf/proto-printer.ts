/** Prints `.proto` text from the descriptors in generated code. */
import type {
  DescEnum,
  DescField,
  DescFile,
  DescMessage,
  DescOneof,
  ScalarType,
} from "@bufbuild/protobuf";
import { protobuf } from "./library.ts";

/**
 * Prints the file of `type`, then the files that it depends on. Well-known types are only imported.
 * The first line names the type.
 */
export function definitionOf(type: DescMessage): string {
  const files = [...reachedFrom(type.file, new Set())];
  return [
    `// ${type.typeName}`,
    ...files.flatMap((file, index) => [
      ...(index === 0 ? [] : ["", `// ${file.name}.proto`]),
      ...linesOfFile(file),
    ]),
    "",
  ].join("\n");
}

function reachedFrom(file: DescFile, known: Set<DescFile>): Set<DescFile> {
  if (known.has(file) || isWellKnown(file)) return known;
  known.add(file);
  for (const dependency of file.dependencies) reachedFrom(dependency, known);
  return known;
}

function isWellKnown({ name }: DescFile): boolean {
  return name.startsWith("google/protobuf/");
}

function* linesOfFile(file: DescFile): Generator<string> {
  yield syntaxOf(file);
  if (file.proto.package !== "") yield `package ${file.proto.package};`;
  for (const { name } of file.dependencies) yield `import "${name}.proto";`;
  for (const type of file.enums) yield* linesOfEnum(type);
  for (const type of file.messages) yield* linesOfMessage(type);
}

function syntaxOf({ edition }: DescFile): string {
  const { Edition } = protobuf();
  if (edition === Edition.EDITION_PROTO2) return 'syntax = "proto2";';
  if (edition === Edition.EDITION_PROTO3) return 'syntax = "proto3";';
  return `edition = "${Edition[edition].replace("EDITION_", "")}";`;
}

function* linesOfEnum(type: DescEnum): Generator<string> {
  yield `enum ${type.name} {`;
  if (hasFeatures(type.file) && !type.open) yield "  option features.enum_type = CLOSED;";
  if (type.proto.options?.allowAlias === true) yield "  option allow_alias = true;";
  for (const { name, number } of type.values) yield `  ${name} = ${number};`;
  yield "}";
}

function* linesOfMessage(type: DescMessage, head = `message ${type.name}`): Generator<string> {
  yield `${head} {`;
  const groups = new Set(type.fields.filter(isGroup).map(({ message }) => message));
  for (const inner of type.nestedEnums) yield* indented(linesOfEnum(inner));
  for (const inner of type.nestedMessages) {
    if (!groups.has(inner)) yield* indented(linesOfMessage(inner));
  }
  for (const member of type.members) {
    yield* indented(member.kind === "field" ? linesOfField(member) : linesOfOneof(member));
  }
  yield "}";
}

function* linesOfOneof({ name, fields }: DescOneof): Generator<string> {
  yield `oneof ${name} {`;
  for (const field of fields) yield* indented(linesOfField(field));
  yield "}";
}

function* indented(lines: Iterable<string>): Generator<string> {
  for (const line of lines) yield `  ${line}`;
}

function* linesOfField(field: DescField): Generator<string> {
  if (!isGroup(field)) yield lineOfField(field);
  else {
    const { message, number } = field;
    yield* linesOfMessage(message, `${labelOf(field)}group ${message.name} = ${number}`);
  }
}

/**
 * Whether the field is a proto2 group, which declares its message inline and has the encoding
 * DELIMITED.
 */
function isGroup(field: DescField): field is DescField & { readonly message: DescMessage } {
  return isDelimited(field) && !hasFeatures(field.parent.file);
}

function isDelimited(field: DescField): boolean {
  return "delimitedEncoding" in field && field.delimitedEncoding;
}

function lineOfField(field: DescField): string {
  const { name, number } = field;
  const type = field.message?.typeName ?? field.enum?.typeName ?? nameOf(field.scalar);
  if (field.fieldKind === "map")
    return `map<${nameOf(field.mapKey)}, ${type}> ${name} = ${number};`;
  const options = [...optionsOf(field)].join(", ");
  return `${labelOf(field)}${type} ${name} = ${number}${options && ` [${options}]`};`;
}

function labelOf(field: DescField): string {
  const { Edition, FeatureSet_FieldPresence: Presence } = protobuf();
  if (field.fieldKind === "list") return "repeated ";
  if (field.oneof !== undefined || hasFeatures(field.parent.file)) return "";
  if (field.presence === Presence.LEGACY_REQUIRED) return "required ";
  const isProto2 = field.parent.file.edition === Edition.EDITION_PROTO2;
  const isMarked = field.presence === Presence.EXPLICIT && field.message === undefined;
  return isProto2 || isMarked ? "optional " : "";
}

/** Whether the file uses editions, where features replace labels. */
function hasFeatures({ edition }: DescFile): boolean {
  const { Edition } = protobuf();
  return edition !== Edition.EDITION_PROTO2 && edition !== Edition.EDITION_PROTO3;
}

/** The default comes last, because a string default may contain anything. */
function* optionsOf(field: DescField): Generator<string> {
  const { FeatureSet_FieldPresence: Presence } = protobuf();
  if (hasFeatures(field.parent.file)) {
    const { presence, fieldKind } = field;
    if (fieldKind !== "list" && presence !== Presence.EXPLICIT) {
      yield `features.field_presence = ${Presence[presence]}`;
    }
    if (isDelimited(field)) yield "features.message_encoding = DELIMITED";
  }
  const { defaultValue } = field.proto;
  if (defaultValue !== "") yield `default = ${literalOf(field.scalar, defaultValue)}`;
}

/** In descriptors, bytes are already escaped, but strings are not. */
function literalOf(type: ScalarType | undefined, value: string): string {
  const { ScalarType } = protobuf();
  if (type === ScalarType.STRING) return JSON.stringify(value);
  return type === ScalarType.BYTES ? `"${value}"` : value;
}

function nameOf(type: ScalarType | undefined): string {
  return type === undefined ? "" : protobuf().ScalarType[type].toLowerCase();
}
