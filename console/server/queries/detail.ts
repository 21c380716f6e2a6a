/** The description of one type. */
import type { SchemaText } from "plexo/network";
import type { Input, TypeDetail } from "../../api.ts";
import { partsOf, readCodecName } from "../history/codec-name.ts";
import { SchemaHints } from "../history/schema-hints.ts";
import type { TypeHistory } from "../history/type-history.ts";
import { contentOf } from "./content.ts";
import type { Context, KnownType } from "./context.ts";
import { exampleOf } from "./example.ts";
import { describeField, rankedFields } from "./fields.ts";
import { keyCountOf, linesAt } from "./lines.ts";
import { answerTopicOf, respondersOf } from "./requests.ts";

const keysMax = 500;

export function detail(context: Context, query: Input<"type">): TypeDetail | null {
  const type = context.typeOf(query.topic);
  if (type === undefined) return null;
  const { topic, past, live } = type;
  const atMs = context.momentOf(query.atMs);
  const lines = past === undefined ? [] : linesAt(context, past, atMs);
  const keyed = lines.slice(lines.length - keyCountOf(lines));
  const schema = past?.schema?.text ?? live?.schema;
  const kept = keptOf(type);
  const answerTopic = answerTopicOf(type);
  const listeners = live?.listeners ?? [];
  const formSchema = [...listeners.map((each) => each.schema), schema].find(isJsonSchema)?.text;
  const example =
    (past && recentJsonOf(past, atMs)) ??
    (formSchema === undefined ? undefined : exampleOf(new SchemaHints(formSchema)));
  const sample = lines.slice(0, keysMax);
  return {
    topic,
    ...partsOf(topic),
    readability: readabilityOf(context, type, schema),
    ...(schema && { schema }),
    ...(kept && { kept }),
    keys: keyed.slice(0, keysMax).flatMap(({ key }) => key ?? []),
    keyCount: keyed.length,
    perSecond: past?.perSecond(atMs) ?? 0,
    bytesEach: past?.messageCount ? Math.round(past.payloadBytes / past.messageCount) : 0,
    messageCount: past?.messageCount ?? 0,
    fields: past ? rankedFields(past).plotted.map((each) => describeField(past, each, sample)) : [],
    ...(answerTopic !== undefined && { answerTopic }),
    receivers: listeners
      // A request handler counts as one reactant.
      .filter((each) => each.reactantCount > (each.answerTopic === undefined ? 0 : 1))
      .map(({ node }) => context.labelOf(node))
      .sort(),
    responders: respondersOf(context, type, atMs),
    ...(formSchema !== undefined && { formSchema }),
    ...(example !== undefined && { example }),
  };
}

export function keptOf({ past, live }: KnownType): TypeDetail["kept"] {
  const kept = live?.kept ?? past?.kept;
  if (kept === undefined)
    return past?.isKept ? { hasKeys: past.hasKeys, isDurable: false } : undefined;
  const { hasKeys, keyField, isDurable } = kept;
  return { hasKeys, isDurable, ...(keyField !== undefined && { keyField }) };
}

function readabilityOf(
  context: Context,
  { topic, past }: KnownType,
  schema: SchemaText | undefined,
): TypeDetail["readability"] {
  const codec = readCodecName(partsOf(topic).codec);
  if (codec.isEncrypted) return "encrypted";
  if (codec.needsSchema && schema === undefined) return "no-schema";
  const { schemas } = context.history;
  const known = codec.needsSchema && schema ? (past?.schema ?? schemas.intern(schema)) : undefined;
  const decoding = schemas.decodingOf(codec, known);
  if (decoding === undefined) return "no-schema";
  return decoding.failure === undefined ? "json" : "unknown-codec";
}

function recentJsonOf(type: TypeHistory, atMs: number): string | undefined {
  const [latest] = type.log.backwards(atMs);
  const message = latest ?? type.lines.all[0]?.readingAt(atMs)?.message;
  const content = message && contentOf(type, message);
  return content?.kind === "json" ? content.json : undefined;
}

function isJsonSchema(schema: SchemaText | undefined): boolean {
  return schema?.notation === "json-schema";
}
