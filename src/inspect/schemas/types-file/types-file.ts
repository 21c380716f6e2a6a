/**
 * Writes a TypeScript file with a neuron for each type on a network, from the announced schemas.
 * The order of the types does not affect the result.
 */
import type { DescMessage } from "@bufbuild/protobuf";
import type { Neuron } from "../../../core/neuron.ts";
import type { KeptDescription } from "../../../plexus/network/description.ts";
import { originalsAmong } from "./checkable-schema.ts";
import { type CodecPlan, planOf } from "./codec-plan.ts";
import { Declarations } from "./declarations.ts";
import { columnsMax, commentOf, keyOf, quoted } from "./escape.ts";
import { camelJoin, capitalize, isPlainVariable, Names } from "./identifiers.ts";
import { namesOf, type TopicParts } from "./topic-names.ts";

/** A type on the network, as its programs describe it. */
export interface KnownType {
  /** `namespace.Type.codec`. */
  readonly topic: string;
  /** As in `Schema`. */
  readonly notation?: string | undefined;
  /** As in `Schema`. */
  readonly text?: string | undefined;
  /** As in `Schema`. */
  readonly typeName?: string | undefined;
  /** As in `Schema`, but in base64. */
  readonly descriptorSet?: string | undefined;
  readonly kept?: KeptDescription | undefined;
  readonly mismatch?: Neuron["mismatch"] | undefined;
  /** True for the schema to use, if the topic has several. */
  readonly isWidest?: boolean;
  /** The reply topic, if a program handles requests of this type. */
  readonly answerTopic?: string | undefined;
  readonly requestKeyField?: string | undefined;
}

export interface TypesFileOptions {
  /**
   * `messageSchema` of plexo/protobuf, which reads the schemas of Protocol Buffers. Without it, their
   * neurons are functions that need the codec.
   */
  readonly messageSchema?: ((definition: string | KnownType) => DescMessage) | undefined;
  /** Called for each topic whose schema cannot be read. Its values are not typed in the file. */
  readonly onUnreadable?: ((topic: string, reason: string) => void) | undefined;
}

/** A topic, and the distinct schemas that programs announce for it. */
interface Topic extends TopicParts {
  readonly name: string;
  readonly schemas: readonly KnownType[];
  readonly kept: KeptDescription | undefined;
  readonly mismatch: Neuron["mismatch"] | undefined;
  /** The distinct reply topics, sorted. */
  readonly answerTopics: readonly string[];
  readonly requestKeyField: string | undefined;
}

const introduction =
  "Types found on the network, written by plexo from the schemas of their programs.";

/** @returns The text of the file. It needs plexo, and the packages that its codecs need. */
export function typesFile(types: readonly KnownType[], options: TypesFileOptions = {}): string {
  return new TypesFile(options).write(types);
}

class TypesFile {
  readonly #names = new Names();
  /** The imported names, by module. */
  readonly #imports = new Map<string, Set<string>>();
  /** The constants of namespaces, by path. */
  readonly #namespaces = new Map<string, string>();
  readonly #packages = new Set<string>();
  /** The constants of neurons, by topic. A topic that needs a codec from the user has none. */
  readonly #neurons = new Map<string, string>();
  /** The option `key` of each request topic whose declared type has its key field. */
  readonly #requestKeys = new Map<string, string>();
  readonly #options: TypesFileOptions;
  /** The local name of the class `Question`, once it is imported. */
  #questionClass: string | undefined;

  constructor(options: TypesFileOptions) {
    this.#options = options;
  }

  write(types: readonly KnownType[]): string {
    const all = topicsOf(types);
    // A topic without a namespace belongs to no neuron: it comes from a program without plexo.
    const topics = all.filter(({ namespace }) => namespace.length > 0);
    const leftOut = all.filter(({ namespace }) => namespace.length === 0).map(({ name }) => name);
    // Take these names first, so that they depend only on the topics.
    const names = namesOf(topics).map((name) => this.#names.take(name));
    for (const { namespace } of topics) this.#addNamespace(namespace);
    const sections = topics.map((topic, at) => this.#sectionOf(topic, names[at] ?? ""));
    const questions = topics.flatMap((topic) => this.#questionsOf(topic));
    const notes = [introduction];
    if (this.#packages.size > 0) notes.push(`Required packages: ${listOf(this.#packages)}.`);
    if (leftOut.length > 0) {
      notes.push(
        `Left out, because they do not consist of a namespace, a type and a codec: ${listOf(leftOut)}.`,
      );
    }
    const blocks = [
      commentOf(notes).join("\n"),
      this.#importLines().join("\n"),
      [...this.#namespaces].map(namespaceLine).join("\n"),
      ...sections,
      ...questions,
    ];
    return `${blocks.filter((each) => each !== "").join("\n\n")}\n`;
  }

  #addNamespace(parts: readonly string[]): void {
    const path = parts.join(".");
    if (!this.#namespaces.has(path)) this.#namespaces.set(path, this.#names.take(camelJoin(parts)));
  }

  #sectionOf(topic: Topic, name: string): string {
    const declarations = new Declarations(this.#names);
    const notes = [`\`${topic.name}\``];
    const schemas = topic.codec.startsWith("json") ? originalsAmong(topic.schemas) : topic.schemas;
    const schema = schemas.find(({ isWidest }) => isWidest) ?? schemas[0];
    if (schemas.length > 1) {
      notes.push(
        `Its programs have ${schemas.length} different schemas. This one reads the most of them.`,
      );
    }
    const plan = planOf(topic.codec, schema ?? { topic: topic.name }, {
      ...this.#options,
      name,
      notes,
      declarations,
    });
    for (const each of plan.packages ?? []) this.#packages.add(each);
    const field = topic.requestKeyField;
    if (field !== undefined) {
      const key = declarations.isUnknown(name)
        ? quoted(field)
        : declarations.keyFieldOf(name, field);
      if (key !== undefined) this.#requestKeys.set(topic.name, key);
    }
    const keep = keepOptionOf(topic.kept, { name, declarations });
    return [...declarations.texts, ...this.#neuronOf(topic, name, plan, keep)].join("\n\n");
  }

  #neuronOf(topic: Topic, name: string, plan: CodecPlan, keep: KeepOption): readonly string[] {
    this.#import("plexo", "Namespace", "Neuron");
    for (const [module, names] of Object.entries(plan.imports ?? {}))
      this.#import(module, ...names);
    const { codec, schema } = plan;
    const path = this.#namespaces.get(topic.namespace.join(".")) ?? "";
    const args = [quoted(topic.type), path, codec ?? "codec"];
    const options = keep.options === undefined ? [] : [keep.options];
    if (topic.mismatch !== undefined) options.push(`mismatch: ${quoted(topic.mismatch)}`);
    if (options.length > 0) args.push(`{ ${options.join(", ")} }`);
    if (codec === undefined) return [this.#factoryOf(topic, name, plan, args, keep.notes)];
    this.#neurons.set(topic.name, name);
    const neuron = [
      ...commentOf(keep.notes),
      call(`export const ${name}: Neuron<${name}> = new Neuron`, args, ""),
    ].join("\n");
    return schema === undefined ? [neuron] : [schema, neuron];
  }

  /** Returns a question for each reply topic of a request type. */
  #questionsOf({ name: topic, answerTopics, requestKeyField: field }: Topic): readonly string[] {
    const key = this.#requestKeys.get(topic);
    const options = field === undefined ? [] : [`{ key: ${key ?? quoted(field)} }`];
    const keyNotes = options.map((each) => `Its responders use the options \`${each}\`.`);
    const asked = this.#neurons.get(topic);
    return answerTopics.map((answerTopic) => {
      const answered = this.#neurons.get(answerTopic);
      const note = `Requests of \`${topic}\`, with replies of \`${answerTopic}\`.`;
      if (asked === undefined || answered === undefined) {
        return commentOf([note, "Pass both neurons to `new Question`.", ...keyNotes]).join("\n");
      }
      // A type may have taken the name. Reserving it would rename that type in every file.
      this.#questionClass ??= this.#names.take("Question");
      const type = this.#questionClass;
      this.#import("plexo", type === "Question" ? type : `Question as ${type}`);
      const name = this.#names.take(`${asked}Question`);
      const start = `export const ${name}: ${type}<${asked}, ${answered}> = new ${type}`;
      // The responder's codec may add or convert the field, so that the option would not compile.
      const hasKey = key !== undefined;
      const args = [asked, answered, ...(hasKey ? options : [])];
      return [...commentOf(hasKey ? [note] : [note, ...keyNotes]), call(start, args, "")].join(
        "\n",
      );
    });
  }

  /** Returns a factory function for a neuron whose codec the user has to supply. */
  #factoryOf(
    topic: Topic,
    name: string,
    { isUntyped }: CodecPlan,
    args: readonly string[],
    notes: readonly string[],
  ): string {
    this.#import("plexo", "type Codec");
    const [parameter, type] = isUntyped === true ? ["<T>", "T"] : ["", name];
    const factory = isUntyped === true ? name : this.#names.take(`make${capitalize(name)}`);
    const title = isUntyped === true ? `\`${topic.name}\`, with the codec that you give it.` : "";
    return [
      ...commentOf([title, ...notes]),
      `export function ${factory}${parameter}(codec: Codec<${type}>): Neuron<${type}> {`,
      call("  return new Neuron", args, "  "),
      "}",
    ].join("\n");
  }

  #import(module: string, ...names: readonly string[]): void {
    const known = this.#imports.get(module) ?? new Set();
    for (const name of names) known.add(name);
    this.#imports.set(module, known);
  }

  #importLines(): readonly string[] {
    const modules = [...this.#imports].sort(([one], [other]) => (one < other ? -1 : 1));
    return modules.map(([module, names]) => {
      const bare = (name: string): string => name.replace("type ", "").toLowerCase();
      const sorted = [...names].sort((one, other) => (bare(one) < bare(other) ? -1 : 1));
      const areTypes = sorted.every((each) => each.startsWith("type "));
      const list = areTypes ? sorted.map((each) => each.replace("type ", "")) : sorted;
      const what = list[0]?.startsWith("* as ") === true ? list[0] : `{ ${list.join(", ")} }`;
      return `import ${areTypes ? "type " : ""}${what} from "${module}";`;
    });
  }
}

/** Returns the distinct topics, sorted by name. */
function topicsOf(types: readonly KnownType[]): readonly Topic[] {
  const byName = new Map<string, KnownType[]>();
  for (const type of types) {
    const known = byName.get(type.topic);
    if (known === undefined) byName.set(type.topic, [type]);
    else known.push(type);
  }
  const sorted = [...byName].sort(([one], [other]) => (one < other ? -1 : 1));
  return sorted.map(([name, known]) => {
    const [codec = "", type = "", ...namespace] = name.split(".").reverse();
    // A question needs two different types.
    const replies = known.flatMap(({ answerTopic = name }) =>
      answerTopic === name ? [] : answerTopic,
    );
    return {
      name,
      codec,
      type,
      namespace: namespace.reverse(),
      schemas: schemasOf(known),
      kept: known.find(({ kept }) => kept !== undefined)?.kept,
      mismatch: known.find(({ mismatch = "strict" }) => mismatch !== "strict")?.mismatch,
      requestKeyField: known.flatMap((each) => each.requestKeyField ?? []).sort()[0],
      answerTopics: [...new Set(replies)].sort(),
    };
  });
}

/** Returns the distinct schemas, sorted by text. */
function schemasOf(types: readonly KnownType[]): readonly KnownType[] {
  const announced = types.filter(({ text }) => text !== undefined);
  // Of the schemas with the same text, the last is kept: one with descriptors, if there is any.
  announced.sort((one, other) =>
    (one.descriptorSet ?? "") < (other.descriptorSet ?? "") ? -1 : 1,
  );
  const textOf = ({ text, descriptorSet, notation }: KnownType): string =>
    `${text || descriptorSet}\n${notation}`;
  const byText = new Map(announced.map((each) => [textOf(each), each]));
  return [...byText].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, each]) => each);
}

function namespaceLine([path, name]: readonly [string, string]): string {
  return `const ${name} = new Namespace(${quoted(path)});`;
}

function listOf(names: Iterable<string>): string {
  return [...names].sort().join(", ");
}

function call(start: string, args: readonly string[], indent: string): string {
  const line = `${start}(${args.join(", ")});`;
  if (line.length <= columnsMax) return line;
  return `${start}(\n${args.map((each) => `${indent}  ${each},\n`).join("")}${indent});`;
}

interface KeepOption {
  /** The neuron's options, without braces; undefined if its `keep` cannot be written. */
  readonly options: string | undefined;
  /** What the user has to add, as paragraphs of a comment. */
  readonly notes: readonly string[];
}

/** The type of a neuron's values. */
interface ValueType {
  readonly name: string;
  readonly declarations: Declarations;
}

const durableNote =
  "Its senders store the values. To do the same, add `durable: true`, and give your plexus a `store` or a NATS stream.";

/** Writes the options of a neuron whose values are kept. */
function keepOptionOf(kept: KeptDescription | undefined, type: ValueType): KeepOption {
  if (kept === undefined) return { options: undefined, notes: [] };
  const { hasKeys, keyField, isDurable, staleAfterMs } = kept;
  const keep = hasKeys ? keyFunctionOf(keyField, type) : "true";
  const expiry = staleAfterMs === undefined ? "" : `, staleAfterMs: ${staleAfterMs}`;
  // With `durable`, a plexus without a store could not send the type.
  const notes = isDurable ? [durableNote] : [];
  if (keep !== undefined) return { options: `keep: ${keep}${expiry}`, notes };
  const keyNote =
    "Its programs keep one value per key, but plexo cannot tell how they compute the key. " +
    `To use \`state\`, add the options \`{ keep: (value) => ...${expiry} }\`.`;
  return { options: undefined, notes: [keyNote, ...notes] };
}

function keyFunctionOf(
  field: string | undefined,
  { name, declarations }: ValueType,
): string | undefined {
  if (field === undefined) return undefined;
  const member = keyOf(field) === field ? `.${field}` : `[${quoted(field)}]`;
  if (declarations.isUnknown(name)) {
    return `(value) => (value as { ${keyOf(field)}: string })${member}`;
  }
  // The sender's codec may add or convert the field, so that the schema has no such key.
  if (!declarations.hasStringMember(name, field)) return declarations.keyFieldOf(name, field);
  return isPlainVariable(field) ? `({ ${field} }) => ${field}` : `(value) => value${member}`;
}
