/** Checks whether a reader's Protobuf schema can read messages written with another version. */

import { below, type Outline, renames, tooLarge } from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import {
  changeFinder,
  enumChanges,
  type Numbers,
  otherName,
  type Problem,
  renumbered,
} from "../numbered-names.ts";
import type { Obstacle } from "../schema.ts";
import { MessageRules } from "./payload-search.ts";
import type { Definition, EnumType, Field } from "./proto-parser.ts";
import { fitTestOf, hasDuplicateKeys, readsEveryValue } from "./value-fit.ts";
import { delimited, integersIn, varint, type WireFields } from "./wire-fields.ts";

type Fields = ReadonlyMap<number, Field>;
/** Whether a message of the writer is known to have had the field number that it lacks. */
export type WasRemoved = (message: string, number: number) => boolean;

/** Whether a problem harms a message with these fields. */
type Condition = (fields: WireFields) => boolean;

/** A field or a `oneof`, with the rules of its message. */
interface Site {
  readonly rules: MessageRules;
  /** From the message. Empty for the key and the value of a map. */
  readonly path: readonly string[];
}

/** The fields that have one number in the two schemas. */
interface FieldPair extends Site {
  readonly number: number;
  readonly reader: Field;
  readonly writer: Field;
}

export interface ComparisonResult {
  readonly obstacles: readonly Obstacle[];
  /** Finds those of the obstacles that harm a payload. */
  readonly rules: MessageRules;
}

/** Limits the pairs of fields and of enum values, and the nesting of messages. */
const stepsMax = 100_000;
const depthMax = 200;

export class Comparison {
  readonly #reader: Definition;
  readonly #writer: Definition;
  readonly #wasRemoved: WasRemoved;
  readonly #obstacles: Obstacle[] = [];
  readonly #path: string[] = [];
  /** Pairs of messages that have been compared, or are being. */
  readonly #compared = new Map<string, MessageRules>();
  #stepCount = 0;

  constructor(reader: Definition, writer: Definition, wasRemoved: WasRemoved) {
    this.#wasRemoved = wasRemoved;
    this.#reader = reader;
    this.#writer = writer;
  }

  /** @throws {Error} if the writer has no root message, or at a limit. */
  run(): ComparisonResult {
    const { root, messages } = this.#writer;
    if (root !== this.#reader.root && !messages.has(root) && !root.startsWith("google.protobuf.")) {
      throw new Error("the writer's schema defines no message");
    }
    const rules = this.#messages(this.#reader.root, root);
    return { obstacles: this.#obstacles, rules };
  }

  #messages(reader: string, writer: string): MessageRules {
    const pair = `${reader} ${writer}`;
    const known = this.#compared.get(pair);
    if (known !== undefined) return known;
    const rules = new MessageRules();
    this.#compared.set(pair, rules);
    const readerFields = this.#reader.messages.get(reader);
    const writerFields = this.#writer.messages.get(writer);
    if (readerFields === undefined || writerFields === undefined) {
      // A well-known type, which never changes.
      if (reader !== writer) this.#report({ rules, path: [] }, otherType(reader, writer), always);
      return rules;
    }
    this.#sharedNumbers(rules, readerFields, writerFields);
    for (const [number, { name, label }] of readerFields) {
      if (label !== "required" || writerFields.get(number)?.label === "required") continue;
      // The decoder does not refuse such a message.
      const reason = "the reader requires it, the writer may leave it out";
      this.#report({ rules, path: [name] }, { reason, change: "default" }, lacks(number));
    }
    for (const [number, field] of onlyIn(readerFields, writerFields)) {
      if (!readsAsZero(field, this.#reader) || this.#reader.enums.has(field.type)) continue;
      // Otherwise the writer may just be older than the field.
      if (!this.#wasRemoved(writer, number)) continue;
      const reason = "the writer does not have it, so the reader gets 0";
      this.#report(
        { rules, path: [field.name] },
        { reason, isDoubt: true, change: "default" },
        always,
      );
    }
    this.#oneofs(rules, readerFields, writerFields);
    for (const { name, numbers, problem } of renumbered(
      numbersOf(readerFields),
      numbersOf(writerFields),
    )) {
      this.#report({ rules, path: [name] }, problem, has(...numbers));
    }
    this.#ignored(rules, readerFields, writerFields);
    return rules;
  }

  #sharedNumbers(rules: MessageRules, readerFields: Fields, writerFields: Fields): void {
    this.#spend(writerFields.size);
    for (const [number, writer] of writerFields) {
      const reader = readerFields.get(number);
      const path = writer.name === "" ? [] : [writer.name];
      if (reader !== undefined) this.#fields({ rules, path, number, reader, writer });
    }
  }

  /** Doubts a field that the reader ignores, if it may hold the value of one that the writer lacks. */
  #ignored(rules: MessageRules, readerFields: Fields, writerFields: Fields): void {
    // A field whose number the reader knows has the reader's name here, because it is no rename.
    const sent = new Map(
      Array.from(writerFields, ([number, field]) => [
        number,
        { ...field, name: readerFields.get(number)?.name ?? field.name },
      ]),
    );
    const numbers = numbersOf(sent);
    const renamed = renames(
      this.#outline(readerFields.values(), this.#reader),
      this.#outline(sent.values(), this.#writer),
    );
    const ignored = onlyIn(writerFields, readerFields);
    for (const { path: pointer, ...problem } of renamed) {
      const path = pointer.split("/").slice(1);
      const number = numbers.get(path[0] ?? "") ?? 0;
      ignored.delete(number);
      this.#report({ rules, path }, problem, this.#hasValue(number, sent.get(number)));
    }
    const unsent = [...onlyIn(readerFields, writerFields).values()];
    const zero = unsent.find((field) => readsAsZero(field, this.#reader));
    if (zero === undefined) return;
    for (const [number, field] of ignored) {
      const reason = `the writer has ${field.name}, and the reader gets 0 for ${zero.name} instead: possibly replaced`;
      const problem = { reason, isDoubt: true, change: "field" } as const;
      this.#report({ rules, path: [field.name] }, problem, this.#hasValue(number, field));
    }
  }

  /** A number without `optional` has a value in every message, although a 0 takes no bytes. */
  #hasValue(number: number, field: Field | undefined): Condition {
    return field === undefined || readsAsZero(field, this.#writer) ? always : has(number);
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

  #fields(pair: FieldPair): void {
    const { number, reader, writer } = pair;
    if (reader.name !== writer.name && reader.name !== "" && writer.name !== "") {
      this.#report(
        pair,
        otherName(number, reader.name, writer.name),
        this.#hasValue(number, writer),
      );
    }
    if (writer.isDelimited !== reader.isDelimited) {
      const reason = "only one of the two has the message encoding DELIMITED";
      return this.#report(pair, { reason, change: "type" }, has(number));
    }
    if (reader.label === "map" || writer.label === "map") return this.#maps(pair);
    if (writer.label === "repeated" && reader.label !== "repeated") {
      const isPackable = isNumeric(writer.type, this.#writer);
      const reason = "the writer sends several, the reader takes the last";
      const problem = {
        reason,
        change: "type",
        ...(!isPackable && { dependsOnValue: true }),
      } as const;
      this.#report(pair, problem, (fields) => {
        const values = fields.get(number) ?? [];
        return values.length > 1 || (isPackable && values[0]?.wireType === delimited);
      });
    }
    this.#types(pair);
    if (writer.label === "required" || reader.label === "repeated") return;
    if (normalizedDefault(reader, this.#reader) !== normalizedDefault(writer, this.#writer)) {
      const reason = "the writer has another default, which it does not send";
      this.#report(pair, { reason, change: "default" }, lacks(number));
    }
  }

  /** On the wire, a map is a repeated message with a key and a value. */
  #maps(pair: FieldPair): void {
    const { number, reader, writer } = pair;
    const [taken, sent] = [entryOf(reader, this.#reader), entryOf(writer, this.#writer)];
    if (taken === undefined || sent === undefined) {
      const reason = "only one of the two is a map";
      return this.#report(pair, { reason, change: "type" }, has(number));
    }
    if (writer.label !== "map") {
      const reason = "the writer may repeat a key, of which the reader's map keeps one value";
      this.#report(pair, { reason, change: "type", dependsOnValue: true }, (fields) =>
        hasDuplicateKeys(fields.get(number) ?? []),
      );
    }
    this.#nest(pair, () => {
      const rules = new MessageRules();
      this.#sharedNumbers(rules, taken, sent);
      return rules;
    });
  }

  #types(pair: FieldPair): void {
    const { number } = pair;
    const [reader, writer] = [pair.reader.type, pair.writer.type];
    const [readerKind, writerKind] = [kindOf(reader, this.#reader), kindOf(writer, this.#writer)];
    if (readerKind === "message" && writerKind === "message") {
      return this.#nest(pair, () => this.#messages(reader, writer));
    }
    const [taken, sent] = [this.#reader.enums.get(reader), this.#writer.enums.get(writer)];
    if (taken !== undefined && sent !== undefined) return this.#enums(pair, taken, sent);
    const problem = otherType(reader, writer);
    if (readerKind === "message" && writerKind === "bytes") {
      // The decoder refuses bytes that are not such a message.
      this.#list(pair, { reason: problem.reason });
      return;
    }
    if (readsEveryValue(readerKind, writerKind) && taken?.isClosed !== true) return;
    const fits = fitTestOf(readerKind, writerKind);
    if (fits === undefined) return this.#report(pair, problem, has(number));
    const known = taken?.isClosed === true ? new Set(taken.numbers.values()) : undefined;
    this.#report(pair, { ...problem, dependsOnValue: true }, (fields) => {
      if (!fits(fields.get(number) ?? [])) return true;
      return known !== undefined && enumNumbersIn(fields, number).some((each) => !known.has(each));
    });
  }

  /** An open enum takes any number. A closed one has its default in place of an unknown number. */
  #enums(
    pair: FieldPair,
    { numbers: taken, isClosed }: EnumType,
    { numbers: sent }: EnumType,
  ): void {
    this.#spend(sent.size / 10);
    const changes = enumChanges(taken, sent);
    const known = new Set(taken.values());
    const unknown = [...new Set(sent.values())].filter((number) => !known.has(number));
    if (isClosed && unknown.length > 0) {
      const reason = `the reader's enum has no ${unknown.join(", ")}`;
      changes.push({ numbers: unknown, problem: { reason, change: "default" } });
    }
    if (changes.length === 0) return;
    const obstacles = changes.map(({ problem }) => this.#list(pair, problem));
    const firstChangeIn = changeFinder(changes);
    const { rules, number, writer } = pair;
    const isAlwaysRead =
      readsAsZero(writer, this.#writer) || (isClosed && writer.label === "optional");
    const omitted = isAlwaysRead ? [Number(normalizedDefault(writer, this.#writer) ?? 0)] : [];
    rules.add((fields) => {
      const values = fields.has(number) ? enumNumbersIn(fields, number) : omitted;
      return obstacles[firstChangeIn(values)];
    });
  }

  /** If the reader has several fields in one `oneof`, it keeps the last. */
  #oneofs(rules: MessageRules, readerFields: Fields, writerFields: Fields): void {
    const members = new Map<string, number[]>();
    for (const [number, { oneof }] of readerFields) {
      if (oneof === undefined || !writerFields.has(number)) continue;
      members.set(oneof, [...(members.get(oneof) ?? []), number]);
    }
    for (const [oneof, numbers] of members) {
      const sources = new Set(numbers.map((number) => writerFields.get(number)?.oneof ?? number));
      if (sources.size < 2) continue;
      const reason = "the writer may send several of its fields, of which the reader keeps one";
      this.#report(
        { rules, path: [oneof] },
        { reason, change: "field", dependsOnValue: true },
        (fields) => numbers.filter((number) => fields.has(number)).length > 1,
      );
    }
  }

  #spend(stepCount: number): void {
    this.#stepCount += stepCount;
    if (this.#stepCount > stepsMax || this.#path.length > depthMax) throw new Error(tooLarge);
  }

  #report(site: Site, problem: Problem, harms: Condition): void {
    const obstacle = this.#list(site, problem);
    site.rules.add((fields) => (harms(fields) ? obstacle : undefined));
  }

  /** Lists an obstacle without a rule, and returns it with its path from its message. */
  #list({ path }: Site, problem: Problem): Obstacle {
    this.#spend(this.#path.length + 1);
    const obstacle = { path: pointerOf(path), ...problem };
    this.#obstacles.push(...below(this.#path, [obstacle]));
    return obstacle;
  }

  #nest({ rules, number, path }: FieldPair, compare: () => MessageRules): void {
    this.#path.push(...path);
    rules.nest(number, path, compare());
    this.#path.length -= path.length;
  }
}

const always: Condition = () => true;

function has(...numbers: readonly number[]): Condition {
  return (fields) => numbers.some((number) => fields.has(number));
}

function lacks(number: number): Condition {
  return (fields) => !fields.has(number);
}

function enumNumbersIn(fields: WireFields, number: number): readonly number[] {
  const integers = integersIn(fields.get(number) ?? [], varint);
  return Array.from(integers, (integer) => Number(BigInt.asIntN(32, integer)));
}

function otherType(reader: string, writer: string): Problem {
  const reason = `the type is ${writer} for the writer and ${reader} for the reader`;
  return { reason, change: "type" };
}

function numbersOf(fields: Fields): Numbers {
  return new Map([...fields].map(([number, { name }]) => [name, number]));
}

/** The fields of which `others` has neither the number nor the name. */
function onlyIn(fields: Fields, others: Fields): Map<number, Field> {
  const names = numbersOf(others);
  return new Map(
    [...fields].filter(([number, { name }]) => !others.has(number) && !names.has(name)),
  );
}

/** The fields of a map's entry, which have no names, or of a repeated message with the same form. */
function entryOf(field: Field, { messages }: Definition): Fields | undefined {
  if (field.keyType !== undefined) {
    const value: Field = { ...field, name: "", label: "", keyType: undefined };
    return new Map([
      [1, { ...value, type: field.keyType }],
      [2, value],
    ]);
  }
  const entry = field.label === "repeated" ? messages.get(field.type) : undefined;
  return entry?.size === 2 && entry.has(1) && entry.has(2) ? entry : undefined;
}

function isNumeric(type: string, definition: Definition): boolean {
  return !/^(?:message|string|bytes)$/.test(kindOf(type, definition));
}

/** Whether a field that was not sent looks like a measured 0, false or the first value of an enum. */
function readsAsZero({ type, label, oneof }: Field, definition: Definition): boolean {
  return isNumeric(type, definition) && label === "" && oneof === undefined;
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
