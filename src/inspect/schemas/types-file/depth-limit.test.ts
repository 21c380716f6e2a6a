/** However deep the schemas of others are, the file is written, and loads. */
import { expect, test } from "vitest";
import { avroCodec } from "../../../codec/avro.ts";
import { jsonSchemaCodec } from "../../../codec/json-schema.ts";
import { messageSchema } from "../../../codec/protobuf.ts";
import { declareAvro } from "./avro-types.ts";
import { checkablePartOf } from "./checkable-schema.ts";
import { Declarations } from "./declarations.ts";
import { depthMax } from "./depth-limit.ts";
import { Names } from "./identifiers.ts";
import { typesFile } from "./types-file.ts";

function chain(count, linkOf) {
  return Array.from({ length: count }, (_, at) => linkOf(at, at + 1 < count)).join("");
}

function nested(count, opening, inner, closing) {
  return opening.repeat(count) + inner + closing.repeat(count);
}

function references(count) {
  const definitions = chain(count, (at) => `"a${at}":{"items":{"$ref":"#/$defs/a${at + 1}"}},`);
  return `{"$ref":"#/$defs/a0","$defs":{${definitions}"a${count}":{"type":"string"}}}`;
}

const field = (type) => `  a :${type};  # pointer 0\n`;
const struct = (name, fields) => `struct ${name} {  # 0 words, 1 pointers\n${fields}}\n`;

test.each([
  ["json-schema", nested(3_000, '{"items":', "{}", "}")],
  ["json-schema", nested(10_000, '{"items":', "{}", "}")],
  ["json-schema", `{"const":${nested(10_000, "[", "1", "]")}}`],
  ["json-schema", references(3_000)],
  ["avro", nested(2_300, '{"type":"array","items":', '"int"', "}")],
  ["capnp", struct("A", field(nested(2_500, "List(", "Text", ")")))],
  ["capnp", struct("A", nested(5_000, "b :group {\n", field("Text"), "}\n"))],
  ["capnp", chain(5_000, (at, hasNext) => struct(`A${at}`, hasNext ? field(`A${at + 1}`) : ""))],
  [
    "protobuf",
    `// A0\nsyntax = "proto3";\n${chain(
      3_000,
      (at, hasNext) => `message A${at} {\n${hasNext ? `  A${at + 1} a = 1;\n` : ""}}\n`,
    )}`,
  ],
])("a type whose schema is too deep is written without it: %s, %#", (notation, text) => {
  const codec = notation === "json-schema" ? "json" : notation;
  const topic = `dev.Deep.${codec}`;
  const other = { topic: "dev.Other.json", notation: "json-schema", text: '{"type":"string"}' };
  const file = typesFile([{ topic, notation, text }, other], { messageSchema });
  expect(file).toBe(typesFile([{ topic }, other]));
  expect(file).toContain("export type Other = string;");
});

test("schemas that combine in millions of ways give a file of limited size", {
  tags: "long",
}, () => {
  const to = (at) => ({ $ref: `#/$defs/a${at}` });
  const $defs = Object.fromEntries(
    Array.from({ length: 26 }, (_, at) => {
      const properties =
        at === 0 ? { a: { allOf: [to(0), to(1)] }, b: to(0) } : { a: to(at + 1), b: to(at + 1) };
      return [`a${at}`, { type: "object", properties }];
    }),
  );
  const text = JSON.stringify({ ...to(0), $defs });
  const file = typesFile([{ topic: "dev.Many.json", notation: "json-schema", text }]);
  expect(file).toContain("export interface Many {");
  expect(file.length).toBeLessThan(5_000_000);
});

test("a schema that is almost too deep makes a codec", { tags: "long" }, () => {
  const texts = [
    nested(depthMax - 1, '{"type":"array","items":', '{"type":"string"}', "}"),
    references(depthMax / 2 - 1),
  ];
  for (const text of texts) {
    const { schema } = checkablePartOf(text);
    const $schema = "https://json-schema.org/draft/2020-12/schema";
    expect(() => jsonSchemaCodec({ $schema, ...schema })).not.toThrow();
  }
  const text = nested(depthMax - 1, '{"type":"array","items":', '{"type":"int"}', "}");
  const schema = declareAvro(new Declarations(new Names()), "Root", text, []);
  expect(() => avroCodec(schema)).not.toThrow();
});
