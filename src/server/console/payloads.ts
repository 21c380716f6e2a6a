/** Converts between the JSON of the page and the payloads of other programs, by their schemas. */
import { Buffer } from "node:buffer";
import { bytesCodec, type Codec } from "plexo";
import { compressedCodec } from "plexo/compressed";
import type { SchemaText } from "plexo/network";
import { loadDecoder, loadTranscoder, payloadFormatOf } from "plexo/schemas";
import type { Content } from "./api.ts";
import { partsOf } from "./history/topic-parts.ts";

/** Loads the check that `plexo send` uses. It has a time limit, because schemas are not trusted. */
export type SchemaLoader = (
  codecName: string,
  schema: SchemaText,
) => Promise<{ readonly misfitsOf: (payload: Uint8Array) => readonly Misfit[] }>;

interface Misfit {
  readonly pointer: string;
  readonly reason: string;
  /** True if the program may accept the value all the same. */
  readonly isDoubt?: true;
}

/** A program that announces how it reads a type. */
export interface Reader {
  readonly name: string;
  readonly schema: SchemaText | undefined;
}

export interface Encoded {
  readonly payload: Uint8Array;
  /** The schema that has encoded the value or, for a codec that needs none, the first that it fits. */
  readonly schema: SchemaText | undefined;
  /** A sentence for each reader that will refuse the payload, although another accepts it. */
  readonly warnings: readonly string[];
}

const shownCharactersMax = 256 * 1024;
const startLength = 2_000;
const hexBytesMax = 256;

/**
 * Encodes `json` by the first schema that it fits.
 * @throws {Error} if it cannot be encoded, or if all readers would refuse it.
 */
export async function encode(
  { topic, json }: { readonly topic: string; readonly json: string },
  readers: readonly Reader[],
  readSchema: SchemaLoader,
): Promise<Encoded> {
  const described = readers.filter(({ schema }) => schema !== undefined);
  const { innerTopic, codecName, packing } = layersOf(topic);
  const { payload, schema: encodedBy } = await payloadOf(innerTopic, json, described);
  let used = payloadFormatOf(topic).needsSchema ? encodedBy : undefined;
  const refusals: string[] = [];
  for (const { name, schema } of described) {
    const misfit = schema && (await misfitOf(payload, readSchema(codecName, schema)));
    if (misfit === undefined) {
      used ??= schema;
      continue;
    }
    const place = misfit.pointer.slice(1).replaceAll("/", ".") || "the value";
    refusals.push(`${name} does not accept this: ${place} ${misfit.reason}`);
  }
  const [refusal] = refusals;
  if (refusal !== undefined && refusals.length === described.length) throw new Error(refusal);
  return { payload: packing.encode(payload), schema: used, warnings: refusals };
}

interface Layers {
  /** The topic and the codec without their compression. */
  readonly innerTopic: string;
  readonly codecName: string;
  readonly packing: Codec<Uint8Array>;
}

function layersOf(topic: string): Layers {
  const { namespace, name, codec } = partsOf(topic);
  const { codecName, compression } = payloadFormatOf(codec);
  const packing = compression === undefined ? bytesCodec : compressedCodec(bytesCodec, compression);
  return { innerTopic: `${namespace}.${name}.${codecName}`, codecName, packing };
}

async function payloadOf(
  topic: string,
  json: string,
  [reader, ...others]: readonly Reader[],
): Promise<Omit<Encoded, "warnings">> {
  const schema = reader?.schema;
  try {
    return { payload: (await loadTranscoder(topic, schema)).fromJson(json), schema };
  } catch (error) {
    if (others.length === 0) throw error;
    return await payloadOf(topic, json, others);
  }
}

async function misfitOf(
  payload: Uint8Array,
  check: ReturnType<SchemaLoader>,
): Promise<Misfit | undefined> {
  try {
    return (await check).misfitsOf(payload).find(({ isDoubt }) => !isDoubt);
  } catch {
    // An unusable schema says nothing about the value. Its program still validates what it gets.
    return undefined;
  }
}

/** Never rejects: a payload that cannot be decoded is shown as bytes, with the reason. */
export async function contentOf(
  topic: string,
  schema: SchemaText | undefined,
  payload: Uint8Array,
): Promise<Content> {
  const byteCount = payload.length;
  try {
    const json = (await loadDecoder(topic, schema)).toJson(payload);
    if (json.length <= shownCharactersMax) return { kind: "json", json, byteCount };
    return { kind: "huge", start: json.slice(0, startLength), byteCount };
  } catch (error) {
    const hex = Buffer.from(payload.subarray(0, hexBytesMax)).toString("hex");
    const why = error instanceof Error ? error.message : String(error);
    return { kind: "bytes", hex, why, byteCount };
  }
}
