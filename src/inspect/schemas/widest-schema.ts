/** Chooses among the versions of a type that run at the same time. */
import type { Obstacle } from "../../codec/schema.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { loadSchema } from "./load-schema.ts";
import { originalsAmong } from "./types-file/checkable-schema.ts";

/** Each is compared with each. */
const versionsMax = 8;

export interface Widest {
  readonly schema: SchemaText;
  /** What keeps it from reading another version, if anything does. */
  readonly obstacle: Obstacle | undefined;
}

/** Returns the schema that reads the most of the others; of equals, the one that declares the most. */
export async function widestOf(schemas: readonly SchemaText[]): Promise<Widest | undefined> {
  const byText = new Map(schemas.map((each) => [each.text || each.descriptorSet, each]));
  const versions = originalsAmong([...byText.values()])
    .toSorted(
      (one, other) => other.text.length - one.text.length || (one.text < other.text ? -1 : 1),
    )
    .slice(0, versionsMax);
  if (versions.length < 2) return versions[0] && { schema: versions[0], obstacle: undefined };
  const loaded = await Promise.all(versions.map((each) => loadSchema(each).catch(() => undefined)));
  const results = versions.flatMap((schema, index) => {
    const reader = loaded[index];
    if (reader === undefined) return [];
    const obstacles = loaded.flatMap((writer) =>
      writer && writer !== reader ? reader.obstaclesFrom(writer).slice(0, 1) : [],
    );
    return { schema, obstacle: obstacles[0], count: obstacles.length };
  });
  const [best] = results.toSorted((one, other) => one.count - other.count);
  return best ?? (versions[0] && { schema: versions[0], obstacle: undefined });
}
