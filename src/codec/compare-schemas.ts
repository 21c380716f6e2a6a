/** The complete comparison of two schemas, for `compatible`, `loadSchema` and `judgeSchema`. */
import { reasonOf } from "../util/text/failure-reason.ts";
import { incomparable } from "./changes.ts";
import { unique } from "./json-schema/compatibility.ts";
import { changesOfMeaning } from "./json-schema/meaning.ts";
import { refusalsOf } from "./json-schema/refusals.ts";
import type { Obstacle, Schema } from "./schema.ts";

/** Lists what the reader refuses, and what it misreads. */
export function compareSchemas(reader: Schema, writer: Schema): readonly Obstacle[] {
  if (reader.notation !== "json-schema" || writer.notation !== "json-schema") {
    return misreadingsOf(reader, writer);
  }
  return unique([...refusalsOf(reader, writer), ...misreadingsOf(reader, writer)]);
}

/**
 * Lists all obstacles with a `change`; those of the binary formats come with their other obstacles.
 * Never throws, and takes a bounded time.
 */
export function misreadingsOf(reader: Schema, writer: Schema): readonly Obstacle[] {
  if (reader.notation !== writer.notation) {
    return [incomparable(`one schema is in ${writer.notation}, the other in ${reader.notation}`)];
  }
  try {
    if (reader.notation === "json-schema") return changesOfMeaning(reader.text, writer.text);
    if (reader.obstaclesFrom === undefined)
      return [incomparable(`there is no comparison for this schema in ${reader.notation}`)];
    return unique(reader.obstaclesFrom(writer));
  } catch (cause) {
    return [incomparable(reasonOf(cause))];
  }
}
