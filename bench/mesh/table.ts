/** The mesh's tables in bench/RESULTS.md. */
import type { ResultReader } from "../results/reader.ts";

export const meshTitles = {
  short: "Mesh, CPU time, 64 B",
  long: "Mesh, CPU time, 100 kB",
  huge: "Mesh, CPU time, 5 MB",
  idle: "Mesh, idle programs with a state, CPU time",
  first: "Mesh, from process start to the first message",
  stale: "Mesh, until a killed program's state is stale",
} as const;

export function meshTables(read: ResultReader): string {
  const { short, long, huge, idle, first, stale } = meshTitles;
  return [
    read.matrix("CPU time per message, µs", { "64 B": short, "100 kB": long, "5 MB": huge }),
    read.matrix("transport", {
      "idle CPU time among 30, ms/s": idle,
      "process start to first message, ms": first,
      "killed until stale, ms": stale,
    }),
  ].join("\n\n");
}
