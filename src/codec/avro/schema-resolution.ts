/**
 * Builds the function that decodes data of a writer's type as a value of the reader's type.
 *
 * Source: Avro 1.12, "Schema Resolution". A mismatch that affects only some values, such as a
 * symbol missing from the reader's enum, is reported when such a value arrives.
 */

import { UsageError } from "../../util/errors.ts";
import { objectCost } from "../../util/value-budget.ts";
import { tooLarge } from "../changes.ts";
import { prepareForKey } from "../data/sparse-keys.ts";
import type { RecordValue } from "../record-rules.ts";
import { readUtf8 } from "../utf8.ts";
import { AvroReader } from "./avro-reader.ts";
import { type AvroField, type AvroType, defaultBytesOf, isWrapped, kindOf } from "./library.ts";

/** Reads a value. Throws a CodecError; the source's `place` then has the path of the error. */
export type Read = (source: AvroReader) => unknown;

export interface Resolution {
  readonly read: Read;
  /** Why some values of the writer cannot be read. Empty if all can. */
  readonly gaps: readonly string[];
}

/**
 * @param int64 The type of a `long`.
 * @param stepsMax Limits the work, which unions of records can make exponential.
 * @throws {Unreadable} if no value of `writer` can be read. @throws {Error} at the limit.
 */
export function resolveTypes(
  reader: AvroType,
  writer: AvroType,
  int64: "number" | "bigint",
  stepsMax: number = Infinity,
): Resolution {
  let stepCount = 0;
  const resolver = new Resolver(int64, (count) => {
    stepCount += count;
    if (stepCount > stepsMax) throw new Error(tooLarge);
  });
  return { read: resolver.readerOf(reader, writer), gaps: resolver.gaps };
}

/** Thrown if the reader's type can read no value of the writer's type. */
export class Unreadable extends Error {}

class Resolver {
  gaps: string[] = [];
  readonly #int64: "number" | "bigint";
  /** The record pairs resolved so far, because a record may have fields of its own type. */
  readonly #known: { readonly reader: AvroType; readonly writer: AvroType; readonly read: Read }[] =
    [];

  readonly #spend: (stepCount: number) => void;

  constructor(int64: "number" | "bigint", spend: (stepCount: number) => void) {
    this.#int64 = int64;
    this.#spend = spend;
  }

  readerOf(reader: AvroType, writer: AvroType): Read {
    // Fields and symbols are searched pair by pair, which is much faster than a step.
    this.#spend(1 + (memberCountOf(reader) * memberCountOf(writer)) / 1_000);
    const kind = kindOf(reader);
    if (kindOf(writer) === "union") return this.#fromUnion(reader, writer);
    if (kind === "union") return this.#intoUnion(reader, writer);
    const simple = (kind === "long" && this.#int64 === "bigint" ? bigints : simpleReaders[kind])?.[
      writer.typeName
    ];
    if (simple !== undefined) return simple;
    if (kind !== kindOf(writer) || !haveSameName(reader, writer)) throw unreadable(reader, writer);
    switch (kind) {
      case "fixed": {
        const { size } = reader;
        if (size !== writer.size) throw unreadable(reader, writer);
        return (source) => source.bytes(size);
      }
      case "enum":
        return this.#enum(reader, writer);
      case "array":
        return arrayReader(this.readerOf(reader.itemsType, writer.itemsType));
      case "map":
        return mapReader(this.readerOf(reader.valuesType, writer.valuesType));
      default:
        return this.#record(reader, writer);
    }
  }

  #enum(reader: AvroType, writer: AvroType): Read {
    const { symbols } = writer;
    const values = symbols.map((each) => (reader.symbols.includes(each) ? each : reader.default));
    const missing = symbols.filter((_, index) => values[index] === undefined);
    if (missing.length === symbols.length) {
      const listed = missing.join(", ");
      throw new Unreadable(`the reader's enum ${reader.name} has none of the symbols ${listed}`);
    }
    if (missing.length > 0) {
      this.gaps.push(`the reader's enum ${reader.name} lacks ${missing.join(", ")}`);
    }
    return (source) => {
      const index = source.choice(symbols.length);
      const value = values[index];
      if (value !== undefined) return value;
      throw source.refusal(`${symbols[index]}, which the enum ${reader.name} lacks here`);
    };
  }

  /** Resolves each branch of the writer's union that the reader supports. */
  #fromUnion(reader: AvroType, writer: AvroType): Read {
    const attempts = writer.types.map((type) => this.#attempt(reader, type));
    const reasons = attempts.flatMap((each) => ("reason" in each ? each.reason : []));
    if (reasons.length === attempts.length) throw new Unreadable(reasons.join("; "));
    this.gaps.push(...reasons, ...attempts.flatMap((each) => ("gaps" in each ? each.gaps : [])));
    return (source) => {
      // "!": `choice` has checked the index.
      const attempt = attempts[source.choice(attempts.length)]!;
      if ("read" in attempt) return attempt.read(source);
      throw source.refusal(attempt.reason);
    };
  }

  /** Uses the branch of the same type, or else the first branch that can read all values. */
  #intoUnion(reader: AvroType, writer: AvroType): Read {
    const attempts = reader.types.map((type) => ({ type, ...this.#attempt(type, writer) }));
    const readable = attempts.filter((each) => "read" in each);
    const found =
      readable.find(({ type }) => type.branchName === writer.branchName) ??
      readable.find(({ gaps }) => gaps.length === 0) ??
      readable[0];
    if (found === undefined) {
      const same = attempts.find(({ type }) => type.branchName === writer.branchName);
      throw same !== undefined && "reason" in same
        ? new Unreadable(same.reason)
        : unreadable(reader, writer);
    }
    this.gaps.push(...found.gaps);
    const { read, type } = found;
    if (!isWrapped(reader) || type.typeName === "null") return read;
    return (source) => {
      source.place.budget.spend(objectCost);
      return { [type.branchName]: read(source) };
    };
  }

  #attempt(reader: AvroType, writer: AvroType): Resolution | { readonly reason: string } {
    const { gaps } = this;
    this.gaps = [];
    try {
      const read = this.readerOf(reader, writer);
      return { read, gaps: this.gaps };
    } catch (cause) {
      if (!(cause instanceof Unreadable)) throw cause;
      return { reason: cause.message };
    } finally {
      this.gaps = gaps;
    }
  }

  #record(reader: AvroType, writer: AvroType): Read {
    const before = this.#known.find((each) => each.reader === reader && each.writer === writer);
    if (before !== undefined) return before.read;
    const steps: Step[] = [];
    const defaults: Default[] = [];
    const read = recordReader(
      shortNameOf(writer.name),
      reader.fields.map(({ name }) => name),
      steps,
      defaults,
    );
    const knownCount = this.#known.length;
    this.#known.push({ reader, writer, read });
    try {
      this.#resolveFields(reader, writer, steps, defaults);
    } catch (cause) {
      // Also drop the nested records, which may refer to this one.
      this.#known.length = knownCount;
      throw cause;
    }
    return read;
  }

  #resolveFields(reader: AvroType, writer: AvroType, steps: Step[], defaults: Default[]): void {
    const sources = new Map<AvroField, number[]>();
    for (const [index, field] of reader.fields.entries()) {
      const { name, type } = field;
      if (name === "__proto__") throw new UsageError("a field __proto__ would be the prototype");
      const names = [name, ...field.aliases];
      const [source, ...others] = writer.fields.filter((each) => names.includes(each.name));
      if (others.length > 0) {
        throw new Unreadable(`the writer has several fields for ${name}, by its aliases`);
      }
      if (source !== undefined) {
        sources.set(source, [...(sources.get(source) ?? []), index]);
        continue;
      }
      const bytes = defaultBytesOf(field);
      if (bytes === undefined) {
        throw new Unreadable(`the field ${name} has no default, and the writer lacks it`);
      }
      defaults.push({ index, bytes, read: this.readerOf(type, type) });
    }
    for (const source of writer.fields) {
      const targets = sources.get(source) ?? [];
      if (targets.length === 0) {
        // The value is skipped. Read bigints, so that a long beyond 2^53 is no error.
        const read = new Resolver("bigint", this.#spend).readerOf(source.type, source.type);
        steps.push({ name: source.name, read, index: -1, isAgain: false });
      }
      for (const index of targets) {
        // "!": the index comes from `reader.fields`.
        const { name, type } = reader.fields[index]!;
        const read = this.#field(name, type, source.type);
        steps.push({ name, read, index, isAgain: index !== targets[0] });
      }
    }
  }

  /** Resolves a field, and prefixes its name to the error reasons. */
  #field(name: string, reader: AvroType, writer: AvroType): Read {
    const attempt = this.#attempt(reader, writer);
    if ("reason" in attempt) throw new Unreadable(`field ${name}: ${attempt.reason}`);
    this.gaps.push(...attempt.gaps.map((gap) => `field ${name}: ${gap}`));
    return attempt.read;
  }
}

function memberCountOf(type: AvroType): number {
  const kind = kindOf(type);
  if (kind === "record") return type.fields.length;
  return kind === "enum" ? type.symbols.length : 0;
}

/** Maps one field of the writer to a field of the reader. */
interface Step {
  readonly name: string;
  readonly read: Read;
  /** The index of the reader's field; -1 if there is none. */
  readonly index: number;
  /** True if the previous step read the same bytes for another field of the reader. */
  readonly isAgain: boolean;
}

/** A field that the writer lacks. */
interface Default {
  readonly index: number;
  readonly bytes: Uint8Array;
  readonly read: Read;
}

function recordReader(
  recordName: string | undefined,
  names: readonly string[],
  steps: readonly Step[],
  defaults: readonly Default[],
): Read {
  const make = objectFactory(names);
  return (source) => {
    const values: unknown[] = [];
    source.place.descend();
    source.countFields(steps.length);
    source.place.budget.spend(objectCost - 1 + names.length);
    let start = 0;
    for (const { name, read, index, isAgain } of steps) {
      if (isAgain) source.at = start;
      start = source.at;
      try {
        const value = read(source);
        if (index >= 0) values[index] = value;
      } catch (cause) {
        source.place.prepend(name);
        throw cause;
      }
    }
    for (const { index, bytes, read } of defaults) {
      values[index] = read(new AvroReader(bytes, source.place));
    }
    source.place.ascend();
    const record = make(values);
    source.observe?.(recordName, record, steps.length);
    return record;
  };
}

/**
 * Returns a function that creates an object with these fields. The function is generated, as in
 * avsc, because adding fields one by one takes several times as long. Avro names contain only
 * letters and digits.
 */
function objectFactory(names: readonly string[]): (values: readonly unknown[]) => RecordValue {
  const fields = names.map((name, index) => `${JSON.stringify(name)}: values[${index}]`);
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function("values", `return { ${fields.join(", ")} };`) as ReturnType<
    typeof objectFactory
  >;
}

function arrayReader(read: Read): Read {
  return (source) => {
    const elements: unknown[] = [];
    try {
      source.elements(() => elements.push(read(source)));
    } catch (cause) {
      source.place.prepend(elements.length);
      throw cause;
    }
    return elements;
  };
}

function mapReader(read: Read): Read {
  return (source) => {
    const value: Record<string, unknown> = {};
    let count = 0;
    source.elements(() => {
      source.place.budget.spend(1);
      const key = source.text();
      if (key === "__proto__") throw source.refusal("a key __proto__");
      prepareForKey(value, key, count++, source.place.budget);
      try {
        value[key] = read(source);
      } catch (cause) {
        source.place.prepend(key);
        throw cause;
      }
    });
    return value;
  };
}

type Readers = Readonly<Record<string, Read>>;

const readInt: Read = (source) => source.int();
const readFloat: Read = (source) => source.float();
const readInteger: Read = (source) => source.integer();
const readText: Read = (source) => source.text();
const readBytes: Read = (source) => source.bytes();

/** Indexed by the reader's kind, then by the writer's. */
const simpleReaders: Readonly<Record<string, Readers>> = {
  null: { null: () => null },
  boolean: { boolean: (source) => source.boolean() },
  int: { int: readInt },
  long: { int: readInt, long: (source) => source.long() },
  float: { int: readInt, long: readInteger, float: readFloat },
  double: {
    int: readInt,
    long: readInteger,
    float: readFloat,
    double: (source) => source.double(),
  },
  string: { string: readText, bytes: (source) => readUtf8(source.bytes(), "keep") },
  bytes: { bytes: readBytes, string: readBytes },
};

/** The readers for a `long` that is decoded as a bigint. */
const bigints: Readers = {
  int: (source) => BigInt(source.int()),
  long: (source) => source.bigint(),
};

/** The namespaces may differ, and the reader may know the writer's name as an alias. */
function haveSameName(reader: AvroType, writer: AvroType): boolean {
  if (writer.name === undefined) return true;
  const names = [reader.name, ...(reader.aliases ?? [])];
  return names.some((name) => shortNameOf(name) === shortNameOf(writer.name));
}

export function shortNameOf(name: string | undefined): string | undefined {
  return name?.slice(name.lastIndexOf(".") + 1);
}

function unreadable(reader: AvroType, writer: AvroType): Unreadable {
  return new Unreadable(`cannot read ${shown(writer)} as ${shown(reader)}`);
}

function shown(type: AvroType): string {
  const kind = kindOf(type);
  if (kind === "union") return `a union of ${type.types.map(shown).join(", ")}`;
  if (kind === "fixed") return `fixed ${type.name} of ${type.size} bytes`;
  return type.name === undefined ? kind : `${kind} ${type.name}`;
}
