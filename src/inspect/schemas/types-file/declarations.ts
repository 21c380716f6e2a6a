/** Collects and prints the type declarations of the generated file, for schemas of any notation. */
import { Depth } from "./depth-limit.ts";
import { columnsMax, commentOf, keyOf, quoted } from "./escape.ts";
import { camelJoin, capitalize, type Names } from "./identifiers.ts";

/** A type as the members of a union, each a one-line expression. An empty list is `never`. */
export type TypeUnion = readonly string[];

export const anything: TypeUnion = ["unknown"];

/** Matches `string` and string literals. */
const stringType = /^(?:string|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')$/;

export interface Member {
  readonly name: string;
  readonly type: TypeUnion;
  readonly isOptional: boolean;
  /** True if it can be a key although it is optional, because no codec adds or converts it. */
  readonly mayBeKey?: boolean;
  readonly comment?: string | undefined;
}

export interface Members {
  readonly members: readonly Member[];
  /** The type of the index signature; undefined if there is none. */
  readonly others?: TypeUnion | undefined;
  /** The types of properties by the prefix of their name. A prefix has no special characters. */
  readonly prefixed?: ReadonlyMap<string, TypeUnion>;
  /** The type that it extends. */
  readonly base?: string | undefined;
}

/** Collects declarations. A named type can be used before it is declared. */
export class Declarations {
  readonly names: Names;
  /** Limits the nesting of types that are declared at their first reference. */
  readonly depth: Depth = new Depth();
  readonly #texts = new Map<string, string>();
  readonly #objects = new Map<string, readonly Member[]>();
  readonly #aliases = new Map<string, TypeUnion>();

  constructor(names: Names) {
    this.names = names;
  }

  /** In the order in which the names were taken. */
  get texts(): readonly string[] {
    return [...this.#texts.values()];
  }

  /** Takes a unique name, and reserves the next position among the declarations for it. */
  name(wanted: string): string {
    const name = this.names.take(wanted);
    this.reserve(name);
    return name;
  }

  /** Reserves the next position for a name that is already taken. */
  reserve(name: string): void {
    this.#texts.set(name, "");
  }

  /** Removes all declarations of a schema that turns out to be invalid. Their names stay taken. */
  clear(): void {
    this.#texts.clear();
    this.#objects.clear();
    this.#aliases.clear();
  }

  /** Whether the name is declared as `unknown`. */
  isUnknown(name: string): boolean {
    return this.#choicesOf([name]).includes("unknown");
  }

  /** Whether every value of the named type is known to have this member, as a string. */
  hasStringMember(name: string, member: string): boolean {
    return this.#hasMember(name, member, (choice) => stringType.test(choice), false);
  }

  /** The expression that names a string or number member as a key; undefined if it cannot be one. */
  keyFieldOf(name: string, member: string): string | undefined {
    const fits = (choice: string): boolean =>
      choice === "number" || choice === "bigint" || stringType.test(choice);
    if (this.#hasMember(name, member, fits, false)) return quoted(member);
    // `KeyField` omits optional members. A value without its key is refused at run time.
    return this.#hasMember(name, member, fits, true) ? `${quoted(member)} as never` : undefined;
  }

  #hasMember(
    name: string,
    member: string,
    fits: (choice: string) => boolean,
    allowsUnsetKey: boolean,
  ): boolean {
    const choices = this.#choicesOf([name]);
    return (
      choices.length > 0 &&
      choices.every((choice) => {
        const found = this.#objects.get(choice)?.find((each) => each.name === member);
        if (found === undefined) return false;
        const isPresent = !found.isOptional || (allowsUnsetKey && found.mayBeKey === true);
        return isPresent && this.#choicesOf(found.type).every(fits);
      })
    );
  }

  /** The members of a union, with all aliases resolved. */
  #choicesOf(type: TypeUnion): readonly string[] {
    const all = new Set(type);
    for (const choice of all) for (const each of this.#aliases.get(choice) ?? []) all.add(each);
    return [...all].filter((choice) => !this.#aliases.has(choice));
  }

  /** Declares an interface. The name must be reserved. */
  object(
    name: string,
    { members, others, prefixed, base }: Members,
    comments: readonly string[],
  ): void {
    const lines = members.flatMap((member) => [
      ...commentOf(member.comment === undefined ? [] : [member.comment], "  "),
      `  ${keyOf(member.name)}${member.isOptional ? "?" : ""}: ${this.#typeOf(name, member)};`,
    ]);
    for (const [prefix, type] of prefixed ?? []) {
      lines.push(`  [name: \`${prefix}\${string}\`]: ${unionOf(type)};`);
    }
    if (others !== undefined) lines.push(`  [name: string]: ${unionOf(others)};`);
    const body = lines.length === 0 ? "{}" : `{\n${lines.join("\n")}\n}`;
    this.#objects.set(name, members);
    const heritage = base === undefined ? "" : `extends ${base} `;
    this.#declare(name, comments, `export interface ${name} ${heritage}${body}`);
  }

  /** Declares a type alias. The name must be reserved. */
  alias(name: string, type: TypeUnion, comments: readonly string[]): void {
    this.#aliases.set(name, type);
    const head = `export type ${name} =`;
    const line = `${head} ${unionOf(type)};`;
    const isShort = line.length <= columnsMax || type.length < 2;
    const text = isShort
      ? line
      : `${head}${type.map((each) => `\n  | ${parenthesized(each)}`).join("")};`;
    this.#declare(name, comments, text);
  }

  /** Returns the type itself, or an alias for it if it is too long to inline. */
  short(wanted: string, type: TypeUnion): TypeUnion {
    if (type.length < 2 || unionOf(type).length <= columnsMax / 2) return type;
    const name = this.name(wanted);
    this.alias(name, type, []);
    return [name];
  }

  #typeOf(owner: string, { name, type, isOptional }: Member): string {
    const short = this.short(capitalize(camelJoin([owner, name])), type);
    return unionOf(isOptional && !short.includes("unknown") ? [...short, "undefined"] : short);
  }

  #declare(name: string, comments: readonly string[], text: string): void {
    this.#texts.set(name, [...commentOf(comments), text].join("\n"));
  }
}

export function unionOf(type: TypeUnion): string {
  const [first = "never", ...others] = type;
  return others.length === 0 ? first : type.map(parenthesized).join(" | ");
}

/** Returns the type for a position that binds more tightly than `|` and `&`. */
export function enclosed(type: TypeUnion): string {
  return type.length > 1 ? `(${unionOf(type)})` : parenthesized(unionOf(type));
}

/** Puts an intersection in parentheses. */
function parenthesized(choice: string): string {
  return /^[^{["']+ & /.test(choice) ? `(${choice})` : choice;
}

export function arrayOf(type: TypeUnion): TypeUnion {
  return [`${enclosed(type)}[]`];
}

export function mapOf(type: TypeUnion): TypeUnion {
  return [`{ [name: string]: ${unionOf(type)} }`];
}

/** Returns the union of the types. */
export function anyOf(types: readonly TypeUnion[]): TypeUnion {
  const all = [...new Set(types.flat())];
  return all.includes("unknown") ? anything : all;
}
