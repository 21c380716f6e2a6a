/** Builds the function that validates and encodes the values of an Avro type. */

import { CodecError } from "../../util/errors.ts";
import { isPlainInstance } from "../../util/plain-instances.ts";
import { describe } from "../../util/text/describe-value.ts";
import { fieldOf } from "../data/field-of.ts";
import { fitsFloat32 } from "../data/float32.ts";
import { inheritedDataOf } from "../data/inherited-data.ts";
import type { AvroWriter } from "./avro-writer.ts";
import { type AvroField, type AvroType, defaultBytesOf, isWrapped, kindOf } from "./library.ts";

/**
 * Writes `value`. Throws a CodecError, or what a getter of the value throws; the target's `place`
 * then has the path.
 */
export type Write = (target: AvroWriter, value: unknown) => void;

type Fields = Readonly<Record<string, unknown>>;

/** @param int64 The type of a `long`. */
export function writerOf(type: AvroType, int64: "number" | "bigint"): Write {
  return new EncoderBuilder(int64).writerOf(type);
}

class EncoderBuilder {
  readonly #int64: "number" | "bigint";
  /** The writers built so far, because a record may have fields of its own type. */
  readonly #known = new Map<AvroType, Write>();

  constructor(int64: "number" | "bigint") {
    this.#int64 = int64;
  }

  writerOf(type: AvroType): Write {
    const known = this.#known.get(type);
    if (known !== undefined) return known;
    const kind = kindOf(type);
    switch (kind) {
      case "long":
        return this.#int64 === "bigint" ? writeBigint : writeLong;
      case "fixed":
        return (target, value) => {
          if (!(value instanceof Uint8Array) || value.length !== type.size) {
            throw typeError(value, `fixed, of ${type.size} bytes`);
          }
          target.raw(value);
        };
      case "enum": {
        const indexes = new Map<unknown, number>(type.symbols.map((symbol, at) => [symbol, at]));
        return (target, value) => {
          const index = indexes.get(value);
          if (index === undefined)
            throw typeError(value, `enum, one of ${type.symbols.join(", ")}`);
          target.integer(index);
        };
      }
      case "array":
        return arrayWriter(this.writerOf(type.itemsType));
      case "map":
        return mapWriter(this.writerOf(type.valuesType));
      case "record": {
        const fields: FieldWriter[] = [];
        const write = recordWriter(type, fields);
        this.#known.set(type, write);
        for (const field of type.fields) fields.push(this.#fieldWriter(field));
        return write;
      }
      case "union":
        return isWrapped(type) ? this.#wrappedUnion(type) : this.#union(type);
      default:
        // "!": all remaining kinds are primitives.
        return primitives[kind]!;
    }
  }

  #fieldWriter(field: AvroField): FieldWriter {
    const { name, type } = field;
    return {
      name,
      isInherited: name in Object.prototype,
      write: this.writerOf(type),
      defaultBytes: defaultBytesOf(field),
    };
  }

  /** An unwrapped union: the JavaScript type of the value selects the branch. */
  #union(type: AvroType): Write {
    const writers = new Map(
      type.types.map((each, index) => [
        formOf(each, this.#int64),
        { index, write: this.writerOf(each) },
      ]),
    );
    return (target, value) => {
      const writer = writers.get(formOfValue(value));
      if (writer === undefined) throw typeError(value, namesOf(type));
      target.integer(writer.index);
      writer.write(target, value);
    };
  }

  #wrappedUnion(type: AvroType): Write {
    const writers = new Map(
      type.types.map((each, index) => [each.branchName, { index, write: this.writerOf(each) }]),
    );
    return (target, value) => {
      const [name, ...others] =
        typeof value === "object" && value !== null ? Object.keys(value) : ["null"];
      const writer =
        name === undefined || others.length > 0 || (name === "null" && value !== null)
          ? undefined
          : writers.get(name);
      if (name === undefined || writer === undefined) {
        const [example] = type.types.filter(({ typeName }) => typeName !== "null");
        const form = `an object that names it, as { ${JSON.stringify(example?.branchName)}: … }`;
        throw typeError(value, `${namesOf(type)}, in ${form}`);
      }
      target.integer(writer.index);
      if (value === null) return;
      try {
        writer.write(target, (value as Fields)[name]);
      } catch (cause) {
        target.place.prepend(name);
        throw cause;
      }
    };
  }
}

const primitives: Readonly<Record<string, Write>> = {
  null: (_target, value) => {
    if (value !== null) throw typeError(value, "null");
  },
  boolean: (target, value) => {
    if (typeof value !== "boolean") throw typeError(value, "boolean");
    target.byte(value ? 1 : 0);
  },
  int: (target, value) => {
    if (typeof value !== "number" || value !== (value | 0)) throw typeError(value, "int");
    target.integer(value);
  },
  float: (target, value) => {
    // A larger number would arrive as Infinity.
    if (typeof value !== "number" || !fitsFloat32(value)) throw typeError(value, "float");
    target.float(value);
  },
  double: (target, value) => {
    if (typeof value !== "number") throw typeError(value, "double");
    target.double(value);
  },
  string: (target, value) => {
    if (typeof value !== "string") throw typeError(value, "string");
    target.text(value);
  },
  bytes: (target, value) => {
    if (!(value instanceof Uint8Array)) throw typeError(value, "bytes");
    target.integer(value.length);
    target.raw(value);
  },
};

function writeLong(target: AvroWriter, value: unknown): void {
  if (!Number.isSafeInteger(value)) {
    const advice = typeof value === "bigint" ? '; for bigints set int64: "bigint"' : "";
    throw typeError(value, `long${advice}`);
  }
  target.integer(value as number);
}

function writeBigint(target: AvroWriter, value: unknown): void {
  if (typeof value !== "bigint" || BigInt.asIntN(64, value) !== value) {
    throw typeError(value, "long, which is a bigint here");
  }
  target.bigint(value);
}

function arrayWriter(write: Write): Write {
  return (target, value) => {
    if (!Array.isArray(value)) throw typeError(value, "array");
    const { length } = value;
    const { place } = target;
    place.descend();
    if (length > 0) target.integer(length);
    let index = 0;
    try {
      for (; index < length; index += 1) write(target, value[index]);
    } catch (cause) {
      place.prepend(index);
      throw cause;
    }
    target.byte(0);
    place.ascend();
  };
}

function mapWriter(write: Write): Write {
  return (target, value) => {
    const entries = Object.entries(plain(value, "map")).filter(([, each]) => each !== undefined);
    const { place } = target;
    place.descend();
    if (entries.length > 0) target.integer(entries.length);
    for (const [key, each] of entries) {
      try {
        if (key === "__proto__") throw new CodecError("a key that readers take for the prototype");
        target.text(key);
        write(target, each);
      } catch (cause) {
        place.prepend(key);
        throw cause;
      }
    }
    target.byte(0);
    place.ascend();
  };
}

interface FieldWriter {
  readonly name: string;
  /** Whether `Object.prototype` has a property of this name. */
  readonly isInherited: boolean;
  readonly write: Write;
  readonly defaultBytes: Uint8Array | undefined;
}

function recordWriter(type: AvroType, fields: readonly FieldWriter[]): Write {
  return (target, value) => {
    const contents = plain(value, type.name === undefined ? "record" : `record ${type.name}`);
    const { place } = target;
    place.descend();
    let writtenCount = 0;
    for (const { name, isInherited, write, defaultBytes } of fields) {
      const content = isInherited ? fieldOf(contents, name) : contents[name];
      if (content === undefined && defaultBytes !== undefined) {
        target.raw(defaultBytes);
        continue;
      }
      try {
        write(target, content);
      } catch (cause) {
        place.prepend(name);
        throw cause;
      }
      writtenCount += 1;
    }
    let givenCount = 0;
    for (const name in contents) if (contents[name] !== undefined) givenCount += 1;
    if (givenCount !== writtenCount) refuseOthers(target, contents, fields);
    place.ascend();
  };
}

function refuseOthers(target: AvroWriter, contents: Fields, fields: readonly FieldWriter[]): void {
  for (const [name, content] of Object.entries(contents)) {
    if (content === undefined || fields.some((field) => field.name === name)) continue;
    target.place.prepend(name);
    throw new CodecError("the schema has no field of this name");
  }
}

/** Returns the fields of a plain object. Throws for an object with data that would be lost. */
function plain(value: unknown, typeName: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw typeError(value, typeName);
  }
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null && !isPlainInstance(value)) {
    // The contents of a Map, a Date or a Float64Array are not its properties.
    if (Object.prototype.toString.call(value) !== "[object Object]") {
      throw new CodecError(`${describe(value)} is not plain data`);
    }
    const name = inheritedDataOf(prototype);
    if (name !== undefined) {
      throw new CodecError(`property ${name} is inherited, so would be left out`);
    }
  }
  return value as Fields;
}

/**
 * The JavaScript type of this type's values. In an unwrapped union, each branch has a different
 * one.
 */
function formOf(type: AvroType, int64: "number" | "bigint"): string {
  const kind = kindOf(type);
  switch (kind) {
    case "int":
    case "float":
    case "double":
      return "number";
    case "long":
      return int64;
    case "enum":
      return "string";
    case "fixed":
      return "bytes";
    case "map":
    case "record":
      return "object";
    default:
      return kind;
  }
}

function formOfValue(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  return value instanceof Uint8Array ? "bytes" : typeof value;
}

function namesOf({ types }: AvroType): string {
  return `union of ${types.map(({ branchName }) => branchName).join(", ")}`;
}

function typeError(value: unknown, typeName: string): CodecError {
  return new CodecError(`${describe(value)} is not of the type ${typeName}`);
}
