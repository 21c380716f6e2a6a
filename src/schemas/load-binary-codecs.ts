/** Loads the part of `plexo/schemas` that needs Node, and explains its absence in a browser. */
import { UsageError } from "../errors.ts";
import type { BinaryCodecs, BinaryNotation } from "./binary-codecs.ts";

export function isBinaryNotation(name: string): name is BinaryNotation {
  return name === "avro" || name === "capnp" || name === "protobuf";
}

/** @throws {UsageError} (rejects) in a bundle for browsers. */
export async function loadBinaryCodecs(codecName: string): Promise<BinaryCodecs> {
  // The `browser` field of package.json replaces this module with an empty one.
  const { binaryCodecs } = await import("./binary-codecs.ts");
  if ((binaryCodecs as BinaryCodecs | undefined) !== undefined) return binaryCodecs;
  throw new UsageError(
    `the codec ${codecName} needs modules of Node, which a browser lacks; ` +
      "use it on a server, and send JSON to the page",
    { details: { codecName } },
  );
}
