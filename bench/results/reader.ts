/** Turns saved results into the Markdown tables of bench/RESULTS.md. */
import type { Section } from "../report.ts";
import type { Result } from "../results-file.ts";
import type { Figure } from "../side-by-side.ts";

/** A row of the headline table: what was measured, the section's title, plexo's side and the peer's. */
export type Comparison = readonly [what: string, title: string, ours: string, peer: string];

export class ResultReader {
  readonly #results: ReadonlyMap<string, Result>;

  constructor(results: ReadonlyMap<string, Result>) {
    this.#results = results;
  }

  text(title: string): string {
    const result = this.#results.get(title);
    if (result === undefined || !("text" in result)) throw missing(title);
    return result.text;
  }

  #section(title: string): Section {
    const result = this.#results.get(title);
    if (result === undefined || "text" in result) throw missing(title);
    return result;
  }

  #median(title: string, name: string): number {
    const figure = this.#section(title).figures.get(name);
    if (figure === undefined) throw missing(`${title}: ${name}`);
    return figure.median;
  }

  /** One ratio for each comparison; above 1, plexo is ahead. */
  ratios(comparisons: readonly Comparison[]): string {
    const rows = comparisons.map(([what, title, ours, peer]) => {
      const [own, other] = [this.#median(title, ours), this.#median(title, peer)];
      const ratio = this.#section(title).higherIsBetter ? own / other : other / own;
      return [what, peer, rounded(own), rounded(other), `**${rounded(ratio, 2)}**`];
    });
    return table(["benchmark", "peer", "plexo", "the peer", "ratio"], rows, 2);
  }

  /**
   * A row for each side, and a column for each section.
   * @param columns The title of each column's section, by its heading.
   */
  matrix(corner: string, columns: Readonly<Record<string, string>>): string {
    const sections = Object.values(columns).map((title) => this.#section(title));
    const names = new Set(sections.flatMap(({ figures }) => [...figures.keys()]));
    // A bound is a target, not a measurement.
    const rows = [...names]
      .filter((name) => !name.startsWith("the bound"))
      .map((name) => [name, ...sections.map(({ figures }) => cell(figures.get(name)))]);
    return table([corner, ...Object.keys(columns)], rows, 1);
  }

  /** Every target that a benchmark has missed. */
  missedTargets(): string {
    const rows: string[][] = [];
    for (const result of this.#results.values()) {
      if ("text" in result) continue;
      for (const { ours, rival, ratio: wanted } of result.targets) {
        if (wanted === undefined) continue;
        const ratio = this.#median(result.title, ours) / this.#median(result.title, rival);
        if (result.higherIsBetter ? ratio >= wanted : ratio <= wanted) continue;
        const bound = `${result.higherIsBetter ? "at least" : "at most"} ${wanted}`;
        rows.push([result.title, `${ours} / ${rival}`, rounded(ratio), bound]);
      }
    }
    return table(["benchmark", "ratio of", "measured", "target"], rows, 2);
  }
}

/** The median, and half of the range as a share of it. */
function cell(figure: Figure | undefined): string {
  if (figure === undefined) return "";
  const { median, min, max } = figure;
  const percent = Math.round((50 * (max - min)) / median);
  return percent > 0 ? `${rounded(median)} ±${percent}%` : rounded(median);
}

function rounded(value: number, digits = 3): string {
  return value.toLocaleString("en", { maximumSignificantDigits: digits });
}

/** @param textCount How many columns hold text. The others hold numbers. */
function table(head: readonly string[], rows: readonly string[][], textCount: number): string {
  const rule = head.map((_, index) => (index < textCount ? "---" : "---:"));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

function missing(what: string): Error {
  return new Error(`there is no saved result for "${what}"; run npm run bench -- results`);
}
