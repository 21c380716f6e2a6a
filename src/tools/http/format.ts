/** Encodes, checks and decodes the values of a topic by one announced schema. */
import { Buffer } from "node:buffer";
import { bytesCodec } from "../../codec/bytes.ts";
import { makeCompressedCodec } from "../../codec/compressed/compressed-codec.ts";
import { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { JsonCheck, type Misfit } from "../json-check.ts";
import { readUnits } from "../schemas/declared-units.ts";
import { type Leaf, leavesOf } from "../schemas/leaves.ts";
import { loadLibraryCodecs } from "../schemas/load-binary-codecs.ts";
import { loadTranscoder } from "../schemas/load-transcoder.ts";
import { loadDecoder } from "../schemas/payload-decoder.ts";
import { payloadFormatOf } from "../schemas/payload-format.ts";
import type { Posted } from "./body.ts";
import { Problem } from "./problem.ts";

export interface Format {
  readonly schema: SchemaText | undefined;
  readonly fields: SchemaField | undefined;
  /** @throws {Error} if the schema is malformed. */
  leavesOf(value: unknown): Leaf[];
  /** The places for which a program with this schema refuses the value. */
  misfitsOf(posted: Posted): readonly Misfit[];
  /** @throws {CodecError} */
  encode(json: string): Uint8Array;
  /** JSON on one line. @throws {CodecError} */
  toJson(payload: Uint8Array): string;
}

/** @throws {Problem} (rejects) if the gateway cannot convert the topic's codec. */
export async function loadFormat(topic: string, schema: SchemaText | undefined): Promise<Format> {
  const { codecName, compression, needsSchema } = payloadFormatOf(topic);
  try {
    const innerTopic = topic.slice(0, topic.lastIndexOf(".") + 1) + codecName;
    const { fromJson } = await loadTranscoder(innerTopic, schema);
    const { toJson } = await loadDecoder(topic, schema);
    const method = compression && (await (await loadLibraryCodecs()).compression(compression));
    const packing = method && makeCompressedCodec(bytesCodec, compression, {}, () => method);
    // The gateway has parsed the text already.
    const toBytes = codecName === "json" ? (json: string) => Buffer.from(json) : fromJson;
    const check = schema?.notation === "json-schema" ? new JsonCheck(schema.text) : undefined;
    const units = readUnits(schema);
    return {
      schema,
      fields: readFields(schema),
      leavesOf: (value) => leavesOf(value, units),
      misfitsOf({ json, value }) {
        try {
          if (needsSchema) fromJson(json);
          return check?.misfitsOf(value).filter(({ isDoubt }) => !isDoubt) ?? [];
        } catch (cause) {
          const pointer = cause instanceof CodecError ? cause.details["pointer"] : undefined;
          return [{ pointer: typeof pointer === "string" ? pointer : "", reason: reasonOf(cause) }];
        }
      },
      encode: (json) => packing?.encode(toBytes(json)) ?? toBytes(json),
      // In JSON, a line break can only be white space.
      toJson: (payload) => toJson(payload).replace(/[\r\n]/g, " "),
    };
  } catch (cause) {
    throw new Problem(415, "unsupported", `${topic} cannot be converted: ${reasonOf(cause)}`);
  }
}
