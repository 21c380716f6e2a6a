/**
 * "plexo/avro": an Apache Avro codec. The topic ends in `avro`. Needs the package `avsc`.
 *
 * Each message begins with the fingerprint of the schema it was written with (the specification's
 * "single-object encoding"). A reader can therefore understand senders with other versions, if it
 * knows their schemas: a plexus gets them from the senders, and `writers` lists those of other clients.
 *
 * Records are plain objects, and bytes are Uint8Arrays. An undefined field gets its default. The
 * codec rejects values that do not match the schema, and unknown fields; it never changes a value.
 */

import { checkChoice } from "../util/checks/choice.ts";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { CodecError, UsageError } from "../util/errors.ts";
import { markStateless } from "../util/stateless-codecs.ts";
import { reasonOf } from "../util/text/failure-reason.ts";
import { type BudgetOptions, valuesMaxOf } from "../util/value-budget.ts";
import { AvroReader } from "./avro/avro-reader.ts";
import { AvroWriter } from "./avro/avro-writer.ts";
import { type AvroSchema, type AvroType, type Avsc, loadAvsc } from "./avro/library.ts";
import { changesOfMeaning, withUnits } from "./avro/meaning.ts";
import { nonStandardFormsOf } from "./avro/non-standard-forms.ts";
import { type Read, resolveTypes, Unreadable } from "./avro/schema-resolution.ts";
import { writerOf } from "./avro/value-encoder.ts";
import { incomparable } from "./changes.ts";
import type { Codec } from "./codec.ts";
import { type DepthOptions, depthMaxOf } from "./data/depth.ts";
import { validationError } from "./data/validation-error.ts";
import { ValuePath } from "./data/value-path.ts";
import { parseBounded } from "./json-schema/untrusted.ts";
import { PayloadTap } from "./payload-tap.ts";
import type { Obstacle, ObstacleFinder, Schema } from "./schema.ts";

export type { AvroSchema };

/** Options of `avroCodec`. */
export interface AvroOptions extends DepthOptions, BudgetOptions {
  /**
   * Other versions of the schema whose messages are also accepted, by Avro's schema resolution. Only
   * messages that do not name their schema need it, such as those of non-plexo clients. Default: none.
   */
  readonly writers?: readonly AvroSchema[] | undefined;
  /**
   * The type of a `long`. `number`, the default, refuses values beyond 2^53 on both sides. `bigint`
   * always uses bigints.
   */
  readonly int64?: "number" | "bigint" | undefined;
}

const optionTable: OptionTable<AvroOptions> = {
  depthMax: "a number",
  valuesMax: "a number",
  writers: "an array",
  int64: "a string",
};

/**
 * The two marker bytes of the single-object encoding. With the fingerprint, they form the header.
 */
const mark = [0xc3, 0x01] as const;
const headBytes = 10;
/** Limits the resolution of a schema that another program has announced. */
const stepsMax = 20_000;

/** A schema that messages may be written with. */
interface Version {
  /** The accepted headers. The first one follows the specification. */
  readonly heads: readonly Uint8Array[];
  readonly read: Read;
}

/**
 * Creates a codec for values that `schema` describes. The schema validates on both sides, but the
 * compiler does not read it: `T` is your type argument.
 *
 * @throws {UsageError} if a schema is invalid, `schema` cannot read one of `writers`, an option is
 *   out of range, or the package is not installed.
 */
export function avroCodec<T = unknown>(schema: AvroSchema, options: AvroOptions = {}): Codec<T> {
  checkOptions("avroCodec", options, optionTable);
  const depthMax = depthMaxOf(options, 1_000);
  const valuesMax = valuesMaxOf(options);
  const avsc = loadAvsc();
  const int64 = checkChoice("int64", options.int64 ?? "number", ["number", "bigint"]);
  const type = typeOf(avsc, schema);
  const [head, ...otherHeads] = headsOf(type, schema);
  const write = writerOf(type, int64);
  const versions: Version[] = [
    { heads: [head, ...otherHeads], read: readerFor(type, type, int64) },
    ...(options.writers ?? []).map((each) => {
      const writer = typeOf(avsc, each);
      return { heads: headsOf(writer, each), read: readerFor(type, writer, int64) };
    }),
  ];
  /** The version of the sender whose message is being decoded, if it differs. */
  let announced: Version | undefined;
  const exported = withUnits(type.schema({ exportAttrs: true }), schema);
  const tap = new PayloadTap((bytes) => {
    const isOfPayload = ({ heads }: Version): boolean =>
      heads.some((each) => beginsWith(bytes, each));
    const version = announced && isOfPayload(announced) ? announced : versions.find(isOfPayload);
    if (version === undefined) throw unknownWriter(bytes);
    const place = new ValuePath(depthMax, valuesMax);
    place.budget.spend(1);
    try {
      const source = new AvroReader(bytes, place);
      source.at = headBytes;
      const value = version.read(source);
      source.end();
      // "as": the schema determines the value, and the caller its TypeScript type.
      return value as T;
    } catch (cause) {
      throw place.error("payload", cause);
    }
  });

  return markStateless({
    name: "avro",

    encode(value) {
      const place = new ValuePath(depthMax);
      try {
        const target = new AvroWriter(place);
        target.raw(head);
        write(target, value);
        return target.finish();
      } catch (cause) {
        throw place.error("value", cause);
      }
    },

    decode: tap.decode,

    schema: {
      notation: "avro",
      text: JSON.stringify(exported, undefined, 2),
      obstaclesFrom: (writer) => obstaclesOf(avsc, type, exported, writer),
      obstacleFinderFor(writer, outer) {
        const find = obstacleFinderOf(avsc, exported, writer, depthMax, valuesMax);
        return (payload) => tap.unwrap(outer, payload).flatMap(find);
      },
      decoderFor(writer, decode) {
        const version = announcedVersion(avsc, type, writer, int64);
        return (bytes) => {
          announced = version;
          try {
            return decode(bytes);
          } finally {
            announced = undefined;
          }
        };
      },
    },
  });
}

function typeOf(avsc: Avsc, schema: AvroSchema): AvroType {
  try {
    return avsc.Type.forSchema(schema);
  } catch (cause) {
    throw new UsageError(`this is not an Avro schema: ${reasonOf(cause)}`, {
      cause,
      details: { schema },
    });
  }
}

function readerFor(reader: AvroType, writer: AvroType, int64: "number" | "bigint"): Read {
  try {
    return resolveTypes(reader, writer, int64).read;
  } catch (cause) {
    if (!(cause instanceof Unreadable)) throw cause;
    const reason = `the schema cannot read one of writers: ${cause.message}`;
    throw new UsageError(reason, { cause });
  }
}

function headsOf(type: AvroType, given: AvroSchema): readonly [Uint8Array, ...Uint8Array[]] {
  const canonical = type.schema();
  const headOf = (form: string): Uint8Array => Uint8Array.of(...mark, ...fingerprintOf(form));
  return [headOf(JSON.stringify(canonical)), ...nonStandardFormsOf(canonical, given).map(headOf)];
}

function beginsWith(bytes: Uint8Array, head: Uint8Array): boolean {
  for (let index = 0; index < head.length; index += 1) {
    if (bytes[index] !== head[index]) return false;
  }
  return true;
}

function unknownWriter(bytes: Uint8Array): CodecError {
  const isMarked = mark.every((byte, at) => byte === bytes[at]) && bytes.length >= headBytes;
  const fingerprint = Array.from(bytes.subarray(mark.length, headBytes), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
  const reason = isMarked
    ? `written with a schema that is not among writers (fingerprint ${fingerprint})`
    : "it is not in Avro's single-object encoding";
  return validationError({ subject: "payload", pointer: "", reason });
}

function obstaclesOf(avsc: Avsc, type: AvroType, exported: unknown, writer: Schema): Obstacle[] {
  try {
    const { gaps } = resolveTypes(type, typeOf(avsc, withoutDefaults(writer)), "bigint", stepsMax);
    return [
      ...gaps.map((reason) => ({ path: "", reason })),
      ...changesOfMeaning(exported, parseBounded(writer.text)).obstacles,
    ];
  } catch (cause) {
    const reason = reasonOf(cause);
    return [cause instanceof Unreadable ? { path: "", reason } : incomparable(reason)];
  }
}

/** @throws {Error} if the schemas cannot be compared. */
function obstacleFinderOf(
  avsc: Avsc,
  exported: unknown,
  writer: Schema,
  depthMax: number,
  valuesMax: number,
): ObstacleFinder {
  const type = typeOf(avsc, withoutDefaults(writer));
  const { rules, outsideRecords } = changesOfMeaning(exported, parseBounded(writer.text));
  const { read } = resolveTypes(type, type, "bigint", stepsMax);
  return (bytes) => [
    ...outsideRecords,
    ...rules.obstaclesIn(bytes, (observe) => {
      const source = new AvroReader(bytes, new ValuePath(depthMax, valuesMax));
      source.at = headBytes;
      source.observe = observe;
      read(source);
      source.end();
    }),
  ];
}

/** @throws {Error} if the writer's schema is invalid, or at a limit. */
function announcedVersion(
  avsc: Avsc,
  reader: AvroType,
  writer: Schema,
  int64: "number" | "bigint",
): Version {
  const given = withoutDefaults(writer);
  const type = typeOf(avsc, given);
  const heads = headsOf(type, given);
  try {
    return { heads, read: resolveTypes(reader, type, int64, stepsMax).read };
  } catch (cause) {
    if (!(cause instanceof Unreadable)) throw cause;
    const read: Read = () => {
      throw new CodecError(`written with a schema that this one cannot read: ${cause.message}`);
    };
    return { heads, read };
  }
}

/** A reader needs none of the writer's defaults, and avsc would expand nested ones exponentially. */
function withoutDefaults({ text }: Schema): AvroSchema {
  const revive = (key: string, value: unknown): unknown => (key === "default" ? undefined : value);
  // "as": avsc checks it.
  return parseBounded(text, revive) as AvroSchema;
}

// The schema fingerprint, which identifies the writer's schema in each message.

const empty = 0xc15d213aa4d7a795n;
const mask = 0xffff_ffff_ffff_ffffn;

/**
 * The fingerprint of a schema in canonical form, in the eight bytes that messages contain. Source:
 * Avro 1.12, "Schema Fingerprints" (CRC-64-AVRO) and "Single-object encoding".
 */
function fingerprintOf(canonical: string): Uint8Array {
  let fingerprint = empty;
  for (const byte of new TextEncoder().encode(canonical)) {
    let row = (fingerprint ^ BigInt(byte)) & 0xffn;
    for (let bit = 0; bit < 8; bit += 1) row = (row >> 1n) ^ (empty & -(row & 1n) & mask);
    fingerprint = (fingerprint >> 8n) ^ row;
  }
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, fingerprint, true);
  return bytes;
}
