/** A table that compares the CPU time of plexo and of one peer, with a row for each scene. Above 1, plexo is ahead. */
import { amount } from "../report.ts";
import { type Figure, processesSideBySide } from "../side-by-side.ts";

export interface Scene {
  readonly name: string;
  /** Each run returns its CPU time. */
  readonly plexo: () => Promise<number>;
  readonly peer: () => Promise<number>;
}

export async function measureRow({ name, plexo, peer }: Scene, rounds: number): Promise<string> {
  const rivals = [
    { name: "plexo", run: plexo },
    { name: "peer", run: peer },
  ];
  const figures = [...(await processesSideBySide(rivals, rounds)).values()];
  const ratio = Number(figures[1]?.median) / Number(figures[0]?.median);
  return `| ${name} | ${figures.map(cell).join(" | ")} | ${ratio.toFixed(2)} |`;
}

export function ratioTable(corner: string, peer: string, rows: readonly string[]): string {
  const head = [`| ${corner} | plexo | ${peer} | ratio |`, "| --- | ---: | ---: | ---: |"];
  return [...head, ...rows].join("\n");
}

function cell({ median, min, max }: Figure): string {
  return `${amount(median)} ± ${amount((max - min) / 2)}`;
}
