/**
 * What the compiler accepts and refuses. Only `tsc` checks this file, because vitest removes the types.
 */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { Ajv } from "ajv";
import { type } from "arktype";
import * as v from "valibot";
import { describe, expectTypeOf, test } from "vitest";
import * as z from "zod";
import { bytesCodec } from "../../../src/codec/bytes.ts";
import { cborCodec, type Packable, type PackableSchema } from "../../../src/codec/cbor.ts";
import type { Codec } from "../../../src/codec/codec.ts";
import { type Jsonable, type JsonableSchema, jsonCodec } from "../../../src/codec/json.ts";
import { jsonSchemaCodec } from "../../../src/codec/json-schema.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { protobufCodec } from "../../../src/codec/protobuf.ts";
import { type Composite, dataClass } from "../../../src/codec/shape.ts";
import { stringCodec } from "../../../src/codec/string.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { type Specimen, SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";

interface Reading {
  tank: string;
  celsius: number;
}

interface Tree {
  readonly label: string;
  readonly children: readonly Tree[];
  readonly parent?: Tree | null | undefined;
}

type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

const namespace = new Namespace("dev", "brewery");

/** Infers `T` from a codec, like a neuron does. */
declare function typeFrom<T>(codec: Codec<T>): T;

describe("codecs of one type", () => {
  test("carry that type", () => {
    expectTypeOf(stringCodec).toEqualTypeOf<Codec<string>>();
    expectTypeOf(bytesCodec).toEqualTypeOf<Codec<Uint8Array>>();
    // @ts-expect-error: a number is no text
    void (() => stringCodec.encode(5));
    // @ts-expect-error: text is no bytes
    void (() => bytesCodec.encode("text"));
  });
});

describe("jsonCodec without a schema", () => {
  test("takes the type as given", () => {
    const codec = jsonCodec<Reading>();
    expectTypeOf(codec).toEqualTypeOf<Codec<Reading>>();
    // @ts-expect-error: celsius is a number
    void (() => codec.encode({ tank: "A", celsius: "11.4" }));
    // @ts-expect-error: celsius is missing
    void (() => codec.encode({ tank: "A" }));
  });

  test("accepts types that JSON restores", () => {
    expectTypeOf(jsonCodec<string>()).toEqualTypeOf<Codec<string>>();
    expectTypeOf(jsonCodec<null>()).toEqualTypeOf<Codec<null>>();
    expectTypeOf(jsonCodec<"open" | 1 | null>()).toEqualTypeOf<Codec<"open" | 1 | null>>();
    expectTypeOf(jsonCodec<unknown>()).toEqualTypeOf<Codec<unknown>>();
    expectTypeOf(jsonCodec<Json>()).toEqualTypeOf<Codec<Json>>();
    expectTypeOf(jsonCodec<Json[]>()).toEqualTypeOf<Codec<Json[]>>();
    expectTypeOf(jsonCodec<Tree>()).toEqualTypeOf<Codec<Tree>>();
    expectTypeOf(jsonCodec<readonly [string, number?]>()).toEqualTypeOf<
      Codec<readonly [string, number?]>
    >();
    expectTypeOf(jsonCodec<Record<string, unknown>>()).toEqualTypeOf<
      Codec<Record<string, unknown>>
    >();
    expectTypeOf(jsonCodec<string & { readonly brand: "tank" }>()).toEqualTypeOf<
      Codec<string & { readonly brand: "tank" }>
    >();
    expectTypeOf(jsonCodec<{ unit?: "C" | undefined; mode: string | undefined }>()).toEqualTypeOf<
      Codec<{ unit?: "C" | undefined; mode: string | undefined }>
    >();
    expectTypeOf(jsonCodec<Tree>(undefined, { depthMax: 9 })).toEqualTypeOf<Codec<Tree>>();
  });

  test("accepts a class with fields, even private ones", () => {
    class Tank {
      readonly label = "A";
      readonly #celsius = 11.4;
      static warmer(one: Tank, other: Tank): boolean {
        return one.#celsius > other.#celsius;
      }
    }
    expectTypeOf(jsonCodec<Tank>()).toEqualTypeOf<Codec<Tank>>();
  });

  test("refuses types that JSON does not restore", () => {
    class Tank {
      readonly label = "A";
      fill(): void {}
    }
    expectTypeOf<{ at: Date }>().not.toExtend<Jsonable<{ at: Date }>>();
    // @ts-expect-error: a Date comes back as a string
    jsonCodec<Date>();
    // @ts-expect-error: a Date comes back as a string
    jsonCodec<{ at: Date }>();
    // @ts-expect-error: a Date comes back as a string
    jsonCodec<Reading | Date>();
    // @ts-expect-error: no bigint
    jsonCodec<bigint>();
    // @ts-expect-error: no bigint
    jsonCodec<{ ids: { list: bigint[] } }>();
    // @ts-expect-error: no undefined as the whole
    jsonCodec<string | undefined>();
    // @ts-expect-error: no undefined as an element
    jsonCodec<{ list: (string | undefined)[] }>();
    // @ts-expect-error: no functions
    jsonCodec<() => void>();
    // @ts-expect-error: a method would be gone
    jsonCodec<Tank>();
    // @ts-expect-error: a Map comes back as {}
    jsonCodec<{ tanks: Map<string, Reading> }>();
    // @ts-expect-error: bytes come back as an object
    jsonCodec<Uint8Array>();
  });

  test("works in a generic function with the same constraint on its type", () => {
    function listCodec<T extends Jsonable<T>>(): Codec<T> {
      return jsonCodec<T>();
    }
    expectTypeOf(listCodec<Reading>()).toEqualTypeOf<Codec<Reading>>();
  });
});

describe("jsonCodec with a schema", () => {
  const zodReading = z.object({ tank: z.string(), celsius: z.number() });

  test("infers the type from zod, valibot and arktype", () => {
    expectTypeOf(jsonCodec(zodReading)).toEqualTypeOf<Codec<Reading>>();
    expectTypeOf(jsonCodec(v.object({ tank: v.string(), celsius: v.number() }))).toEqualTypeOf<
      Codec<Reading>
    >();
    expectTypeOf(jsonCodec(type({ tank: "string", celsius: "number" }))).toEqualTypeOf<
      Codec<Reading>
    >();
    expectTypeOf(jsonCodec(zodReading, { validate: "receive" })).toEqualTypeOf<Codec<Reading>>();
    expectTypeOf(() => jsonCodec(zodReading, { validate: "none" })).returns.toEqualTypeOf<
      Codec<Reading>
    >();
  });

  test("lets a neuron infer the type", () => {
    void (() => {
      expectTypeOf(typeFrom(jsonCodec(zodReading))).toEqualTypeOf<Reading>();
      expectTypeOf(typeFrom(jsonCodec(zodReading, { depthMax: 9 }))).toEqualTypeOf<Reading>();
    });
  });

  test("refuses a value of another type", () => {
    const codec = jsonCodec(zodReading);
    // @ts-expect-error: celsius is a number
    void (() => codec.encode({ tank: "A", celsius: "11.4" }));
    expectTypeOf(codec).not.toExtend<Codec<{ litres: number }>>();
  });

  test("takes a schema of a type that contains arrays of itself", () => {
    expectTypeOf(jsonCodec(z.json())).toEqualTypeOf<Codec<z.infer<ReturnType<typeof z.json>>>>();
  });

  test("needs no toWire if the output can be sent unchanged: defaults and brands", () => {
    const withDefault = jsonCodec(z.object({ unit: z.string().default("C") }));
    expectTypeOf(withDefault).toEqualTypeOf<Codec<{ unit: string }>>();
    const tankId = z.string().brand<"TankId">();
    expectTypeOf(jsonCodec(tankId)).toEqualTypeOf<Codec<z.infer<typeof tankId>>>();
    const valibotId = v.pipe(v.string(), v.brand("TankId"));
    expectTypeOf(jsonCodec(valibotId)).toEqualTypeOf<Codec<v.InferOutput<typeof valibotId>>>();
  });

  test("works in a generic function with the same constraint on its schema", () => {
    function neuronOf<Schema extends StandardSchemaV1>(
      name: string,
      schema: JsonableSchema<Schema>,
    ): Neuron<StandardSchemaV1.InferOutput<Schema>> {
      return new Neuron(name, namespace, jsonCodec<Schema>(schema));
    }
    expectTypeOf(neuronOf("Reading", zodReading)).toEqualTypeOf<Neuron<Reading>>();
    // @ts-expect-error: This schema's output is not JSON
    neuronOf("Reading", z.object({ at: z.date() }));

    function packed<Schema extends StandardSchemaV1>(
      schema: PackableSchema<Schema>,
    ): Codec<StandardSchemaV1.InferOutput<Schema>> {
      return msgpackCodec<Schema>(schema);
    }
    expectTypeOf(packed(z.object({ at: z.date() }))).toEqualTypeOf<Codec<{ at: Date }>>();
  });

  test("takes a schema that makes its arrays readonly", () => {
    const tags = v.pipe(v.array(v.string()), v.readonly());
    expectTypeOf(jsonCodec(v.object({ tags }))).toEqualTypeOf<
      Codec<{ readonly tags: readonly string[] }>
    >();
    expectTypeOf(msgpackCodec(tags)).toEqualTypeOf<Codec<readonly string[]>>();
    expectTypeOf(jsonCodec(z.array(z.string()).readonly())).toEqualTypeOf<
      Codec<readonly string[]>
    >();
    const labelled = v.object({ tags, label: v.pipe(v.number(), v.transform(String)) });
    // @ts-expect-error: This schema transforms: give the option toWire
    jsonCodec(labelled);
    expectTypeOf(
      jsonCodec(labelled, { toWire: (value) => ({ ...value, label: Number(value.label) }) }),
    ).toEqualTypeOf<Codec<{ readonly tags: readonly string[]; label: string }>>();
  });

  test("refuses a schema that transforms, unless there is a toWire", () => {
    const zodDate = z.object({ at: z.iso.datetime().transform((text) => new Date(text)) });
    // @ts-expect-error: This schema transforms: give the option toWire
    jsonCodec(zodDate);
    // @ts-expect-error: the same, with other options
    jsonCodec(zodDate, { validate: "receive" });
    const toWire = ({ at }: { at: Date }): { at: string } => ({ at: at.toISOString() });
    expectTypeOf(jsonCodec(zodDate, { toWire })).toEqualTypeOf<Codec<{ at: Date }>>();
    expectTypeOf(jsonCodec(zodDate, { toWire, validate: "receive" })).toEqualTypeOf<
      Codec<{ at: Date }>
    >();

    const valibotNumber = v.pipe(v.string(), v.transform(Number));
    // @ts-expect-error: This schema transforms: give the option toWire
    jsonCodec(valibotNumber);
    expectTypeOf(jsonCodec(valibotNumber, { toWire: String })).toEqualTypeOf<Codec<number>>();

    const arkNumber = type("string.numeric.parse");
    // @ts-expect-error: This schema transforms: give the option toWire
    jsonCodec(arkNumber);
    expectTypeOf(jsonCodec(arkNumber, { toWire: String })).toEqualTypeOf<Codec<number>>();
  });

  test("takes a schema with a z.codec without toWire", () => {
    const at = z.codec(z.iso.datetime(), z.date(), {
      decode: (text) => new Date(text),
      encode: (date) => date.toISOString(),
    });
    expectTypeOf(jsonCodec(at)).toEqualTypeOf<Codec<Date>>();
    const nested = z.object({ log: z.array(z.union([z.null(), z.object({ at: at.optional() })])) });
    expectTypeOf(jsonCodec(nested, { stripUndeclared: true })).toEqualTypeOf<
      Codec<z.output<typeof nested>>
    >();
    const tree = z.object({
      at: z.date(),
      get children() {
        return z.array(tree);
      },
    });
    // @ts-expect-error: it has no codec, and the search for one ends
    jsonCodec(tree);
  });

  test("refuses a toWire with a wrong type, and together with validate: none", () => {
    const numeric = z.string().transform(Number);
    expectTypeOf(jsonCodec(numeric, { toWire: String })).toEqualTypeOf<Codec<number>>();
    // @ts-expect-error: the schema takes strings
    jsonCodec(numeric, { toWire: (value: number) => value });
    // @ts-expect-error: toWire gets a number
    jsonCodec(numeric, { toWire: (value: Date) => String(value) });
    const contradiction = { toWire: String, validate: "none" } as const;
    // @ts-expect-error: without the schema there is no output
    void (() => jsonCodec(numeric, contradiction));
  });

  test("refuses a schema whose output is not JSON", () => {
    // @ts-expect-error: This schema's output is not JSON
    jsonCodec(z.object({ at: z.date() }));
    // @ts-expect-error: This schema's output is not JSON
    jsonCodec(z.coerce.date());
    // @ts-expect-error: This schema's output is not JSON
    jsonCodec(v.map(v.string(), v.string()));
    expectTypeOf(jsonCodec(z.coerce.date(), { toWire: (at) => at.toISOString() })).toEqualTypeOf<
      Codec<Date>
    >();
  });
});

describe("jsonSchemaCodec", () => {
  const readingSchema = {
    type: "object",
    properties: { tank: { type: "string" }, celsius: { type: "number" } },
    required: ["tank", "celsius"],
    additionalProperties: false,
  } as const;

  test("infers the type from the schema, without `as const` in the call", () => {
    expectTypeOf(jsonSchemaCodec(readingSchema)).toEqualTypeOf<Codec<Reading>>();
    const codec = jsonSchemaCodec({
      type: "object",
      properties: {
        unit: { enum: ["C", "K"] },
        list: { type: "array", items: { type: "number" } },
      },
      required: ["unit"],
    });
    expectTypeOf(codec).toEqualTypeOf<
      Codec<{ [key: string]: unknown; list?: number[]; unit: "C" | "K" }>
    >();
    // @ts-expect-error: F is no unit
    void (() => codec.encode({ unit: "F" }));
  });

  test("lets a neuron and a callback infer the type", () => {
    const ajv = new Ajv();
    void (() => {
      expectTypeOf(typeFrom(jsonSchemaCodec(readingSchema, { ajv }))).toEqualTypeOf<Reading>();
    });
    expectTypeOf(() => jsonSchemaCodec(readingSchema, { ajv })).returns.toEqualTypeOf<
      Codec<Reading>
    >();
  });

  test("keeps a property with a default optional, because the default is not filled in", () => {
    const codec = jsonSchemaCodec({
      type: "object",
      properties: { unit: { type: "string", default: "C" } },
      additionalProperties: false,
    });
    expectTypeOf(codec).toEqualTypeOf<Codec<{ unit?: string }>>();
  });

  test("uses the given type if the schema is not a literal", () => {
    const schema: object = { type: "object" };
    expectTypeOf(jsonSchemaCodec<Reading>(schema)).toEqualTypeOf<Codec<Reading>>();
    expectTypeOf(jsonSchemaCodec<{ title?: string }>({ type: "object" })).toEqualTypeOf<
      Codec<{ title?: string }>
    >();
    expectTypeOf(jsonSchemaCodec(schema)).toEqualTypeOf<Codec<unknown>>();
  });

  test("claims nothing about tuples of draft 2020-12", () => {
    const codec = jsonSchemaCodec({
      $schema: "https://json-schema.org/draft/2020-12/schema",
      type: "array",
      prefixItems: [{ type: "string" }],
      items: false,
    });
    expectTypeOf(codec).toEqualTypeOf<Codec<unknown>>();
  });

  test("refuses a value of another type, another inferred type and a misspelt option", () => {
    // @ts-expect-error: celsius is a number
    void (() => jsonSchemaCodec(readingSchema).encode({ tank: "A", celsius: "11.4" }));
    expectTypeOf(jsonSchemaCodec(readingSchema)).not.toExtend<Codec<{ tank: number }>>();
    // @ts-expect-error: validate
    void (() => jsonSchemaCodec(readingSchema, { validat: "none" }));
  });
});

describe("msgpackCodec and cborCodec", () => {
  interface Sample {
    readonly at: Date;
    readonly id: bigint;
    readonly raw: Uint8Array;
    readonly note?: string | undefined;
  }

  test("take the type as given, with dates, bigints and bytes", () => {
    expectTypeOf(msgpackCodec<Sample>()).toEqualTypeOf<Codec<Sample>>();
    expectTypeOf(cborCodec<Sample>(undefined, { int64: "bigint" })).toEqualTypeOf<Codec<Sample>>();
    expectTypeOf(msgpackCodec<Tree>()).toEqualTypeOf<Codec<Tree>>();
    // @ts-expect-error: at is a Date
    void (() => msgpackCodec<Sample>().encode({ at: "now", id: 1n, raw: new Uint8Array() }));
  });

  test("refuse types that the formats do not restore", () => {
    expectTypeOf<{ tanks: Map<string, string> }>().not.toExtend<
      Packable<{ tanks: Map<string, string> }>
    >();
    // @ts-expect-error: a Map would come back as an object
    msgpackCodec<{ tanks: Map<string, Reading> }>();
    // @ts-expect-error: no undefined as an element
    cborCodec<{ list: (string | undefined)[] }>();
    // @ts-expect-error: no functions
    cborCodec<() => void>();
  });

  test("infer the type from a schema, and require toWire if it transforms", () => {
    const schema = z.object({ at: z.date(), id: z.bigint() });
    expectTypeOf(msgpackCodec(schema)).toEqualTypeOf<Codec<{ at: Date; id: bigint }>>();
    expectTypeOf(cborCodec(schema, { int64: "bigint" })).toEqualTypeOf<
      Codec<{ at: Date; id: bigint }>
    >();
    const numeric = z.string().transform(Number);
    // @ts-expect-error: This schema transforms: give the option toWire
    msgpackCodec(numeric);
    expectTypeOf(msgpackCodec(numeric, { toWire: String })).toEqualTypeOf<Codec<number>>();
    // @ts-expect-error: This schema's output is not in the format
    cborCodec(v.map(v.string(), v.string()));
  });
});

test("protobufCodec takes the type from the schema of the message", () => {
  expectTypeOf(protobufCodec(SpecimenSchema)).toEqualTypeOf<Codec<Specimen>>();
  // @ts-expect-error: an object that create() has not made
  void (() => protobufCodec(SpecimenSchema).encode({ text: "a" }));
});

describe("dataClass", () => {
  class Frame {
    readonly data = new Uint8Array(16);
    readonly view: Uint8Array = this.data;
    readonly buffer = new ArrayBuffer(16);
    readonly nodeBuffer = Buffer.alloc(16);
  }

  test('takes "bytes" for a Uint8Array, with its type inferred or written out, and for nothing else', () => {
    expectTypeOf(dataClass(Frame, { data: "bytes", view: "bytes" })).toEqualTypeOf<
      Composite<Frame>
    >();
    // @ts-expect-error: an ArrayBuffer is no Uint8Array
    void (() => dataClass(Frame, { buffer: "bytes" }));
    // @ts-expect-error: what arrives is a Uint8Array, but no Buffer
    void (() => dataClass(Frame, { nodeBuffer: "bytes" }));
  });
});
