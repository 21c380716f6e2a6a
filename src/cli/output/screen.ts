/** A region of a terminal that is redrawn in place, while errors appear above it. */

import { Writable } from "node:stream";
import util from "node:util";
import type { Shell } from "../shell.ts";
import { widthOf } from "./table.ts";

/** Used if the terminal does not report its size. */
const sizeDefault = { columns: 80, rows: 24 } as const;

export class Screen {
  /** Use this instead of the shell's standard error: it prints above the region. */
  readonly stderr: Writable;
  readonly #shell: Shell;
  #lines: readonly string[] = [];

  constructor(shell: Shell) {
    this.#shell = shell;
    this.stderr = new Writable({
      decodeStrings: false,
      write: (chunk: string, _encoding, done) => {
        const lines = this.#lines;
        this.replace([]);
        shell.stderr.write(chunk);
        this.replace(lines);
        done();
      },
    });
  }

  get columns(): number {
    return this.#shell.stdout.columns || sizeDefault.columns;
  }

  get hasColor(): boolean {
    // Node before 20.12 lacks `styleText`, and `plexo doctor` must run there to report the version.
    return !this.#isDumb && !this.#shell.env["NO_COLOR"] && "styleText" in util;
  }

  /** Whether new lines overwrite the previous ones, rather than follow them. */
  get canReplace(): boolean {
    return !this.#isDumb;
  }

  /** Terminals without any control sequences, as in some editors. */
  get #isDumb(): boolean {
    return this.#shell.env["TERM"] === "dumb";
  }

  /** Replaces the previous lines with as many of `lines` as fit. A line may contain line breaks. */
  replace(lines: readonly string[]): void {
    const rowsMax = (this.#shell.stdout.rows || sizeDefault.rows) - 1;
    let shown = lines;
    if (this.#countWithin(rowsMax, lines) < lines.length) {
      const count = this.#countWithin(rowsMax - 1, lines);
      shown = [...lines.slice(0, count), `… ${lines.length - count} more`];
    }
    this.#write(shown);
    this.#lines = shown;
  }

  /** Replaces the previous lines with all `lines`, and leaves those on the terminal. */
  finish(lines: readonly string[]): void {
    this.#write(lines);
    this.#lines = [];
  }

  #write(lines: readonly string[]): void {
    const text = this.#erasure + lines.map((line) => `${line}\n`).join("");
    if (text !== "") this.#shell.stdout.write(text);
  }

  /**
   * The escape sequence that moves to the first line shown, and erases everything from there on.
   */
  get #erasure(): string {
    if (this.#lines.length === 0 || this.#isDumb) return "";
    const rows = this.#lines.reduce((sum, line) => sum + this.#rowsOf(line), 0);
    return `\r\u001b[${rows}A\u001b[J`;
  }

  /** How many of `lines` fit into `rowsMax` rows. */
  #countWithin(rowsMax: number, lines: readonly string[]): number {
    let rows = 0;
    const end = lines.findIndex((line) => {
      rows += this.#rowsOf(line);
      return rows > rowsMax;
    });
    return end === -1 ? lines.length : end;
  }

  /**
   * How many terminal rows a line takes. It wraps if it is long, or if the terminal has become
   * narrower.
   */
  #rowsOf(line: string): number {
    const rowsOfPart = (part: string): number => {
      return Math.max(1, Math.ceil(widthOf(part) / this.columns));
    };
    return line.split("\n").reduce((sum, part) => sum + rowsOfPart(part), 0);
  }
}
