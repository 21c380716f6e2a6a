/** Announced: reads the parts of a schema that a program has sent. */
import type { SchemaText } from "plexo/network";

/** Equal for equal schemas. */
export function keyOfSchema({ notation, text, typeName, descriptorSet }: SchemaText): string {
  return descriptorSet === undefined ? `${notation} ${text}` : `${typeName} ${descriptorSet}`;
}

/** The argument for `messageSchema`. Programs with plexo 0.2 send only the text. */
export function definitionIn(schema: SchemaText): SchemaText | string {
  return schema.descriptorSet === undefined ? schema.text : schema;
}
