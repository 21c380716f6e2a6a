/** Identifies a schema that a program has announced. */
import type { SchemaText } from "plexo/network";

/** Returns the same key for equal schemas. */
export function keyOfSchema({ notation, text, typeName, descriptorSet }: SchemaText): string {
  return descriptorSet === undefined ? `${notation} ${text}` : `${typeName} ${descriptorSet}`;
}
