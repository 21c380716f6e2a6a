/** A value that a hidden sender of 0.10 has stored names its schema only by the id of the old text. */
import { expect, test } from "vitest";
import * as z from "zod";
import { Colour, Specimen } from "../../test/support/capnp/specimen.capnp.ts";
import { schemaTextOf } from "../core/schema-identity.ts";
import { capnpCodec } from "./capnp.ts";
import { cborCodec } from "./cbor.ts";
import { msgpackCodec } from "./msgpack.ts";
import { judgeSchema, storedFormOf } from "./schema-verdict.ts";

function expectToOpen(reader, old) {
  const stored = storedFormOf(schemaTextOf(reader));
  expect(stored).toEqual(schemaTextOf(old));
  expect(judgeSchema(reader, stored).kind).toBe("compatible");
}

test.each([
  ["no other hint", z.object({ atMs: z.number() })],
  ["further hints", z.object({ name: z.string().regex(/a/) }).refine(() => true)],
  ["its own comment", z.object({ atMs: z.number() }).meta({ $comment: "A batch." })],
])("a type with int64 bigint, no bigint and %s", (_name, schema) => {
  for (const codecOf of [msgpackCodec, cborCodec])
    expectToOpen(codecOf(schema, { int64: "bigint" }), codecOf(schema));
});

test("the hint of a bigint stays", () => {
  for (const schema of [z.bigint(), z.object({ serial: z.bigint() })])
    expect(storedFormOf(schemaTextOf(msgpackCodec(schema, { int64: "bigint" })))).toBeUndefined();
});

test("a Cap'n Proto type that now names its enums", () => {
  const named = capnpCodec(Specimen, { enums: { colour: Colour, colours: Colour } });
  expectToOpen(named, capnpCodec(Specimen, { enums: {} }));
});
