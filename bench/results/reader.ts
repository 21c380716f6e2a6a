/** Turns saved results into the Markdown tables of bench/RESULTS.md. */
import type { Section } from "../report.ts";
import type { Result } from "../results-file.ts";
import type { Figure } from "../side-by-side.ts";

/** A row of a table of ratios: what was measured, the section's title, plexo's side and the peer's. */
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

  #figure(title: string, name: string): Figure {
    const figure = this.#section(title).figures.get(name);
    if (figure === undefined) throw missing(`${title}: ${name}`);
    return figure;
  }

  /** One ratio for each comparison; above 1, plexo is ahead. */
  ratios(comparisons: readonly Comparison[]): string {
    const rows = comparisons.map(([what, title, ours, peer]) => {
      const [own, other] = [this.#figure(title, ours), this.#figure(title, peer)];
      const quotient = own.median / other.median;
      const ratio = rounded(this.#section(title).higherIsBetter ? quotient : 1 / quotient, 2);
      const verdict = isNoise(own, other) ? `${ratio}, within the noise` : `**${ratio}**`;
      return [what, peer, rounded(own.median), rounded(other.median), verdict];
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
}

/** The machine's speed drifts for both sides, so a difference is real if every pair of rounds shows it. */
function isNoise(own: Figure, other: Figure): boolean {
  const [ours, theirs] = [own.rounds, other.rounds];
  if (ours === undefined || ours.length !== theirs?.length)
    return own.min <= other.max && other.min <= own.max;
  const ratios = theirs.map((each, round) => Number(ours[round]) / each);
  return Math.min(...ratios) <= 1 && Math.max(...ratios) >= 1;
}

/** Half of the range. */
function spreadOf({ min, max }: Figure): number {
  return (max - min) / 2;
}

/** The median, and half of the range as a share of it. */
function cell(figure: Figure | undefined): string {
  if (figure === undefined) return "";
  const { median } = figure;
  const percent = Math.round((100 * spreadOf(figure)) / median);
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

export class MissingResult extends Error {}

function missing(what: string): Error {
  return new MissingResult(`there is no saved result for "${what}"; run npm run bench -- results`);
}
