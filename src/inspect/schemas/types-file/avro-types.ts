/** Declares TypeScript types for an Avro schema, matching the values of `avroCodec`. */
import { isObject } from "../../../util/checks/is-object.ts";
import {
  anyOf,
  arrayOf,
  type Declarations,
  type Member,
  mapOf,
  type TypeUnion,
  unionOf,
} from "./declarations.ts";
import { jsonOf } from "./depth-limit.ts";
import { keyOf, quoted } from "./escape.ts";
import { camelJoin, capitalize } from "./identifiers.ts";

type Part = Readonly<Record<string, unknown>>;

/** The result of converting a schema, or a part of one. */
interface Converted {
  readonly type: TypeUnion;
  /**
   * The schema without what a reader of the same schema does not need, such as defaults, which may
   * be invalid.
   */
  readonly schema: unknown;
  /** The name of this type in a wrapped union. */
  readonly branch: string;
  /** The JavaScript form of its values. A union is wrapped if two branches have the same form. */
  readonly form: string;
}

/** Thrown if the input is not a valid Avro schema. */
class InvalidSchema extends Error {}

const primitives: Readonly<Record<string, readonly [type: string, form: string]>> = {
  null: ["null", "null"],
  boolean: ["boolean", "boolean"],
  int: ["number", "number"],
  long: ["bigint", "number"],
  float: ["number", "number"],
  double: ["number", "number"],
  bytes: ["Uint8Array", "bytes"],
  string: ["string", "string"],
};

/**
 * Declares the types of a schema.
 * @param name The name of the root type, already taken from `Names`.
 * @returns The schema to create the codec with; undefined if the text is not a valid schema.
 */
export function declareAvro(
  declarations: Declarations,
  name: string,
  text: string,
  notes: readonly string[],
): unknown {
  try {
    return new AvroTypes(declarations, name, notes).declare(jsonOf(text));
  } catch (cause) {
    if (!(cause instanceof InvalidSchema)) throw cause;
    declarations.clear();
    return undefined;
  }
}

class AvroTypes {
  readonly #declarations: Declarations;
  readonly #root: string;
  readonly #notes: readonly string[];
  /** By full name. */
  readonly #known = new Map<string, Converted>();

  constructor(declarations: Declarations, root: string, notes: readonly string[]) {
    this.#declarations = declarations;
    this.#root = root;
    this.#notes = notes;
  }

  declare(given: unknown): unknown {
    this.#declarations.reserve(this.#root);
    const { type, schema } = this.#convert(given, "", true);
    // A record is already declared under the root name.
    if (unionOf(type) !== this.#root) this.#declarations.alias(this.#root, type, this.#notes);
    return schema;
  }

  #convert(given: unknown, namespace: string, isRoot = false): Converted {
    if (typeof given === "string") return this.#named(given, namespace);
    if (Array.isArray(given)) return this.#union(given, namespace);
    if (!isObject(given)) throw new InvalidSchema();
    const { type } = given;
    switch (type) {
      case "record":
      case "error":
        return this.#record(given, namespace, isRoot);
      case "enum":
        return this.#enum(given, namespace);
      case "fixed": {
        const { name, head } = nameOf(given, namespace);
        const { size } = given;
        if (!Number.isSafeInteger(size) || Number(size) < 1) throw new InvalidSchema();
        const schema = { ...head, size, ...logicalOf(given) };
        return this.#register(name, { type: ["Uint8Array"], schema, branch: name, form: "bytes" });
      }
      case "array": {
        const items = this.#convert(given["items"], namespace);
        const schema = { type, items: items.schema };
        return { type: arrayOf(items.type), schema, branch: type, form: type };
      }
      case "map": {
        const values = this.#convert(given["values"], namespace);
        const schema = { type, values: values.schema };
        return { type: mapOf(values.type), schema, branch: type, form: "object" };
      }
      default: {
        const inner = this.#convert(type, namespace);
        const logical = logicalOf(given);
        // Only a primitive can have a logical type here. Named types have theirs in their
        // definition.
        const isPrimitive =
          typeof inner.schema === "string" && Object.hasOwn(primitives, inner.schema);
        return !isPrimitive || Object.keys(logical).length === 0
          ? inner
          : { ...inner, schema: { type: inner.schema, ...logical } };
      }
    }
  }

  #named(name: string, namespace: string): Converted {
    const primitive = Object.hasOwn(primitives, name) ? primitives[name] : undefined;
    if (primitive !== undefined) {
      const [type, form] = primitive;
      return { type: [type], schema: name, branch: name, form };
    }
    const known = this.#known.get(fullName(name, namespace));
    if (known === undefined) throw new InvalidSchema();
    return { ...known, schema: known.branch };
  }

  #union(given: readonly unknown[], namespace: string): Converted {
    const parts = given.map((each) => this.#convert(each, namespace));
    const isPlain = new Set(parts.map(({ form }) => form)).size === parts.length;
    const names = new Set(parts.map(({ branch }) => branch));
    if (
      given.length === 0 ||
      parts.some(({ form }) => form === "union") ||
      names.size < parts.length
    )
      throw new InvalidSchema();
    const types = parts.map(({ type, branch }): TypeUnion => {
      const isItself = isPlain || branch === "null";
      return isItself ? type : [`{ ${keyOf(branch)}: ${unionOf(type)} }`];
    });
    const schema = parts.map((each) => each.schema);
    return { type: anyOf(types), schema, branch: "union", form: "union" };
  }

  #record(given: Part, namespace: string, isRoot: boolean): Converted {
    const { name, head, inner } = nameOf(given, namespace);
    const { fields, doc } = given;
    if (
      !Array.isArray(fields) ||
      !areNames(fields.map((field: unknown) => isObject(field) && field["name"]))
    )
      throw new InvalidSchema();
    const own = isRoot ? this.#root : this.#declarations.name(this.#wantedFor(name));
    const found = { type: [own], schema: name, branch: name, form: "object" };
    this.#register(name, found);
    const schemas: object[] = [];
    const members = fields.map((field: Part): Member => {
      const { type, schema } = this.#convert(field["type"], inner);
      schemas.push({ name: field["name"], type: schema });
      return {
        name: String(field["name"]),
        type,
        isOptional: false,
        comment: textOf(field["doc"]),
      };
    });
    const comments = [...(isRoot ? this.#notes : []), textOf(doc) ?? ""];
    this.#declarations.object(own, { members }, comments);
    return { ...found, schema: { ...head, fields: schemas } };
  }

  #enum(given: Part, namespace: string): Converted {
    const { name, head } = nameOf(given, namespace);
    const { symbols } = given;
    if (!Array.isArray(symbols) || symbols.length === 0 || !areNames(symbols))
      throw new InvalidSchema();
    const type = this.#declarations.short(
      this.#wantedFor(name),
      symbols.map((each) => quoted(String(each))),
    );
    return this.#register(name, {
      type,
      schema: { ...head, symbols },
      branch: name,
      form: "string",
    });
  }

  #wantedFor(name: string): string {
    return capitalize(camelJoin([this.#root, name.slice(name.lastIndexOf(".") + 1)]));
  }

  #register(name: string, found: Converted): Converted {
    if (this.#known.has(name)) throw new InvalidSchema();
    this.#known.set(name, found);
    return found;
  }
}

/**
 * Returns the full name of a type, the first keys of its schema, and the namespace for nested
 * types.
 */
function nameOf(given: Part, outer: string): { name: string; head: object; inner: string } {
  const { type, name, namespace = outer } = given;
  if (typeof name !== "string" || typeof namespace !== "string") throw new InvalidSchema();
  const full = fullName(name, namespace);
  const parts = full.split(".");
  if (!areNames(parts, false) || Object.hasOwn(primitives, parts.at(-1) ?? ""))
    throw new InvalidSchema();
  // A full name means the same to all readers, also those that support only one namespace syntax.
  const isGlobal = outer !== "" && parts.length === 1;
  const head = { type, name: full, ...(isGlobal && { namespace: "" }) };
  return { name: full, head, inner: full.slice(0, Math.max(full.lastIndexOf("."), 0)) };
}

function fullName(name: string, namespace: string): string {
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}

function areNames(names: readonly unknown[], areUnique = true): boolean {
  const areValid = names.every((each) => typeof each === "string" && /^[A-Za-z_]\w*$/.test(each));
  return areValid && (!areUnique || new Set(names).size === names.length);
}

/** Keeps the logical type, because some libraries include it in the fingerprint of messages. */
function logicalOf({ logicalType, precision, scale }: Part): Part {
  if (typeof logicalType !== "string") return {};
  return {
    logicalType,
    ...(typeof precision === "number" && { precision }),
    ...(typeof scale === "number" && { scale }),
  };
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}
