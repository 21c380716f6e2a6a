/** Avro types: what an Avro schema describes, as types of the values that `avroCodec` has. */
import {
  anyOf,
  arrayOf,
  type Choices,
  type Declarations,
  type Member,
  mapOf,
  unionOf,
} from "./declarations.ts";
import { jsonOf } from "./depth.ts";
import { capital, joined } from "./names.ts";
import { keyOf, quoted } from "./text.ts";

type Part = Readonly<Record<string, unknown>>;

/** A schema, or a part of one. */
interface Found {
  readonly type: Choices;
  /** Without what no reader of the same schema needs, such as defaults, which may be wrong. */
  readonly schema: unknown;
  /** How a union names it where its values do not tell. */
  readonly branch: string;
  /** What values look like: a union names its types if two look alike. */
  readonly form: string;
}

/** Thrown for anything but an Avro schema. */
class Unfit extends Error {}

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
 * @param name Of the whole, which is taken.
 * @returns The schema to make the codec with; undefined if the text is none.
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
    if (!(cause instanceof Unfit)) throw cause;
    declarations.clear();
    return undefined;
  }
}

class AvroTypes {
  readonly #declarations: Declarations;
  readonly #root: string;
  readonly #notes: readonly string[];
  /** By full name. */
  readonly #known = new Map<string, Found>();

  constructor(declarations: Declarations, root: string, notes: readonly string[]) {
    this.#declarations = declarations;
    this.#root = root;
    this.#notes = notes;
  }

  declare(given: unknown): unknown {
    this.#declarations.reserve(this.#root);
    const { type, schema } = this.#find(given, "", true);
    // A record has declared itself.
    if (unionOf(type) !== this.#root) this.#declarations.alias(this.#root, type, this.#notes);
    return schema;
  }

  #find(given: unknown, namespace: string, isRoot = false): Found {
    if (typeof given === "string") return this.#named(given, namespace);
    if (Array.isArray(given)) return this.#union(given, namespace);
    if (!isPart(given)) throw new Unfit();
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
        if (!Number.isSafeInteger(size) || Number(size) < 1) throw new Unfit();
        const schema = { ...head, size, ...logicalOf(given) };
        return this.#keep(name, { type: ["Uint8Array"], schema, branch: name, form: "bytes" });
      }
      case "array": {
        const items = this.#find(given["items"], namespace);
        const schema = { type, items: items.schema };
        return { type: arrayOf(items.type), schema, branch: type, form: type };
      }
      case "map": {
        const values = this.#find(given["values"], namespace);
        const schema = { type, values: values.schema };
        return { type: mapOf(values.type), schema, branch: type, form: "object" };
      }
      default: {
        const inner = this.#find(type, namespace);
        const logical = logicalOf(given);
        // Only a primitive type can have one here: names have it where they are defined.
        const isPrimitive =
          typeof inner.schema === "string" && Object.hasOwn(primitives, inner.schema);
        return !isPrimitive || Object.keys(logical).length === 0
          ? inner
          : { ...inner, schema: { type: inner.schema, ...logical } };
      }
    }
  }

  #named(name: string, namespace: string): Found {
    const primitive = Object.hasOwn(primitives, name) ? primitives[name] : undefined;
    if (primitive !== undefined) {
      const [type, form] = primitive;
      return { type: [type], schema: name, branch: name, form };
    }
    const known = this.#known.get(fullName(name, namespace));
    if (known === undefined) throw new Unfit();
    return { ...known, schema: known.branch };
  }

  #union(given: readonly unknown[], namespace: string): Found {
    const parts = given.map((each) => this.#find(each, namespace));
    const isPlain = new Set(parts.map(({ form }) => form)).size === parts.length;
    const names = new Set(parts.map(({ branch }) => branch));
    if (
      given.length === 0 ||
      parts.some(({ form }) => form === "union") ||
      names.size < parts.length
    )
      throw new Unfit();
    const types = parts.map(({ type, branch }): Choices => {
      const isItself = isPlain || branch === "null";
      return isItself ? type : [`{ ${keyOf(branch)}: ${unionOf(type)} }`];
    });
    const schema = parts.map((each) => each.schema);
    return { type: anyOf(types), schema, branch: "union", form: "union" };
  }

  #record(given: Part, namespace: string, isRoot: boolean): Found {
    const { name, head, inner } = nameOf(given, namespace);
    const { fields, doc } = given;
    if (
      !Array.isArray(fields) ||
      !areNames(fields.map((field: unknown) => isPart(field) && field["name"]))
    )
      throw new Unfit();
    const own = isRoot ? this.#root : this.#declarations.name(this.#wantedFor(name));
    const found = { type: [own], schema: name, branch: name, form: "object" };
    this.#keep(name, found);
    const schemas: object[] = [];
    const members = fields.map((field: Part): Member => {
      const { type, schema } = this.#find(field["type"], inner);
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

  #enum(given: Part, namespace: string): Found {
    const { name, head } = nameOf(given, namespace);
    const { symbols } = given;
    if (!Array.isArray(symbols) || symbols.length === 0 || !areNames(symbols)) throw new Unfit();
    const type = this.#declarations.short(
      this.#wantedFor(name),
      symbols.map((each) => quoted(String(each))),
    );
    return this.#keep(name, { type, schema: { ...head, symbols }, branch: name, form: "string" });
  }

  #wantedFor(name: string): string {
    return capital(joined([this.#root, name.slice(name.lastIndexOf(".") + 1)]));
  }

  #keep(name: string, found: Found): Found {
    if (this.#known.has(name)) throw new Unfit();
    this.#known.set(name, found);
    return found;
  }
}

/** The full name of a type, how its schema begins, and the namespace in it. */
function nameOf(given: Part, outer: string): { name: string; head: object; inner: string } {
  const { type, name, namespace = outer } = given;
  if (typeof name !== "string" || typeof namespace !== "string") throw new Unfit();
  const full = fullName(name, namespace);
  const parts = full.split(".");
  if (!areNames(parts, false) || Object.hasOwn(primitives, parts.at(-1) ?? "")) throw new Unfit();
  // With its full name, a type means the same to readers that know only one of the ways to give a namespace.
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

/** Some libraries put it into the fingerprint, by which messages are recognised. */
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

function isPart(value: unknown): value is Part {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
