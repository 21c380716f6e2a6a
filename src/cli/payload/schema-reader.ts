/** Checks and encodes the messages of `plexo send` by the schema that another program announces. */
import { CodecError, stringCodec } from "plexo";
import type { SchemaText } from "plexo/network";
import type { Transcoder } from "plexo/schemas";
import type { Misfit } from "../../tools/json-check.ts";
import { readUnits } from "../../tools/schemas/declared-units.ts";
import { type Leaf, leavesOf } from "../../tools/schemas/leaves.ts";
import { isSelfDescribing, needsSchema, transcoderOf } from "./binary-codecs.ts";

export interface SchemaReader {
  /**
   * Lists the places where a payload violates the schema.
   * @throws {Error} if the schema turns out to be unusable.
   */
  readonly misfitsOf: (payload: Uint8Array) => readonly Misfit[];
  /** Lists the fields of a payload with their units. Absent unless a JSON Schema declares a unit. */
  readonly leavesOf?: (payload: Uint8Array) => readonly Leaf[];
  /**
   * Encodes JSON, in the form that `echo` prints. Absent for codecs that need no schema.
   * @throws {CodecError} if the value does not fit.
   */
  readonly encode?: (json: Uint8Array) => Uint8Array;
}

/** Whether the messages of a codec can be checked against a schema. */
export function isCheckable(codecName: string): boolean {
  return codecName === "json" || isSelfDescribing(codecName) || needsSchema(codecName);
}

/** @throws {Error} (rejects) if the schema is invalid or not for this codec, or a library is missing. */
export async function readSchema(codecName: string, schema: SchemaText): Promise<SchemaReader> {
  const { notation, text } = schema;
  const hasJsonSchema = codecName === "json" || isSelfDescribing(codecName);
  const expected = hasJsonSchema ? "json-schema" : codecName;
  if (notation !== expected) throw new Error(`its notation is ${notation}, not ${expected}`);
  if (hasJsonSchema) return await jsonSchemaReader(codecName, text);
  return binaryReader(await transcoderOf(codecName, schema));
}

async function jsonSchemaReader(codecName: string, text: string): Promise<SchemaReader> {
  const { JsonCheck } = await import("../../tools/json-check.ts");
  const check = new JsonCheck(text);
  const decode = codecName === "json" ? parseJson : (await transcoderOf(codecName)).decode;
  const units = readUnits({ notation: "json-schema", text });
  return {
    misfitsOf: (payload) => check.misfitsOf(decode(payload)),
    ...(units && { leavesOf: (payload) => leavesOf(decode(payload), units) }),
  };
}

function parseJson(payload: Uint8Array): unknown {
  return JSON.parse(stringCodec.decode(payload));
}

function binaryReader({ decode, fromJson }: Transcoder): SchemaReader {
  return {
    encode: (json) => fromJson(stringCodec.decode(json)),
    misfitsOf(payload) {
      try {
        decode(payload);
        return [];
      } catch (cause) {
        if (!(cause instanceof CodecError)) throw cause;
        const { pointer, reason } = cause.details;
        return [{ pointer: String(pointer), reason: `cannot be decoded: ${String(reason)}` }];
      }
    },
  };
}
