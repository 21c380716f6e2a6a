import { msgpackCodec } from "plexo/msgpack";
import { expect, test } from "vitest";
import { z } from "zod";

const schemaOf = (member) => msgpackCodec(z.object({ member })).schema;

test.each([
  ["a Map", z.map(z.string(), z.number()), z.string()],
  ["a Set", z.set(z.string()), z.number()],
  ["a class", z.instanceof(RegExp), z.string()],
  ["a limit of a bigint", z.bigint().max(5n), z.bigint()],
])("a reader with %s, which its schema lacks, is a doubt", (_, reader, writer) => {
  expect(schemaOf(reader).obstaclesFrom(schemaOf(writer))).toContainEqual({
    path: "/member",
    reason: "the reader checks more than its schema says",
    isDoubt: true,
  });
});
