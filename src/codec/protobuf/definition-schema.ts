/** Wraps a Protobuf definition as the `Schema` of a codec. */
import type { DescMessage } from "@bufbuild/protobuf";
import type { Schema } from "../schema.ts";
import { Comparison } from "./compatibility.ts";
import { descriptorSetOf } from "./descriptor-set.ts";
import { readDefinition } from "./proto-parser.ts";
import { definitionOf } from "./proto-printer.ts";

export function schemaOfMessage(type: DescMessage): Schema {
  return {
    ...definitionSchema(definitionOf(type)),
    typeName: type.typeName,
    descriptorSet: descriptorSetOf(type),
  };
}

/** @param text As `definitionOf` writes it. */
export function definitionSchema(text: string): Schema {
  return {
    notation: "protobuf",
    text,
    obstaclesFrom: (writer) =>
      // Parse the text, because the schema may come from another copy of plexo.
      new Comparison(readDefinition(text), readDefinition(writer.text)).obstacles(),
  };
}
