/** Wraps a Protobuf definition as the `Schema` of a codec. */
import type { DescMessage } from "@bufbuild/protobuf";
import type { Schema } from "../schema.ts";
import { Comparison } from "./compatibility.ts";
import { descriptorSetOf } from "./descriptor-set.ts";
import { messageInSet } from "./linking.ts";
import { readDefinition } from "./proto-parser.ts";
import { definitionOf } from "./proto-printer.ts";

export function schemaOfMessage(type: DescMessage): Schema {
  const schema = definitionSchema(definitionOf(type));
  return {
    ...schema,
    obstaclesFrom: (writer) => schema.obstaclesFrom(withText(writer)),
    typeName: type.typeName,
    descriptorSet: descriptorSetOf(type),
  };
}

/** A plexus announces only the descriptors if the text is too long. */
function withText(schema: Schema): Schema {
  const { text, typeName, descriptorSet } = schema;
  if (text !== "" || descriptorSet === undefined) return schema;
  return definitionSchema(definitionOf(messageInSet({ typeName, descriptorSet })));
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
