/** The rows of a table, before and after its columns are known. */

export type Cell = string | number | boolean | null;

/** A tuple, because it is spooled as JSON. */
export type Row = readonly [
  /** What the time zone's clock shows, in milliseconds since 1970 on that clock. */
  clockMs: number,
  offsetMs: number,
  key: string | null,
  sender: string | null,
  messageCount: number,
  note: string | null,
  fields: readonly (Cell | undefined)[],
  /** Indexed like `fields`. */
  stats?: readonly (Stats | null | undefined)[],
];

export interface Stats {
  readonly weighted: number | null;
  /** The share of the interval that `weighted` covers. */
  readonly coverage: number;
  readonly min: number;
  readonly max: number;
}

/** A finished table. The first cell of each row is its `clockMs`. */
export interface Sheet {
  readonly topic: string;
  readonly headings: readonly string[];
  readonly rowCount: number;
  /** The spreadsheet format of the times. Default: with milliseconds. */
  readonly timeFormat?: string;
  /** In a workbook, a text below the last time. */
  readonly footer?: string;
  /** Yields the rows in batches. */
  batches(): AsyncIterable<readonly Cell[][]> | Iterable<readonly Cell[][]>;
}
