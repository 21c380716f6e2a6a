import { amount } from "../report.ts";
import type { Figure } from "../side-by-side.ts";

export const catchUpTitle = "Catching up";

interface Figures {
  readonly readingCount: number;
  readonly catchUpMs: ReadonlyMap<string, Figure>;
  readonly overheadBytes: number;
}

export function catchUpTable({ readingCount, catchUpMs, overheadBytes }: Figures): string {
  return [
    "| what | result |",
    "| --- | ---: |",
    ...rowsOf(`${amount(readingCount)} readings`, catchUpMs, "ms"),
    `| a held message, beyond its payload | ${amount(overheadBytes)} B |`,
  ].join("\n");
}

function rowsOf(label: string, figures: ReadonlyMap<string, Figure>, unit: string): string[] {
  return [...figures.values()].map(
    ({ name, median, min, max }) =>
      `| ${label}: ${name} | ${amount(median)} ± ${amount((max - min) / 2)} ${unit} |`,
  );
}
