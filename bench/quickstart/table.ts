import type { ResultReader } from "../results/reader.ts";

export const quickstartTitles = {
  steady: "The quickstart's messages, steady",
  bursts: "The quickstart's messages, in bursts",
} as const;

export function quickstartTable(read: ResultReader): string {
  const { steady, bursts } = quickstartTitles;
  return read.matrix("CPU time per message, µs", { steady, "in bursts": bursts });
}
