/** Checks whether a reader's Protobuf schema can read messages written with another version. */

import { below, renames } from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import type { Obstacle } from "../schema.ts";
import type { Definition, Field } from "./proto-parser.ts";

type Fields = ReadonlyMap<number, Field>;
type Numbers = ReadonlyMap<string, number>;

/**
 * Which other types each type can read: they have the same form in messages, and no value is lost.
 * Source: "Updating A Message Type" in the language guide of Protocol Buffers.
 */
const alsoRead: Readonly<Record<string, readonly string[]>> = {
  int32: ["bool", "enum"],
  uint32: ["bool"],
  int64: ["int32", "uint32", "bool", "enum"],
  uint64: ["uint32", "bool"],
  sint64: ["sint32"],
  bytes: ["string"],
};

export class Comparison {
  readonly #reader: Definition;
  readonly #writer: Definition;
  readonly #obstacles: Obstacle[] = [];
  readonly #path: string[] = [];
  /** Pairs of messages that have been compared, or are being. */
  readonly #compared = new Set<string>();

  constructor(reader: Definition, writer: Definition) {
    this.#reader = reader;
    this.#writer = writer;
  }

  obstacles(): readonly Obstacle[] {
    this.#messages(this.#reader.root, this.#writer.root);
    return this.#obstacles;
  }

  #messages(reader: string, writer: string): void {
    const pair = `${reader} ${writer}`;
    if (this.#compared.has(pair)) return;
    this.#compared.add(pair);
    const readerFields = this.#reader.messages.get(reader);
    const writerFields = this.#writer.messages.get(writer);
    if (readerFields === undefined || writerFields === undefined) {
      // A well-known type, which never changes.
      if (reader !== writer) this.#report(`the writer's is a ${writer}, the reader's a ${reader}`);
      return;
    }
    for (const [number, field] of writerFields) {
      const known = readerFields.get(number);
      if (known !== undefined) this.#at(field.name, () => this.#fields(number, known, field));
    }
    for (const [number, { name, label }] of readerFields) {
      if (label !== "required" || writerFields.get(number)?.label === "required") continue;
      this.#at(name, () => this.#report("the reader requires it, the writer may leave it out"));
    }
    this.#oneofs(readerFields, writerFields);
    const numbersOf = (fields: Fields): Numbers =>
      new Map([...fields].map(([number, { name }]) => [name, number]));
    this.#numbers(numbersOf(readerFields), numbersOf(writerFields));
    const renamed = renames(
      unmatched(readerFields, writerFields),
      unmatched(writerFields, readerFields),
    );
    this.#obstacles.push(...below(this.#path, renamed));
  }

  /** Reports the fields or enum values that have another number. */
  #numbers(reader: Numbers, writer: Numbers): void {
    for (const [name, sent] of writer) {
      const taken = reader.get(name) ?? sent;
      const reason = `${name} is number ${sent} for the writer and ${taken} for the reader`;
      if (taken !== sent) this.#report(reason, { change: "field" });
    }
  }

  #fields(number: number, reader: Field, writer: Field): void {
    if (reader.name !== writer.name) {
      const names = `${writer.name} for the writer and ${reader.name} for the reader`;
      this.#report(`number ${number} is ${names}: renamed, or something else`, {
        isDoubt: true,
        change: "field",
      });
    }
    const isMap = writer.label === "map";
    if (isMap !== (reader.label === "map")) return this.#report("only one of the two is a map");
    if (writer.label === "repeated" && reader.label !== "repeated") {
      return this.#report("the writer sends several, the reader takes the last");
    }
    if (writer.isDelimited !== reader.isDelimited) {
      return this.#report("only one of the two has the message encoding DELIMITED");
    }
    if (isMap) this.#types(reader.keyType ?? "", writer.keyType ?? "");
    this.#types(reader.type, writer.type);
    if (writer.label === "required" || reader.label === "repeated") return;
    if (normalizedDefault(reader, this.#reader) !== normalizedDefault(writer, this.#writer)) {
      this.#report("the writer has another default, which it does not send", { change: "default" });
    }
  }

  #types(reader: string, writer: string): void {
    const [readerKind, writerKind] = [kindOf(reader, this.#reader), kindOf(writer, this.#writer)];
    if (readerKind === "message" && writerKind === "message") return this.#messages(reader, writer);
    if (readerKind === "enum" && writerKind === "enum") return this.#enums(reader, writer);
    if (readerKind === writerKind || alsoRead[readerKind]?.includes(writerKind) === true) return;
    this.#report(`the writer's is a ${writer}, the reader's a ${reader}`);
  }

  /** An open enum takes any number. */
  #enums(reader: string, writer: string): void {
    const known = this.#reader.enums.get(reader);
    this.#numbers(
      known?.numbers ?? new Map(),
      this.#writer.enums.get(writer)?.numbers ?? new Map(),
    );
    if (known?.isClosed !== true) return;
    const numbers = new Set(known.numbers.values());
    const written = new Set(this.#writer.enums.get(writer)?.numbers.values());
    const unknown = [...written].filter((number) => !numbers.has(number));
    if (unknown.length > 0) this.#report(`the reader's enum has no ${unknown.join(", ")}`);
  }

  /** If the reader has several fields in one `oneof`, it keeps the last. */
  #oneofs(readerFields: Fields, writerFields: Fields): void {
    const sources = new Map<string, Set<string>>();
    for (const [number, { oneof }] of readerFields) {
      const field = writerFields.get(number);
      if (oneof === undefined || field === undefined) continue;
      const source = field.oneof === undefined ? `the field ${field.name}` : `oneof ${field.oneof}`;
      sources.set(oneof, (sources.get(oneof) ?? new Set()).add(source));
    }
    for (const [oneof, { size }] of sources) {
      if (size < 2) continue;
      const reason = "the writer may send several of its fields, of which the reader keeps one";
      this.#at(oneof, () => this.#report(reason));
    }
  }

  #report(reason: string, more: Pick<Obstacle, "isDoubt" | "change"> = {}): void {
    this.#obstacles.push({ path: pointerOf(this.#path), reason, ...more });
  }

  #at(name: string, act: () => void): void {
    this.#path.push(name);
    act();
    this.#path.pop();
  }
}

/** The type of each field whose number the other version lacks, by name. */
function unmatched(fields: Fields, others: Fields): ReadonlyMap<string, string> {
  const own = [...fields].filter(([number]) => !others.has(number));
  return new Map(
    own.map(([, { name, type, label, keyType }]) => [
      name,
      `${label === "repeated"} ${keyType} ${type}`,
    ]),
  );
}

/**
 * The default of a field, normalized so that compatible types can be compared: undefined for zero,
 * false and empty.
 */
function normalizedDefault(
  { type, defaultValue }: Field,
  { enums }: Definition,
): string | undefined {
  const numbers = enums.get(type)?.numbers;
  // The default of an enum is its first value.
  const [first] = numbers?.values() ?? [];
  const value = numbers?.get(defaultValue ?? "")?.toString() ?? first?.toString() ?? defaultValue;
  if (value === "true") return "1";
  return value === "0" || value === "false" ? undefined : value;
}

/**
 * `message`, `enum`, or the name of a scalar. Only messages and enums are defined or have a dot in
 * their name.
 */
function kindOf(type: string, { messages, enums }: Definition): string {
  if (enums.has(type)) return "enum";
  return messages.has(type) || type.includes(".") ? "message" : type;
}
