/** Parses the `.proto` text of a schema, as far as a comparison needs it. */

export interface Definition {
  /** The full name of the root message. */
  readonly root: string;
  /** Fields by their numbers, by the full names of messages. */
  readonly messages: ReadonlyMap<string, ReadonlyMap<number, Field>>;
  readonly enums: ReadonlyMap<string, EnumType>;
}

export interface Field {
  readonly name: string;
  /** A scalar, or the full name of a message or enum. For a map, the type of its values. */
  readonly type: string;
  readonly label: "" | "optional" | "required" | "repeated" | "map";
  /** The type of the keys, for a map. */
  readonly keyType: string | undefined;
  readonly oneof: string | undefined;
  /** As it is written in the definition. */
  readonly defaultValue: string | undefined;
  /** Whether a message is enclosed in group tags instead of length-prefixed. */
  readonly isDelimited: boolean;
}

export interface EnumType {
  /** By name, in the order of the definition. */
  readonly numbers: ReadonlyMap<string, number>;
  /** Whether unknown numbers are lost on arrival. */
  readonly isClosed: boolean;
}

interface Scope {
  readonly kind: string;
  readonly name: string;
  readonly fields: Map<number, Field>;
  readonly numbers: Map<string, number>;
  isClosed: boolean;
}

const head = /^\/\/ (\S+)$/;
const opening = /^(?:(message|enum|oneof)|.*group) (\w+)(?: = \d+)? \{$/;
const group = /^(.*)group (\w+) = (\d+) \{$/;
const enumValue = /^(\w+) = (-?\d+);$/;
const field =
  /^(?:(optional|required|repeated) )?(?:map<(\w+), ([\w.]+)>|([\w.]+)) (\w+) = (\d+)(?: \[(.*)\])?;$/;
/** Each nested type repeats the names around it, so a short text could fill the memory. */
const nameLengthMax = 1_000;

/** Reads the output of `definitionOf` line by line. It cannot read other `.proto` files. */
export function readDefinition(text: string): Definition {
  const messages = new Map<string, ReadonlyMap<number, Field>>();
  const enums = new Map<string, EnumType>();
  const scopes: Scope[] = [];
  let packageName = "";
  let isProto2 = false;
  const lines = text.split("\n").map((line) => line.trim());
  for (const line of lines) {
    const scope = scopes.at(-1);
    if (scope === undefined) {
      if (line.startsWith("syntax") || line.startsWith("edition")) {
        isProto2 = line.includes('"proto2"');
        packageName = "";
      }
      packageName = /^package (.+);$/.exec(line)?.[1] ?? packageName;
    } else if (line === "}") {
      scopes.pop();
      if (scope.kind === "message") messages.set(scope.name, scope.fields);
      if (scope.kind === "enum") enums.set(scope.name, scope);
    } else {
      readInner(line.replace(group, fieldOfGroup(scope)), scope);
    }
    const [, kind = "message", name] = opening.exec(line) ?? [];
    if (name !== undefined) scopes.push(opened(kind, name, scope, packageName, isProto2));
  }
  return { root: head.exec(lines[0] ?? "")?.[1] ?? "", messages, enums };
}

/**
 * A group declares a field and a message at once. Returns a replacer that yields only the field's
 * line.
 */
function fieldOfGroup({ name: outer }: Scope) {
  return (_: string, label: string, name: string, number: string): string =>
    `${label}${outer}.${name} ${name.toLowerCase()} = ${number} [features.message_encoding = DELIMITED];`;
}

function opened(
  kind: string,
  name: string,
  outer: Scope | undefined,
  packageName: string,
  isClosed: boolean,
): Scope {
  // The fields of a oneof are those of its message.
  if (kind === "oneof" && outer !== undefined) return { ...outer, kind: `oneof ${name}` };
  const prefix = outer?.name ?? packageName;
  const fullName = prefix === "" ? name : `${prefix}.${name}`;
  if (fullName.length > nameLengthMax) throw new Error("the name of a type is too long");
  return { kind, name: fullName, fields: new Map(), numbers: new Map(), isClosed };
}

function readInner(line: string, scope: Scope): void {
  if (scope.kind === "enum") {
    const [, name, number] = enumValue.exec(line) ?? [];
    if (name !== undefined) scope.numbers.set(name, Number(number));
    if (line === "option features.enum_type = CLOSED;") scope.isClosed = true;
    return;
  }
  const found = field.exec(line);
  if (found === null) return;
  const [
    ,
    label = "",
    keyType,
    valueType,
    type = valueType ?? "",
    name = "",
    number,
    options = "",
  ] = found;
  const [features = "", defaultValue] = options.split(/default = (.*)/);
  const isRequired = features.includes("LEGACY_REQUIRED");
  scope.fields.set(Number(number), {
    name,
    type,
    // "as": the pattern matches no other labels.
    label: keyType === undefined ? (isRequired ? "required" : (label as Field["label"])) : "map",
    keyType,
    oneof: /^oneof (.+)$/.exec(scope.kind)?.[1],
    defaultValue,
    isDelimited: features.includes("DELIMITED"),
  });
}
