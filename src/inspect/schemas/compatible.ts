/** Checks two versions of a message type for schema compatibility. */

import { compareSchemas } from "../../codec/compare-schemas.ts";
import type { Obstacle } from "../../codec/schema.ts";
import type { Neuron } from "../../core/neuron.ts";
import { fieldsReadBy } from "../../util/fields-read.ts";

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
 * without a schema, or a keyword that only a validator understands. So does a change of meaning:
 * another unit, default or key, or a field that is probably renamed.
 *
 * The check compares schemas, not programs. A reader that does not validate may accept values that
 * its schema forbids. A reader may also reject values through validation functions, such as
 * `refine` in zod or `narrow` in arktype, which no schema shows.
 */
export function compatible(older: Neuron, newer: Neuron): Compatibility {
  const backward = [...obstaclesBetween(newer, older, false), ...keyChanges(newer, older, false)];
  const forward = [...obstaclesBetween(older, newer, true), ...keyChanges(older, newer, true)];
  const obstacles = [
    ...backward.map((each) => ({ ...each, direction: "backward" as const })),
    ...forward.map((each) => ({ ...each, direction: "forward" as const })),
  ];
  return { backward: backward.length === 0, forward: forward.length === 0, obstacles };
}

function obstaclesBetween(
  reader: Neuron,
  writer: Neuron,
  isReaderOlder: boolean,
): readonly Obstacle[] {
  if (reader.name !== writer.name) {
    const reason = `${writer.name} and ${reader.name} are two addresses, so neither gets the other's messages`;
    return [{ path: "", reason }];
  }
  const [readerSchema, writerSchema] = [reader.codec.schema, writer.codec.schema];
  if (readerSchema === undefined || writerSchema === undefined) {
    return [{ path: "", reason: `not both codecs of ${reader.name} have a schema`, isDoubt: true }];
  }
  // Only their order distinguishes a removed last field of Protocol Buffers from an added one.
  const isNewer = isReaderOlder && writerSchema.notation === "protobuf";
  return compareSchemas(readerSchema, isNewer ? { ...writerSchema, isNewer } : writerSchema);
}

/** A new `keep` is harmless. Without the old one, old subscribers to the state get no snapshot. */
function keyChanges(reader: Neuron, writer: Neuron, isReaderOlder: boolean): readonly Obstacle[] {
  if (reader.name !== writer.name || !reader.isKept || !(writer.isKept || isReaderOlder)) return [];
  const [taken, sent] = [keyTextOf(reader), keyTextOf(writer)];
  const isDoubt = writer.hasKeys && reader.hasKeys && [taken, sent].includes(unknownKey);
  if (taken === sent || (isDoubt && reader.keyField === writer.keyField)) return [];
  const reason = `the writer keeps ${sent}, and the reader keeps ${taken}`;
  return [{ path: "", reason, change: "key", ...(isDoubt && { isDoubt }) }];
}

const unknownKey = "a value per key of a function";

function keyTextOf(neuron: Neuron): string {
  if (!neuron.hasKeys) return neuron.isKept ? "a single value" : "no value";
  const fields = fieldsReadBy((value) => neuron.keyOf(value));
  return fields.length === 0 ? unknownKey : `a value per ${fields.join(" and ")}`;
}
