/** Decides whether a reader understands a writer whose schema differs from its own. */
import type { Codec } from "./codec.ts";
import { compareSchemas } from "./compare-schemas.ts";
import type { SchemaText, SchemaVerdict } from "./schema.ts";

/** Never throws, and takes a bounded time, whatever the writer's schema is. */
export function judgeSchema(reader: Codec<unknown>, writer: SchemaText): SchemaVerdict {
  const { notation, text } = writer;
  const schema = { notation, text, obstaclesFrom: () => [] };
  const obstacles = reader.schema === undefined ? [] : compareSchemas(reader.schema, schema);
  const obstacle = obstacles.find(({ change }) => change !== undefined);
  if (obstacle === undefined) return { kind: "compatible" };
  return { kind: obstacle.isDoubt ? "doubtful" : "mismatch", obstacle };
}
