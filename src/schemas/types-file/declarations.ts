/** Declarations: the types of a file, as a schema of any notation describes them. */
import { Depth } from "./depth.ts";
import { capital, joined, type Names } from "./names.ts";
import { columnsMax, commentOf, keyOf } from "./text.ts";

/**
 * A type: what a value can be, each in one line. An empty list stands for a value that cannot exist.
 */
export type Choices = readonly string[];

export const anything: Choices = ["unknown"];

export interface Member {
  readonly name: string;
  readonly type: Choices;
  readonly isOptional: boolean;
  readonly comment?: string | undefined;
}

export interface Members {
  readonly members: readonly Member[];
  /** What properties with other names hold; undefined if there are none. */
  readonly others?: Choices | undefined;
  /** What properties hold whose names begin with a prefix, which has no special characters. */
  readonly prefixed?: ReadonlyMap<string, Choices>;
  /** The type that it extends. */
  readonly base?: string | undefined;
}

/** Collects declarations. What is named can be used before it is declared. */
export class Declarations {
  readonly names: Names;
  /** For types that are declared where another refers to them. */
  readonly depth: Depth = new Depth();
  readonly #texts = new Map<string, string>();

  constructor(names: Names) {
    this.names = names;
  }

  /** In the order in which the names were taken. */
  get texts(): readonly string[] {
    return [...this.#texts.values()];
  }

  /** Takes a name, whose place among the declarations is here. */
  name(wanted: string): string {
    const name = this.names.take(wanted);
    this.reserve(name);
    return name;
  }

  /** The same for a name that is taken already. */
  reserve(name: string): void {
    this.#texts.set(name, "");
  }

  /** Removes all declarations of a schema that turns out to be invalid. Their names stay taken. */
  clear(): void {
    this.#texts.clear();
  }

  /** Declares an object under a name from `name`. */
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
    const heritage = base === undefined ? "" : `extends ${base} `;
    this.#declare(name, comments, `export interface ${name} ${heritage}${body}`);
  }

  /** Declares another type under a name from `name`. */
  alias(name: string, type: Choices, comments: readonly string[]): void {
    const head = `export type ${name} =`;
    const line = `${head} ${unionOf(type)};`;
    const isShort = line.length <= columnsMax || type.length < 2;
    const text = isShort
      ? line
      : `${head}${type.map((each) => `\n  | ${guarded(each)}`).join("")};`;
    this.#declare(name, comments, text);
  }

  /** The type as it is, or a name for it if it is too long for a place within others. */
  short(wanted: string, type: Choices): Choices {
    if (type.length < 2 || unionOf(type).length <= columnsMax / 2) return type;
    const name = this.name(wanted);
    this.alias(name, type, []);
    return [name];
  }

  #typeOf(owner: string, { name, type, isOptional }: Member): string {
    const short = this.short(capital(joined([owner, name])), type);
    return unionOf(isOptional && !short.includes("unknown") ? [...short, "undefined"] : short);
  }

  #declare(name: string, comments: readonly string[], text: string): void {
    this.#texts.set(name, [...commentOf(comments), text].join("\n"));
  }
}

export function unionOf(type: Choices): string {
  const [first = "never", ...others] = type;
  return others.length === 0 ? first : type.map(guarded).join(" | ");
}

/** The type in a place that binds closer than `|` and `&`. */
export function enclosed(type: Choices): string {
  return type.length > 1 ? `(${unionOf(type)})` : guarded(unionOf(type));
}

/** One that is made of several names has to be in brackets. */
function guarded(choice: string): string {
  return /^[^{["']+ & /.test(choice) ? `(${choice})` : choice;
}

export function arrayOf(type: Choices): Choices {
  return [`${enclosed(type)}[]`];
}

export function mapOf(type: Choices): Choices {
  return [`{ [name: string]: ${unionOf(type)} }`];
}

/** Whatever one of the types allows. */
export function anyOf(types: readonly Choices[]): Choices {
  const all = [...new Set(types.flat())];
  return all.includes("unknown") ? anything : all;
}
