/** Parses the text of a `CapnpSchema` back into a struct layout. */
import type { CapnpStructSize } from "../../protocol/capnp/writer.ts";
import { enumFieldAt } from "./enums.ts";
import type { NumberPosition } from "./find-offset.ts";
import type { ElementType, Field, FieldType, PointerType, StructLayout } from "./layout.ts";
import { type NumberKind, numberKinds, withDefault } from "./number.ts";

/** A layout whose fields are still being read. */
interface Draft extends StructLayout {
  union: NumberPosition | undefined;
  readonly fields: Field[];
}

interface Scope {
  readonly layout: Draft;
  /** The number of union members read so far; undefined outside a union. */
  memberCount: number | undefined;
}

const numbers = new Map<string, NumberKind>(
  Object.values(numberKinds).map((kind) => [kind.name, kind]),
);

/** Of groups and unions in a struct, and of lists in a type. */
const nestingMax = 64;

const structLine = /^struct (\S+) \{ {2}# (\d+) words, (\d+) pointers$/;
const unionLine = /^union \{ {2}# chosen from bit (\d+)$/;
const groupLine = /^(\w+) :group \{$/;
const fieldLine =
  /^(\w+) :([^;= ]+)(?: = (\S+))?;(?: {2}# (from bit|bit|pointer) (\d+)(, with a default)?)?$/;

/** Stands for the default of a pointer, whose value the text does not contain. */
export const unknownDefault: Uint8Array = new Uint8Array();

/**
 * @returns The layout of the first struct.
 * @throws {Error} if the text is not such a schema, or a pointer in it has a default.
 */
export function readLayout(text: string): StructLayout {
  const [line] = /^.*, with a default\s*$/m.exec(text) ?? [];
  if (line !== undefined) throw new Error(`it lacks the value of this default: ${line.trim()}`);
  return readLayoutToCompare(text);
}

/** As `readLayout`, but pointers may have an `unknownDefault`, so it is of no use for a codec. */
export function readLayoutToCompare(text: string): StructLayout {
  const lines = text.split("\n").map((line) => line.trim());
  const structs = new Map<string, Draft>();
  for (const line of lines) {
    const [, name, wordCount, pointerCount] = structLine.exec(line) ?? [];
    if (name === undefined) continue;
    if (structs.has(name)) throw new Error(`two structs have the name ${name}`);
    const size = { dataWordCount: Number(wordCount), pointerCount: Number(pointerCount) };
    structs.set(name, draft(name, size));
  }
  const scopes: Scope[] = [];
  for (const line of lines) if (line !== "") readLine(line, scopes, structs);
  readEnums(structs);
  const [first] = structs.values();
  if (first === undefined) throw new Error("it has no struct");
  return first;
}

/** A struct with a name such as `Order.mode` lists the values of that enum field. */
function readEnums(structs: ReadonlyMap<string, Draft>): void {
  for (const { name, fields } of structs.values()) {
    const [ownerName = "", ...path] = name.split(".", nestingMax);
    const owner = structs.get(ownerName);
    const field = owner && enumFieldAt(owner, path);
    if (field !== undefined) field.enumerants = fields.map((each) => each.name);
  }
}

function draft(name: string, size: CapnpStructSize): Draft {
  return { name, size, union: undefined, fields: [] };
}

function readLine(line: string, scopes: Scope[], structs: ReadonlyMap<string, Draft>): void {
  const scope = scopes.at(-1);
  const struct = structs.get(structLine.exec(line)?.[1] ?? "");
  if (struct !== undefined) {
    scopes.push({ layout: struct, memberCount: undefined });
    return;
  }
  if (scope === undefined) throw new Error(`this line is not a struct: ${line}`);
  if (line === "}") {
    scopes.pop();
    return;
  }
  if (scopes.length > nestingMax) throw new Error("its groups are nested too deeply");
  const { layout } = scope;
  const [, unionBit] = unionLine.exec(line) ?? [];
  if (unionBit !== undefined) {
    layout.union = { number: numberKinds.uint16, start: Number(unionBit) / 8 };
    scopes.push({ layout, memberCount: 0 });
    return;
  }
  const [, groupName] = groupLine.exec(line) ?? [];
  const member = scope.memberCount;
  if (scope.memberCount !== undefined) scope.memberCount += 1;
  if (groupName !== undefined) {
    const group = draft(layout.name, layout.size);
    layout.fields.push({ name: groupName, member, kind: "group", layout: group });
    scopes.push({ layout: group, memberCount: undefined });
    return;
  }
  const [, name, type = "", value, section, place, hasDefault] = fieldLine.exec(line) ?? [];
  if (name === undefined) throw new Error(`this line is not a field: ${line}`);
  const fieldType = fieldTypeOf(type, value, section, Number(place), structs);
  layout.fields.push({
    name,
    member,
    ...fieldType,
    ...(hasDefault && { defaults: unknownDefault }),
  });
}

function fieldTypeOf(
  type: string,
  value: string | undefined,
  section: string | undefined,
  at: number,
  structs: ReadonlyMap<string, Draft>,
): FieldType {
  if (section === "bit") return { kind: "boolean", bitIndex: at, defaultValue: value === "true" };
  if (section === undefined) return { kind: "void" };
  if (type.split("(").length > nestingMax) throw new Error("its lists are nested too deeply");
  const element = elementOf(type, structs);
  if (section === "from bit" && element.kind === "number") {
    return { kind: "number", start: at / 8, number: numberWith(element.number, value) };
  }
  if (element.kind === "number" || element.kind === "boolean") {
    throw new Error(`no pointer leads to ${type}`);
  }
  return { kind: "pointer", index: at, to: element, defaults: undefined };
}

function numberWith(number: NumberKind, value: string | undefined): NumberKind {
  if (value === undefined) return number;
  const bytes = new DataView(new ArrayBuffer(8));
  const given = number.name.endsWith("Int64") ? BigInt(value) : Number(value);
  // "never": whether the type takes a number or a bigint is only known at run time.
  number.write(bytes, 0, given as never);
  return withDefault(number, bytes);
}

function elementOf(type: string, structs: ReadonlyMap<string, Draft>): ElementType {
  const number = numbers.get(type);
  if (number !== undefined) return { kind: "number", number };
  const [, inner] = /^List\((.+)\)$/.exec(type) ?? [];
  if (inner !== undefined) return { kind: "list", of: elementOf(inner, structs) };
  const plain: Readonly<Record<string, ElementType>> = {
    Bool: { kind: "boolean" },
    Text: { kind: "text" },
    Data: { kind: "data" },
  };
  const layout = structs.get(type);
  const found: ElementType | PointerType | undefined =
    layout === undefined ? plain[type] : { kind: "struct", layout };
  if (found === undefined) throw new Error(`it has no type ${type}`);
  return found;
}
