/** Checks two versions of a message type for schema compatibility. */

import type { Obstacle, Schema } from "../codec/schema.ts";
import type { Neuron } from "./neuron.ts";

/** The result of `compatible`. */
export interface Compatibility {
  /** True if programs with the new version can read everything the old version sends. */
  readonly backward: boolean;
  /** True if programs with the old version can read everything the new version sends. */
  readonly forward: boolean;
  /** The incompatibilities, if `backward` or `forward` is false. */
  readonly obstacles: readonly VersionObstacle[];
}

/** An incompatibility, and the direction in which it applies. */
export interface VersionObstacle extends Obstacle {
  /** `backward`: the new version cannot read the old one. `forward`: the reverse. */
  readonly direction: "backward" | "forward";
}

/**
 * Checks whether two versions of a message type can read each other's messages. Use it before you
 * deploy both. Anything that the schemas cannot decide counts as an obstacle, such as a codec
 * without a schema, or a keyword that only a validator understands.
 *
 * The check compares schemas, not programs. A reader that does not validate may accept values that
 * its schema forbids. A reader may also reject values through validation functions, such as
 * `refine` in zod or `narrow` in arktype, which no schema shows.
 */
export function compatible(older: Neuron, newer: Neuron): Compatibility {
  const obstacles = [
    ...obstaclesBetween(newer, older).map((each) => ({ ...each, direction: "backward" as const })),
    ...obstaclesBetween(older, newer).map((each) => ({ ...each, direction: "forward" as const })),
  ];
  const isCompatible = (direction: VersionObstacle["direction"]): boolean =>
    !obstacles.some((each) => each.direction === direction);
  return { backward: isCompatible("backward"), forward: isCompatible("forward"), obstacles };
}

function obstaclesBetween(reader: Neuron, writer: Neuron): readonly Obstacle[] {
  if (reader.name !== writer.name) {
    const reason = `${writer.name} and ${reader.name} are two addresses, so neither gets the other's messages`;
    return [{ path: "", reason }];
  }
  const [readerSchema, writerSchema] = [reader.codec.schema, writer.codec.schema];
  if (readerSchema === undefined || writerSchema === undefined) {
    return [{ path: "", reason: `not both codecs of ${reader.name} have a schema`, isDoubt: true }];
  }
  return obstaclesOf(readerSchema, writerSchema);
}

function obstaclesOf(reader: Schema, writer: Schema): readonly Obstacle[] {
  if (reader.notation === writer.notation) return reader.obstaclesFrom(writer);
  const reason = `one schema is in ${writer.notation}, the other in ${reader.notation}`;
  return [{ path: "", reason, isDoubt: true }];
}
