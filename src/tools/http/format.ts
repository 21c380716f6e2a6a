/** Encodes, checks and decodes the values of a topic by one announced schema. */
import { Buffer } from "node:buffer";
import { bytesCodec } from "../../codec/bytes.ts";
import { makeCompressedCodec } from "../../codec/compressed/compressed-codec.ts";
import { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
import type { Part } from "../../codec/json-schema/subschema.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { JsonCheck, type Misfit } from "../json-check.ts";
import { loadLibraryCodecs } from "../schemas/load-binary-codecs.ts";
import { loadTranscoder } from "../schemas/load-transcoder.ts";
import { loadDecoder } from "../schemas/payload-decoder.ts";
import { payloadFormatOf } from "../schemas/payload-format.ts";
import { siblingUnitOf } from "../schemas/sibling-unit.ts";
import type { Posted } from "./body.ts";
import { Problem } from "./problem.ts";

export interface Format {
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

/** A field that is not an object. */
export interface Leaf {
  /** Such as `probe.celsius`; empty for the whole value. */
  readonly name: string;
  readonly value: unknown;
  readonly unit: string | undefined;
}

const depthMax = 8;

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
    const fields = readFields(schema);
    const hasUnions =
      /"(?:anyOf|oneOf)"/.test(schema?.text ?? "") && schema?.text.includes('"unit"');
    return {
      fields,
      leavesOf: (value) => leavesOf(value, fields, hasUnions ? check : undefined),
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

/** @param check Chooses the branch of a union, on which the units depend. */
export function leavesOf(
  value: unknown,
  declared?: SchemaField,
  check?: JsonCheck,
  path: readonly string[] = [],
  siblingUnit?: string,
): Leaf[] {
  const field = declared && check ? branchOf(declared, value, check) : declared;
  if (!isObject(value) || Array.isArray(value) || path.length >= depthMax)
    return [{ name: path.join("."), value, unit: siblingUnit ?? field?.unit }];
  return Object.entries(value).flatMap(([name, each]) =>
    leavesOf(each, field?.at([name]), check, [...path, name], siblingUnitOf(value, name)),
  );
}

/** Narrows a union to its first branch that accepts the value, as validators do. */
function branchOf(
  field: SchemaField,
  value: unknown,
  check: JsonCheck,
  depth = 0,
): SchemaField | undefined {
  const union = field.variants.find((each) => each["anyOf"] ?? each["oneOf"]);
  if (union === undefined) return field;
  const { anyOf, oneOf, ...common } = union;
  // "as": the check reads anything else as a schema without rules.
  const branch = ([anyOf ?? oneOf].flat() as Part[]).find(
    (each) => check.misfitsOf(value, each).length === 0,
  );
  if (branch === undefined || depth >= depthMax) return undefined;
  const narrowed = field.read({ unit: field.variants[0]?.["unit"], allOf: [common, branch] });
  return branchOf(narrowed, value, check, depth + 1);
}
