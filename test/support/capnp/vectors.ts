/** Cap'n Proto messages from other implementations, which `test/golden/README.md` lists. */
import { bytesFrom, golden } from "../conformance/values.ts";

export interface PodpingVector {
  readonly name: string;
  /** The name of the struct in the schema. */
  readonly schema: string;
  readonly hex: string;
  /** For hostile messages, a description of why they are refused. */
  readonly expected: unknown;
}

export interface SpecimenVector {
  readonly name: string;
  /** The name of the struct in `specimen.capnp`. */
  readonly struct: string;
  readonly hex: string;
  readonly hex_segments: string;
  readonly hex_packed: string;
}

// "as": golden files are part of this repository, so their form is known.
export const { entries: podpingVectors } = golden("podping.json") as {
  readonly entries: readonly PodpingVector[];
};
export const { entries: specimenVectors } = golden("capnp-specimen.json") as {
  readonly entries: readonly SpecimenVector[];
};

/** The bytes of the vector with this name. */
export function vectorBytes(
  vectors: readonly (PodpingVector | SpecimenVector)[],
  name: string,
): Uint8Array {
  const vector = vectors.find((entry) => entry.name === name);
  if (vector === undefined) throw new Error(`no vector ${name}`);
  return bytesFrom(vector.hex);
}
