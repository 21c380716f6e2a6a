/** The complete comparison of two schemas, for `compatible` and `loadSchema`. */
import { unique } from "./json-schema/compatibility.ts";
import { changesOfMeaning } from "./json-schema/meaning.ts";
import type { Obstacle, Schema } from "./schema.ts";

export function compareSchemas(reader: Schema, writer: Schema): readonly Obstacle[] {
  if (reader.notation !== writer.notation) {
    const reason = `one schema is in ${writer.notation}, the other in ${reader.notation}`;
    return [{ path: "", reason, isDoubt: true }];
  }
  const obstacles = reader.obstaclesFrom(writer);
  if (reader.notation !== "json-schema") return obstacles;
  // A JSON codec's own schema leaves this out, because every page would have to load the code.
  return unique([...obstacles, ...changesOfMeaning(reader.text, writer.text)]);
}
