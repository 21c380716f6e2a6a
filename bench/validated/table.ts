import type { ResultReader } from "../results/reader.ts";
import { type Kind, kinds } from "./job.ts";

export function titleOf(kind: Kind): string {
  return `Validated messages, ${kind}`;
}

export function validatedTable(read: ResultReader): string {
  return read.matrix(
    "library",
    Object.fromEntries(kinds.map((kind) => [`${kind}, µs`, titleOf(kind)])),
  );
}
