/** Parses the `.proto` text from `definitionOf` back into a message descriptor. */
import type { DescFile, DescMessage, MessageInitShape } from "@bufbuild/protobuf";
import type {
  DescriptorProtoSchema,
  EnumDescriptorProtoSchema,
  FieldDescriptorProto_Type,
  FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { protobuf } from "./library.ts";
import { linkedMessage, wellKnownFiles } from "./linking.ts";

interface FieldParts {
  readonly name: string;
  readonly number: number;
  type?: FieldDescriptorProto_Type;
  readonly typeName?: string;
  readonly defaultValue?: string;
}
type EnumParts = MessageInitShape<typeof EnumDescriptorProtoSchema>;

interface MessageParts {
  readonly name: string;
  readonly field: FieldParts[];
  readonly nestedType: MessageInitShape<typeof DescriptorProtoSchema>[];
  readonly enumType: EnumParts[];
  readonly oneofDecl: { readonly name: string }[];
}

interface FileParts {
  readonly name: string;
  package: string;
  syntax: string;
  edition: string;
  readonly dependency: string[];
  readonly messageType: MessageParts[];
  readonly enumType: EnumParts[];
}

/** The block that is being parsed: a message, an enum or a oneof. */
interface Scope {
  readonly fullName: string;
  readonly message?: MessageParts;
  readonly isOneof?: boolean;
  readonly enumeration?: {
    readonly name: string;
    readonly value: { readonly name: string; readonly number: number }[];
    readonly options: { allowAlias?: boolean; features?: object };
  };
}

const fieldLine =
  /^(?:(optional|required|repeated) )?(?:map<(\w+), ([\w.]+)>|([\w.]+)) (\w+) = (\d+)(?: \[(.*?)(?:, )?(?:default = (.*))?\])?;$/;
const scalarName = /^(?:[su]?int(?:32|64)|s?fixed(?:32|64)|double|float|bool|string|bytes)$/;
const groupLine = /^(?:(optional|required|repeated) )?group (\w+) = (\d+) \{$/;

/**
 * @param text The definition of a message, as `Schema.text` of `protobufCodec` has it.
 * @throws {UsageError} if it is not one, or `@bufbuild/protobuf` is not installed.
 */
export function messageDescriptor(text: string): DescMessage {
  if (typeof text !== "string") throw wrongArgument("a definition", text, "a string");
  const root = /^\/\/ (\S+)\n/.exec(text)?.[1] ?? "";
  // Before the `try`, so that a missing library is reported as such.
  const files = new DefinitionFiles(`${root}.proto`);
  let type: DescMessage | undefined;
  try {
    type = linkedMessage(files.read(text), root);
  } catch (cause) {
    throw new UsageError(`this is not a definition of a message: ${reasonOf(cause)}`, { cause });
  }
  if (type !== undefined) return type;
  throw new UsageError(
    "this is not a definition of a message: its first line has to name one that it defines, as in the schema " +
      "of protobufCodec",
  );
}

class DefinitionFiles {
  readonly #files: FileParts[] = [];
  readonly #scopes: Scope[] = [];
  /** The fields whose type is a name, of a message or of an enum. */
  readonly #named: FieldParts[] = [];
  readonly #enums = new Set(wellKnownFiles().flatMap(enumsIn));

  constructor(name: string) {
    this.#open(name);
  }

  read(text: string): readonly FileDescriptorProto[] {
    const {
      create,
      Edition,
      FieldDescriptorProto_Type: Type,
      FileDescriptorProtoSchema,
    } = protobuf();
    for (const line of text.split("\n").slice(1)) this.#line(line.trim());
    for (const field of this.#named) {
      // Groups have their type already.
      field.type ??= this.#enums.has(field.typeName ?? "") ? Type.ENUM : Type.MESSAGE;
    }
    return this.#files.map(({ edition, ...file }) => {
      // The members of `Edition` are named after the editions; see proto-printer.ts.
      const number = Edition[`EDITION_${edition}` as keyof typeof Edition];
      return create(FileDescriptorProtoSchema, {
        ...file,
        ...(edition !== "" && { edition: number }),
      });
    });
  }

  #open(name: string): FileParts {
    const file = {
      name,
      package: "",
      syntax: "",
      edition: "",
      dependency: [],
      messageType: [],
      enumType: [],
    };
    this.#files.push(file);
    return file;
  }

  #line(line: string): void {
    const scope = this.#scopes.at(-1);
    if (line === "}") this.#scopes.pop();
    else if (/^(message|enum|oneof) \w+ \{$/.test(line)) this.#begin(line, scope);
    else if (scope === undefined) this.#lineOfFile(line);
    else if (scope.enumeration !== undefined) lineOfEnum(line, scope.enumeration);
    else if (scope.message !== undefined) this.#lineOfMessage(line, scope, scope.message);
  }

  #lineOfFile(line: string): void {
    const file = this.#files.at(-1);
    const [, word, value = ""] =
      /^(\/\/|syntax =|edition =|package|import) "?([^"; ]+)"?;?$/.exec(line) ?? [];
    if (word === "//") this.#open(value);
    if (file === undefined) return;
    if (word === "syntax =") file.syntax = value;
    if (word === "edition =") Object.assign(file, { syntax: "editions", edition: value });
    if (word === "package") file.package = value;
    if (word === "import") file.dependency.push(value);
  }

  #begin(line: string, outer: Scope | undefined): void {
    const [kind, name = ""] = line.split(" ");
    if (kind === "oneof") {
      outer?.message?.oneofDecl.push({ name });
      if (outer !== undefined) this.#scopes.push({ ...outer, isOneof: true });
      return;
    }
    const fullName = this.#fullName(name, outer);
    const around = outer?.message ?? this.#files.at(-1);
    if (kind === "enum") {
      const enumeration = { name, value: [], options: {} };
      around?.enumType.push(enumeration);
      this.#enums.add(fullName);
      this.#scopes.push({ fullName, enumeration });
    } else this.#beginMessage(name, outer);
  }

  #beginMessage(name: string, outer: Scope | undefined): void {
    const message = { name, field: [], nestedType: [], enumType: [], oneofDecl: [] };
    if (outer?.message === undefined) this.#files.at(-1)?.messageType.push(message);
    else outer.message.nestedType.push(message);
    this.#scopes.push({ fullName: this.#fullName(name, outer), message });
  }

  /** With a dot in front, as descriptors refer to types. */
  #fullName(name: string, outer: Scope | undefined): string {
    const path = this.#files.at(-1)?.package ?? "";
    return `${outer?.fullName ?? (path === "" ? "" : `.${path}`)}.${name}`;
  }

  #lineOfMessage(line: string, scope: Scope, message: MessageParts): void {
    const { FieldDescriptorProto_Type: Type } = protobuf();
    const [, groupLabel, group, groupNumber] = groupLine.exec(line) ?? [];
    if (group !== undefined) {
      const typeName = this.#fullName(group, scope);
      const name = group.toLowerCase();
      const number = Number(groupNumber);
      this.#add({ name, number, typeName, type: Type.GROUP }, groupLabel, "", scope, message);
      this.#beginMessage(group, scope);
      return;
    }
    const [, label, keyType, valueType, type = "", name = "", digits, features = "", given] =
      fieldLine.exec(line) ?? [];
    if (name === "") throw new Error(`this line is not a field: ${line}`);
    const number = Number(digits);
    if (keyType !== undefined && valueType !== undefined) {
      const entry = `${name.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase())}Entry`;
      message.nestedType.push({
        name: entry,
        options: { mapEntry: true },
        field: [
          { name: "key", number: 1, ...this.#typeOf(keyType) },
          this.#noted({ name: "value", number: 2, ...this.#typeOf(valueType) }),
        ],
      });
      const typeName = this.#fullName(entry, scope);
      this.#add({ name, number, typeName, type: Type.MESSAGE }, "repeated", "", scope, message);
      return;
    }
    const defaultValue = given === undefined ? {} : { defaultValue: defaultOf(type, given) };
    const field = { name, number, ...this.#typeOf(type), ...defaultValue };
    this.#add(field, label, features, scope, message);
  }

  #typeOf(name: string): Pick<FieldParts, "type" | "typeName"> {
    const { FieldDescriptorProto_Type: Type } = protobuf();
    const scalar = Type[name.toUpperCase() as keyof typeof Type];
    return scalarName.test(name) ? { type: scalar } : { typeName: `.${name}` };
  }

  #noted<Field extends FieldParts>(field: Field): Field {
    if (field.typeName !== undefined) this.#named.push(field);
    return field;
  }

  #add(
    field: FieldParts,
    label: string | undefined,
    features: string,
    scope: Scope,
    message: MessageParts,
  ): void {
    const { FieldDescriptorProto_Label: Label } = protobuf();
    const labels = { optional: Label.OPTIONAL, required: Label.REQUIRED, repeated: Label.REPEATED };
    const isMarked = label === "optional" && this.#files.at(-1)?.syntax === "proto3";
    message.field.push(
      this.#noted({
        ...field,
        label: labels[(label ?? "optional") as keyof typeof labels],
        ...(isMarked && { proto3Optional: true }),
        ...(scope.isOneof === true && { oneofIndex: message.oneofDecl.length - 1 }),
        ...(features !== "" && { options: { features: featuresOf(features) } }),
      }),
    );
  }
}

function lineOfEnum(line: string, { value, options }: NonNullable<Scope["enumeration"]>): void {
  const { FeatureSet_EnumType: EnumType } = protobuf();
  const [, name, number] = /^(\w+) = (-?\d+);$/.exec(line) ?? [];
  if (name !== undefined) value.push({ name, number: Number(number) });
  else if (line === "option allow_alias = true;") options.allowAlias = true;
  else if (line === "option features.enum_type = CLOSED;")
    options.features = { enumType: EnumType.CLOSED };
  else throw new Error(`this line is not a value of an enum: ${line}`);
}

/** The full names of the enums in a file or message, with a dot in front. */
function enumsIn(scope: DescFile | DescMessage): readonly string[] {
  const [enums, messages] =
    scope.kind === "file"
      ? [scope.enums, scope.messages]
      : [scope.nestedEnums, scope.nestedMessages];
  return [...enums.map(({ typeName }) => `.${typeName}`), ...messages.flatMap(enumsIn)];
}

function featuresOf(text: string): object {
  const { FeatureSet_FieldPresence: Presence, FeatureSet_MessageEncoding: Encoding } = protobuf();
  const presence = /field_presence = (\w+)/.exec(text)?.[1];
  return {
    ...(presence !== undefined && { fieldPresence: Presence[presence as keyof typeof Presence] }),
    ...(text.includes("DELIMITED") && { messageEncoding: Encoding.DELIMITED }),
  };
}

/** In descriptors, bytes are escaped, but strings are not. */
function defaultOf(type: string, literal: string): string {
  if (type === "string") return JSON.parse(literal) as string;
  return type === "bytes" ? literal.slice(1, -1) : literal;
}
