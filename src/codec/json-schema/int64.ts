/** The option `int64` of MessagePack and CBOR decides whether an integer arrives as a number or a bigint. */
import type { BinaryValues } from "./conversion.ts";
import { hasHint } from "./hints.ts";
import { limitObstacles } from "./limits.ts";
import type { Keywords } from "./subschema.ts";
import { typesIn, type Variant } from "./variants.ts";

export type Int64 = BinaryValues["int64"];

/** Both formats write these integers in at most 32 bits. */
const [minimum, maximum] = [-(2 ** 31), 2 ** 32 - 1];

/** @param int64 The reader's option, if the writer's differs. */
export function int64Obstacles(
  reader: Keywords,
  variant: Variant,
  int64: Int64 | undefined,
): readonly string[] {
  if (int64 === undefined || hasHint(reader, "lenient") || hasHint(reader, "bigints")) return [];
  if (variant.type !== "number" && variant.type !== "integer") return [];
  if (int64 === "auto") {
    return reader["instanceOf"] === "BigInt"
      ? ['only the writer has int64: "bigint", so a small bigint arrives as a number']
      : [];
  }
  const isWide = limitObstacles({ minimum, maximum }, variant).length > 0;
  return isWide && typesIn(reader) !== undefined
    ? ['only the reader has int64: "bigint", so a number beyond 32 bits arrives as a bigint']
    : [];
}
