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

export const keyValueTitles = {
  steady: "Kept values beside a key-value store, steady",
  bursts: "Kept values beside a key-value store, in bursts",
  peers: "Kept values beside a key-value store, peers",
} as const;

export function keyValueTable(read: ResultReader): string {
  const { steady, bursts, peers } = keyValueTitles;
  const table = read.matrix("CPU time per message, µs", { steady, "in bursts": bursts });
  return `${table}\n\n${read.text(peers)}`;
}
