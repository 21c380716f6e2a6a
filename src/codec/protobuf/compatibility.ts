/** Checks whether a reader's Protobuf schema can read messages written with another version. */

import { below, type Outline, renames, tooLarge } from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import type { Obstacle } from "../schema.ts";
import type { Definition, Field } from "./proto-parser.ts";

type Fields = ReadonlyMap<number, Field>;
type Numbers = ReadonlyMap<string, number>;
/** Whether a message of the writer is known to have had the field number that it lacks. */
export type WasRemoved = (message: string, number: number) => boolean;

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

/** Limits the pairs of fields and of enum values, and the nesting of messages. */
const stepsMax = 100_000;
const depthMax = 200;

const otherType = { change: "type" } as const;

export class Comparison {
  readonly #reader: Definition;
  readonly #writer: Definition;
  readonly #wasRemoved: WasRemoved;
  readonly #obstacles: Obstacle[] = [];
  readonly #path: string[] = [];
  /** Pairs of messages that have been compared, or are being. */
  readonly #compared = new Set<string>();
  #stepCount = 0;

  constructor(reader: Definition, writer: Definition, wasRemoved: WasRemoved) {
    this.#wasRemoved = wasRemoved;
    this.#reader = reader;
    this.#writer = writer;
  }

  /** @throws {Error} if the writer has no root message, or at a limit. */
  obstacles(): readonly Obstacle[] {
    const { root, messages } = this.#writer;
    if (root !== this.#reader.root && !messages.has(root) && !root.startsWith("google.protobuf.")) {
      throw new Error("the writer's schema defines no message");
    }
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
      if (reader !== writer) this.#reportTypes(reader, writer);
      return;
    }
    this.#spend(writerFields.size);
    for (const [number, field] of writerFields) {
      const known = readerFields.get(number);
      if (known !== undefined) this.#at(field.name, () => this.#fields(number, known, field));
    }
    for (const [number, { name, label }] of readerFields) {
      if (label !== "required" || writerFields.get(number)?.label === "required") continue;
      // The decoder does not refuse such a message.
      const reason = "the reader requires it, the writer may leave it out";
      this.#at(name, () => this.#report(reason, { change: "default" }));
    }
    this.#removed(readerFields, writerFields, writer);
    this.#oneofs(readerFields, writerFields);
    const numbersOf = (fields: Fields): Numbers =>
      new Map([...fields].map(([number, { name }]) => [name, number]));
    for (const [name, reason] of renumbered(numbersOf(readerFields), numbersOf(writerFields))) {
      this.#at(name, () => this.#report(reason, { change: "field" }));
    }
    // A field whose number the reader knows has the reader's name here, because it is compared above.
    const sent = [...writerFields].map(([number, field]) => ({
      ...field,
      name: readerFields.get(number)?.name ?? field.name,
    }));
    const renamed = renames(
      this.#outline(readerFields.values(), this.#reader),
      this.#outline(sent, this.#writer),
    );
    this.#obstacles.push(...below(this.#path, renamed));
  }

  #outline(fields: Iterable<Field>, definition: Definition): Outline {
    const entries = Array.from(fields, ({ name, type, label, keyType }) => {
      const nested = definition.messages.get(type);
      const inner = nested && (() => this.#outline(nested.values(), definition));
      return [name, { type: `${label === "repeated"} ${keyType} ${type}`, inner }] as const;
    });
    if (definition === this.#writer) this.#spend(entries.length / 10);
    return new Map(entries);
  }

  /**
   * A reader cannot tell a missing number from 0, unless the field is optional. A writer with higher
   * field numbers has removed the field. Without such a sign, it may just be older than the field.
   */
  #removed(readerFields: Fields, writerFields: Fields, writer: string): void {
    const sent = [...writerFields];
    for (const [number, field] of readerFields) {
      if (writerFields.has(number) || !readsAsZero(field, this.#reader)) continue;
      if (sent.some(([, { name }]) => name === field.name)) continue;
      if (!sent.some(([other]) => other > number) && !this.#wasRemoved(writer, number)) continue;
      const reason = "the writer does not have it, so the reader gets 0";
      this.#at(field.name, () => this.#report(reason, { isDoubt: true, change: "default" }));
    }
  }

  #fields(number: number, reader: Field, writer: Field): void {
    if (reader.name !== writer.name) this.#reportNames(number, reader.name, writer.name);
    const isMap = writer.label === "map";
    if (isMap !== (reader.label === "map"))
      return this.#report("only one of the two is a map", otherType);
    if (writer.label === "repeated" && reader.label !== "repeated") {
      return this.#report("the writer sends several, the reader takes the last", otherType);
    }
    if (writer.isDelimited !== reader.isDelimited) {
      return this.#report("only one of the two has the message encoding DELIMITED", otherType);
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
    this.#reportTypes(reader, writer);
  }

  #reportNames(number: number, reader: string, writer: string): void {
    const names = `${writer} for the writer and ${reader} for the reader`;
    const reason = `number ${number} is ${names}: renamed, or something else`;
    this.#report(reason, { isDoubt: true, change: "field" });
  }

  #reportTypes(reader: string, writer: string): void {
    this.#report(`the type is ${writer} for the writer and ${reader} for the reader`, otherType);
  }

  /** An open enum takes any number. */
  #enums(reader: string, writer: string): void {
    const known = this.#reader.enums.get(reader);
    const taken: Numbers = known?.numbers ?? new Map();
    const sent: Numbers = this.#writer.enums.get(writer)?.numbers ?? new Map();
    this.#spend(sent.size / 10);
    for (const [, reason] of renumbered(taken, sent)) this.#report(reason, { change: "field" });
    const names = new Map([...taken].map(([name, number]) => [number, name]));
    for (const [name, number] of sent) {
      const other = names.get(number);
      if (other !== undefined && !taken.has(name) && !sent.has(other)) {
        this.#reportNames(number, other, name);
      }
    }
    if (known?.isClosed !== true) return;
    const unknown = [...new Set(sent.values())].filter((number) => !names.has(number));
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
      this.#at(oneof, () => this.#report(reason, { change: "field" }));
    }
  }

  #spend(stepCount: number): void {
    this.#stepCount += stepCount;
    if (this.#stepCount > stepsMax || this.#path.length > depthMax) throw new Error(tooLarge);
  }

  #report(reason: string, more: Pick<Obstacle, "isDoubt" | "change"> = {}): void {
    this.#spend(this.#path.length);
    this.#obstacles.push({ path: pointerOf(this.#path), reason, ...more });
  }

  #at(name: string, act: () => void): void {
    this.#path.push(name);
    act();
    this.#path.pop();
  }
}

/** The fields or enum values that have another number, each with a sentence about it. */
function renumbered(reader: Numbers, writer: Numbers): (readonly [name: string, reason: string])[] {
  return [...writer].flatMap(([name, sent]) => {
    const taken = reader.get(name) ?? sent;
    const reason = `${name} is number ${sent} for the writer and ${taken} for the reader`;
    return taken === sent ? [] : [[name, reason] as const];
  });
}

/** Whether a field that was not sent looks like a measured 0 or false. */
function readsAsZero({ type, label, oneof }: Field, definition: Definition): boolean {
  const isNumeric = !/^(?:message|enum|string|bytes)$/.test(kindOf(type, definition));
  return isNumeric && label === "" && oneof === undefined;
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
