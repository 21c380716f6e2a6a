/** Generates a TypeScript module with neurons from the types of a network. */

import type { NeuronOptions } from "../../core/neuron.ts";
import {
  isKeptDescription,
  type KeptDescription,
  type SchemaText,
} from "../../plexus/network/description.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkChoice } from "../../util/checks/choice.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { loadLibraryCodecs } from "./load-binary-codecs.ts";
import { checkSchemaText } from "./schema-text.ts";
import type { KnownType, TypesFileOptions } from "./types-file/types-file.ts";

/** A topic with the schemas announced for it. A `NetworkType` of `plexo/network` has this shape. */
export interface AnnouncedType {
  /** `namespace.Type.codec`. */
  readonly topic: string;
  readonly schema?: SchemaText | undefined;
  readonly senders?: readonly { readonly schema?: SchemaText | undefined }[] | undefined;
  readonly listeners?:
    | readonly {
        readonly schema?: SchemaText | undefined;
        /** The reply topic, if the listener handles requests of this type. */
        readonly answerTopic?: string | undefined;
        readonly requestKeyField?: string | undefined;
        readonly answerSchema?: SchemaText | undefined;
      }[]
    | undefined;
  /** How its values are kept, if they are. */
  readonly kept?: KeptDescription | undefined;
  /** The option of the generated neuron. Running programs do not announce theirs. */
  readonly mismatch?: NeuronOptions<never>["mismatch"];
}

/** Options of `generateTypes`. */
export interface GenerateTypesOptions {
  /** Called for each topic whose schema cannot be read. The module leaves its values untyped. */
  readonly onUnreadable?: ((topic: string, reason: string) => void) | undefined;
  /** @internal Called for each topic that has several versions, none of which reads all the others. */
  readonly onConflict?: ((topic: string, reason: string) => void) | undefined;
}

/**
 * Returns the source of a TypeScript module with a type and a neuron for each topic, and a
 * question for each request type. `plexo types` prints it with escapes for characters outside ASCII.
 * The order of `types` does not affect the result.
 *
 * ```ts
 * const source = await generateTypes(network.matching("dev.brewery.>"));
 * ```
 *
 * Only schemas of Protocol Buffers need a library, `@bufbuild/protobuf`. Without it, they count as
 * unreadable.
 *
 * @throws {UsageError} (rejects) if an argument has the wrong shape.
 */
export async function generateTypes(
  types: readonly AnnouncedType[],
  options: GenerateTypesOptions = {},
): Promise<string> {
  checkOptions("generateTypes", options, { onUnreadable: "a function", onConflict: "a function" });
  if (!Array.isArray(types)) {
    throw wrongArgument("the first argument of generateTypes", types, "an array of types");
  }
  const known = await knownTypesIn(types, options);
  const { typesFile } = await import("./types-file/types-file.ts");
  const hasProtobuf = known.some(({ notation }) => notation === "protobuf");
  const messageSchema = hasProtobuf ? await loadMessageSchema() : undefined;
  return typesFile(known, { messageSchema, onUnreadable: options.onUnreadable });
}

/** Lists the versions of each topic, and marks the one that reads the most of the others. */
export async function knownTypesIn(
  types: readonly AnnouncedType[],
  { onConflict }: GenerateTypesOptions,
): Promise<readonly KnownType[]> {
  const known = types.flatMap(knownTypesOf);
  const { widestOf } = await import("./widest-schema.ts");
  const byTopic = new Map<string, SchemaText[]>();
  for (const { topic, notation, text, ...rest } of known) {
    if (notation === undefined || text === undefined) continue;
    byTopic.set(topic, [...(byTopic.get(topic) ?? []), { ...rest, notation, text }]);
  }
  const widest = new Map<string, string | undefined>();
  for (const [topic, schemas] of byTopic) {
    const { schema, obstacle } = (await widestOf(schemas)) ?? {};
    widest.set(topic, schema?.text || schema?.descriptorSet);
    if (obstacle) onConflict?.(topic, [obstacle.path, obstacle.reason].filter(Boolean).join(": "));
  }
  return known.map((each) => ({
    ...each,
    isWidest: widest.get(each.topic) === (each.text || each.descriptorSet),
  }));
}

/** Returns one entry for each schema of the type and of its replies, and at least one. */
function knownTypesOf(type: AnnouncedType): readonly KnownType[] {
  // `type` may be undefined or null, whatever its type says.
  if (typeof type?.topic !== "string") {
    throw wrongArgument("a type given to generateTypes", type, "an object with a topic");
  }
  const { topic, senders = [], listeners = [], kept, mismatch } = type;
  if (mismatch !== undefined) checkChoice("mismatch", mismatch, ["strict", "refuse", "accept"]);
  if (kept !== undefined && !isKeptDescription(kept)) {
    const what = `the member kept of ${topic} given to generateTypes`;
    throw wrongArgument(what, kept, "the member kept of a NetworkType");
  }
  const replies = listeners.flatMap(({ answerTopic, answerSchema, requestKeyField }) => {
    if (answerTopic === undefined) return [];
    if (typeof answerTopic !== "string") {
      throw wrongArgument(
        `an answerTopic of ${topic} given to generateTypes`,
        answerTopic,
        "a string",
      );
    }
    return [{ topic, answerTopic, requestKeyField }, withSchema(answerTopic, answerSchema)];
  });
  const own = [type, ...senders, ...listeners].map(({ schema }) => withSchema(topic, schema));
  return [{ topic, kept, mismatch }, ...own, ...replies];
}

function withSchema(topic: string, schema: SchemaText | undefined): KnownType {
  if (schema === undefined) return { topic };
  checkSchemaText(`a schema of ${topic} given to generateTypes`, schema);
  const { notation, text, typeName, descriptorSet } = schema;
  return { topic, notation, text, typeName, descriptorSet };
}

/** Without the library, the result throws when called, so that only protobuf types are unreadable. */
async function loadMessageSchema(): Promise<TypesFileOptions["messageSchema"]> {
  try {
    return (await (await loadLibraryCodecs()).protobuf()).messageSchema;
  } catch (cause) {
    return () => {
      throw cause;
    };
  }
}
