/** Saves the results of the benchmarks, from which `npm run bench -- results` makes bench/RESULTS.md. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { machine } from "./machine.ts";
import { renderSection, type Section } from "./report.ts";
import type { Figure } from "./side-by-side.ts";

/** A result that does not have the form of a `Section`. */
export interface Text {
  readonly title: string;
  /** Markdown. */
  readonly text: string;
}

export type Result = Section | Text;

interface Saved {
  readonly machine: string;
  readonly result: Text | (Omit<Section, "figures"> & { readonly figures: readonly Figure[] });
}

const folder = new URL("../../.cache/bench/", import.meta.url);
const file = new URL("results.json", folder);

/** Prints the results. With `keeps`, also saves them, in place of those with the same titles. */
export async function tell(
  results: readonly Result[],
  { keeps }: { readonly keeps: boolean },
): Promise<void> {
  const saved = await readSaved();
  for (const result of results) {
    const isText = "text" in result;
    console.log(isText ? `## ${result.title}\n\n${result.text}\n` : renderSection(result));
    const plain = isText ? result : { ...result, figures: [...result.figures.values()] };
    saved[result.title] = { machine, result: plain };
  }
  if (!keeps) return;
  await mkdir(folder, { recursive: true });
  await writeFile(file, JSON.stringify(saved));
}

/** The saved results of this machine, by title. */
export async function savedResults(): Promise<ReadonlyMap<string, Result>> {
  const results = new Map<string, Result>();
  for (const { machine: measuredOn, result } of Object.values(await readSaved())) {
    if (measuredOn !== machine) continue;
    if ("text" in result) results.set(result.title, result);
    else {
      const figures = new Map(result.figures.map((figure) => [figure.name, figure]));
      results.set(result.title, { ...result, figures });
    }
  }
  return results;
}

async function readSaved(): Promise<Record<string, Saved>> {
  // "as": only `tell` writes the file.
  return JSON.parse(await readFile(file, "utf8").catch(() => "{}")) as Record<string, Saved>;
}
