/** Prints rows as a table on a terminal, and otherwise as one JSON object per line. */
import { onOneLine } from "../../util/text/one-line.ts";
import type { Shell } from "../shell.ts";
import { LineOutput } from "./line-output.ts";
import { RowChanges } from "./row-changes.ts";
import { Screen } from "./screen.ts";
import { type Column, tableOf } from "./table.ts";

export interface RowOptions<Row> {
  /** Prints JSON on a terminal, too. */
  readonly json: boolean;
  /** Whether to dim a row. */
  readonly isFaint?: (row: Row) => boolean;
  /**
   * The member that identifies a row. If given, JSON output has only the rows that changed or are
   * gone.
   */
  readonly key?: keyof Row & string;
}

/** The number of rows to lay out at least, for terminals that do not report their size. */
const shownMin = 24;

/** JSON output is the rows themselves, so their member names must stay stable. */
export class RowOutput<Row extends object> {
  /** The shell to report errors on: its standard error does not disturb the table. */
  readonly shell: Shell;
  readonly #columns: readonly Column<Row>[];
  readonly #options: RowOptions<Row>;
  readonly #output: LineOutput;
  readonly #screen: Screen | undefined;
  readonly #changes: RowChanges<Row> | undefined;
  #isBehind = false;

  constructor(columns: readonly Column<Row>[], options: RowOptions<Row>, shell: Shell) {
    this.#columns = columns;
    this.#options = options;
    this.#output = new LineOutput(shell.stdout);
    if (options.key !== undefined) this.#changes = new RowChanges(options.key);
    if (shell.stdout.isTTY === true && !options.json) this.#screen = new Screen(shell);
    const stderr = this.#screen?.stderr ?? shell.stderr;
    this.shell = { ...shell, stderr };
  }

  /** Whether the reader lags behind. Skip updates meanwhile: it needs only the latest rows. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Whether the next rows can overwrite the current ones. */
  get canReplace(): boolean {
    return this.#screen?.canReplace === true;
  }

  /** See `LineOutput.readerGone`. */
  get readerGone(): Promise<void> {
    return this.#output.readerGone;
  }

  /**
   * On a terminal, replaces the table. As JSON, prints all rows, or only the changes if there is a
   * `key`.
   */
  update(rows: readonly Row[]): void {
    if (this.#screen === undefined) this.#printJson(rows);
    else {
      // Laying out thousands of rows is slow. Empty placeholders suffice for those that the screen
      // only counts.
      const shown = rows.slice(0, Math.max(shownMin, this.shell.stdout.rows ?? 0));
      const others = new Array<string>(rows.length - shown.length).fill("");
      this.#screen.replace([...this.#linesOf(shown, this.#screen), ...others]);
    }
  }

  /**
   * Prints the last rows, and resolves when everything is written.
   * @throws {TransportError} (rejects) if the output cannot be written.
   */
  async finish(rows: readonly Row[]): Promise<void> {
    if (this.#screen === undefined) this.#printJson(rows);
    else this.#screen.finish(this.#linesOf(rows, this.#screen));
    await this.#output.finish();
  }

  #linesOf(rows: readonly Row[], { columns: width, hasColor }: Screen): string[] {
    if (rows.length === 0) return [];
    return tableOf(rows, this.#columns, { width, hasColor, isFaint: this.#options.isFaint });
  }

  #printJson(rows: readonly Row[]): void {
    const lines = this.#changes?.diff(rows) ?? rows.map((row) => JSON.stringify(row));
    let caughtUp: Promise<void> | undefined;
    for (const line of lines) caughtUp = this.#output.write(onOneLine(line));
    if (caughtUp === undefined) return;
    this.#isBehind = true;
    void caughtUp.then(() => {
      this.#isBehind = false;
    });
  }
}
