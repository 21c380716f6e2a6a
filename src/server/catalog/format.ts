/** Encodes, checks and decodes the values of a topic by one announced schema. */
import { Buffer } from "node:buffer";
import { bytesCodec } from "../../codec/bytes.ts";
import type { Codec } from "../../codec/codec.ts";
import { makeCompressedCodec } from "../../codec/compressed/compressed-codec.ts";
import { jsonCodec } from "../../codec/json.ts";
import { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
import { stringCodec } from "../../codec/string.ts";
import type { Misfit } from "../../inspect/json-check.ts";
import { readUnits } from "../../inspect/schemas/declared-units.ts";
import { type Leaf, leavesOf } from "../../inspect/schemas/leaves.ts";
import { loadLibraryCodecs } from "../../inspect/schemas/load-binary-codecs.ts";
import { jsonTextOf } from "../../inspect/schemas/load-transcoder.ts";
import { parseExactly } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { jsonFormOf } from "./json-forms.ts";
import { Rejection } from "./rejection.ts";
import { SchemaCheck } from "./schema-check.ts";
import {
  loadSharedDecoder,
  loadSharedTranscoder,
  parseShared,
  unpackShared,
} from "./shared-decoding.ts";

/** What a schema says of a payload. */
interface Judgement {
  /** As `Format.decode` returns it. */
  readonly value: unknown;
  readonly violations: readonly Misfit[];
  /** The rules that the value violates, but that the schema's program may not enforce. */
  readonly doubts: readonly Misfit[];
  /** The rules that the value may still violate, such as `the format uri of /address`. */
  readonly unchecked: readonly string[];
}

export interface Format {
  readonly schema: SchemaText | undefined;
  readonly fields: SchemaField | undefined;
  readonly units: SchemaField | undefined;
  /** @throws {Error} if the schema is malformed. */
  leavesOf(value: unknown): Leaf[];
  /**
   * Decodes a payload, and checks it by the schema.
   * @throws (rejects) as `decode` and `SchemaCheck.verdictOf`.
   */
  judge(payload: Uint8Array): Promise<Judgement>;
  /** The value that a program's codec reads, before it validates. @throws {CodecError} */
  decode(payload: Uint8Array): unknown;
  /** As `toJson`, and its shared value, with bigints for 64-bit integers. @throws {CodecError} */
  read(payload: Uint8Array): { json: string; value: unknown };
  /** @throws {CodecError} */
  encode(json: string): Uint8Array;
  /** JSON on one line. @throws {CodecError} */
  toJson(payload: Uint8Array): string;
}

const anyValue: SchemaText = { notation: "json-schema", text: "{}" };

/** @throws {Rejection} (rejects) if the server cannot convert the topic's codec. */
export async function loadFormat(topic: string, schema: SchemaText | undefined): Promise<Format> {
  const { codecName, compression, needsSchema } = payloadFormatOf(topic);
  try {
    const innerTopic = topic.slice(0, topic.lastIndexOf(".") + 1) + codecName;
    const transcoder = await loadSharedTranscoder(
      innerTopic,
      needsSchema ? schema : (schema ?? anyValue),
    );
    const { toJson, toExactValue } = await loadSharedDecoder(topic, schema);
    const packing = await loadPacking(topic);
    // The server has parsed the text already.
    const toBytes =
      codecName === "json" ? (json: string) => Buffer.from(json) : transcoder.fromJson;
    const reader = codecName === "json" ? jsonCodec<unknown>() : transcoder;
    const check = schema?.notation === "json-schema" ? new SchemaCheck(schema.text) : undefined;
    const isCheckedByCodec = needsSchema || codecName === stringCodec.name;
    const unchecked = isCheckedByCodec ? [] : ["the value, because no program announces a schema"];
    // For JSON with large integers, `toJson` would parse the text once more.
    const textOf = codecName === "json" && compression === undefined ? jsonTextOf : toJson;
    const units = readUnits(schema);
    const decode = (payload: Uint8Array): unknown =>
      reader.decode(packing ? unpackShared(packing, payload) : payload);
    return {
      schema,
      fields: needsSchema ? await formFieldsOf(topic, schema) : readFields(schema),
      units,
      leavesOf: (value) => leavesOf(value, units),
      async judge(payload) {
        const value = decode(payload);
        const verdict = (await check?.verdictOf(value)) ?? { misfits: [], unchecked };
        const violations = verdict.misfits.filter(({ isDoubt }) => !isDoubt);
        const doubts = verdict.misfits.filter(({ isDoubt }) => isDoubt);
        return { value, violations, doubts, unchecked: verdict.unchecked };
      },
      decode,
      read(payload) {
        const json = textOf(payload);
        // ProtoJSON quotes 64-bit integers, so its text does not suffice.
        const value =
          codecName === "protobuf" ? toExactValue(payload) : parseExactly(json, parseShared);
        return { json: onOneLine(json), value };
      },
      encode: (json) => packing?.encode(toBytes(json)) ?? toBytes(json),
      toJson: (payload) => onOneLine(toJson(payload)),
    };
  } catch (cause) {
    const text = `${topic} cannot be converted: ${reasonOf(cause)}`;
    throw Object.assign(new Rejection("unsupported", text), { cause });
  }
}

/** The codec that compresses the payloads of a topic, if they are compressed. */
export async function loadPacking(topic: string): Promise<Codec<Uint8Array> | undefined> {
  const { compression } = payloadFormatOf(topic);
  if (compression === undefined) return undefined;
  const method = await (await loadLibraryCodecs()).compression(compression);
  return makeCompressedCodec(bytesCodec, compression, {}, () => method);
}

/** In JSON, a line break can only be white space. */
function onOneLine(json: string): string {
  return json.replace(/[\r\n]/g, " ");
}

/** The fields of a binary format's JSON, by which a form's strings are converted. */
async function formFieldsOf(
  topic: string,
  schema: SchemaText | undefined,
): Promise<SchemaField | undefined> {
  // JSON bodies need no fields, so a failure must not disable the type.
  const form = await jsonFormOf(topic, schema).catch(() => true);
  return readFields({ notation: "json-schema", text: JSON.stringify(form) });
}
