/** Lays out rows in aligned columns that fit a terminal. */
import util from "node:util";
import measure from "fast-string-truncated-width";
import { onOneLine } from "../../util/text/one-line.ts";

export interface Column<Row> {
  readonly title: string;
  /**
   * The text of this column for a row. A list shows as many items as fit, and the number of the
   * rest. Control characters are escaped, not sent to the terminal.
   */
  readonly cell: (row: Row) => Cell;
  /** Numbers are aligned right, and never truncated, which would mislead. */
  readonly isNumber?: boolean;
  /** Omitted on a narrow terminal, the last such column first. */
  readonly isExtra?: boolean;
}

type Cell = string | readonly string[];

export interface TableOptions<Row> {
  /** In terminal columns. */
  readonly width: number;
  readonly hasColor: boolean;
  /** Whether to dim a row. */
  readonly isFaint?: ((row: Row) => boolean) | undefined;
}

const space = "  ";

/**
 * Returns the rows of a table, headings first; a row may have several lines. The first column
 * identifies a row, so it stays whole: a cell that is too wide gets a line of its own above the
 * rest. Lists shrink first.
 */
export function tableOf<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  { width, hasColor, isFaint }: TableOptions<Row>,
): string[] {
  const layouts = fitted(
    columns.map((column) => layoutOf(column, rows)),
    width,
  );
  const styled = (line: string, style: "bold" | "dim"): string =>
    hasColor ? util.styleText(style, line, { validateStream: false }) : line;
  const titles = layouts.map(({ title }) => title);
  return [
    styled(lineOf(layouts, titles), "bold"),
    ...rows.map((row, index) => {
      const [key = "", ...cells] = layouts.map((layout) => layout.cells[index] ?? "");
      const lines = hasRoom(layouts[0], key)
        ? [lineOf(layouts, [key, ...cells])]
        : [truncate(textOf(key), width * keyLinesMax), lineOf(layouts, ["", ...cells])].filter(
            Boolean,
          );
      const isStyled = isFaint?.(row) === true;
      return lines.map((line) => (isStyled ? styled(line, "dim") : line)).join("\n");
    }),
  ];
}

/** Limits the first cell, because a topic or name from the network can have any length. */
const keyLinesMax = 4;

/** How many terminal columns `text` takes: two for a Chinese character, none for a colour code. */
export function widthOf(text: string): number {
  return measure(text).width;
}

/** A column with its cells and widths. */
interface ColumnLayout {
  readonly title: string;
  readonly cells: readonly Cell[];
  readonly isNumber: boolean;
  readonly isExtra: boolean;
  readonly isList: boolean;
  readonly width: number;
  /** For a list, the width of the first name and the count of the others. */
  readonly widthMin: number;
}

/** An extra column is omitted rather than truncate a name up to this width. */
const listWidthMax = 42;
const listWidthMin = 12;
/** Extra columns are omitted to give the first column this width. */
const keyWidthMin = 24;

function layoutOf<Row>(
  { title, cell, isNumber = false, isExtra = false }: Column<Row>,
  rows: readonly Row[],
): ColumnLayout {
  const cells = rows.map((row) => {
    const given = cell(row);
    return typeof given === "string" ? onOneLine(given) : given.map(onOneLine);
  });
  const titleWidth = widthOf(title);
  const width = cells.reduce((most, each) => Math.max(most, widthOf(textOf(each))), titleWidth);
  const isList = cells.some((each) => typeof each !== "string");
  const widthMin = cells.reduce((most, each) => {
    if (typeof each === "string") return Math.max(most, widthOf(each));
    return Math.max(most, Math.min(widthOf(firstOf(each)), listWidthMax));
  }, titleWidth);
  return { title, cells, isNumber, isExtra, isList, width, widthMin };
}

function textOf(cell: Cell): string {
  return typeof cell === "string" ? cell : cell.join(", ");
}

function hasRoom(layout: ColumnLayout | undefined, cell: Cell): boolean {
  return layout === undefined || widthOf(textOf(cell)) <= layout.width;
}

function fitted(
  [key, ...others]: readonly ColumnLayout[],
  widthMax: number,
): readonly ColumnLayout[] {
  if (key === undefined) return [];
  const roomBeside = (widthMinOf: (layout: ColumnLayout) => number): number =>
    widthMax - totalOf(others.map((layout) => ({ width: widthMinOf(layout) }))) - space.length;
  const last = others.findLast(({ isExtra }) => isExtra);
  if (roomBeside(({ widthMin }) => widthMin) < Math.min(key.width, keyWidthMin) && last) {
    return fitted([key, ...others.filter((layout) => layout !== last)], widthMax);
  }
  const room = roomBeside(shrunkWidthOf);
  const widths = [key.title, ...key.cells.map(textOf)].map(widthOf);
  const width = Math.max(widthOf(key.title), ...widths.filter((each) => each <= room));
  const rest = widthMax - width - space.length;
  return [{ ...key, width }, ...narrowed(narrowed(others, rest, shrunkWidthOf), rest, () => 1)];
}

/** The width to which a column shrinks before the first cell gets a line of its own. */
function shrunkWidthOf({ title, width, widthMin, isList }: ColumnLayout): number {
  return isList ? Math.min(widthMin, Math.max(widthOf(title), listWidthMin)) : width;
}

/**
 * Repeatedly shrinks the widest column, until all fit or none can shrink. Number columns never
 * shrink.
 */
function narrowed(
  layouts: readonly ColumnLayout[],
  widthMax: number,
  widthMinOf: (layout: ColumnLayout) => number,
): readonly ColumnLayout[] {
  const capped = (width: number): number => Math.max(1, Math.min(width, widthMax));
  const narrower = layouts.map((layout) => {
    return { ...layout, width: layout.isNumber ? layout.width : capped(layout.width) };
  });
  while (totalOf(narrower) > widthMax) {
    const able = narrower.filter((layout) => !layout.isNumber && layout.width > widthMinOf(layout));
    const [first, ...others] = able;
    if (first === undefined) break;
    others.reduce((widest, each) => (each.width > widest.width ? each : widest), first).width -= 1;
  }
  return narrower;
}

function totalOf(layouts: readonly { readonly width: number }[]): number {
  return layouts.reduce((sum, { width }) => sum + width, space.length * (layouts.length - 1));
}

function lineOf(layouts: readonly ColumnLayout[], cells: readonly Cell[]): string {
  return layouts
    .map((layout, index) => aligned(cells[index] ?? "", layout))
    .join(space)
    .trimEnd();
}

function aligned(cell: Cell, { width, isNumber }: ColumnLayout): string {
  const text = typeof cell === "string" ? cell : listWithin(cell, width);
  const fitting = isNumber ? text : truncate(text, width);
  const padding = " ".repeat(Math.max(0, width - widthOf(fitting)));
  return isNumber ? padding + fitting : fitting + padding;
}

/** As many names as fit, and the number of the rest: `cellar, hall +37`. */
function listWithin(names: readonly string[], width: number): string {
  for (let count = Math.min(names.length, width); count > 0; count -= 1) {
    const text = names.slice(0, count).join(", ") + restAfter(count, names);
    if (widthOf(text) <= width) return text;
  }
  const [first = "-"] = names;
  const rest = restAfter(1, names);
  return truncate(first, Math.max(1, width - rest.length)) + rest;
}

function firstOf(names: readonly string[]): string {
  return (names[0] ?? "-") + restAfter(1, names);
}

function restAfter(count: number, { length }: readonly string[]): string {
  return length > count ? ` +${length - count}` : "";
}

function truncate(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  // Slice first, because no more than this is ever shown at either end.
  const end = text.slice(-width * unitsPerColumnMax);
  const tail = charactersWithin(charactersOf(end).reverse(), Math.floor((width - 1) / 2)).reverse();
  const start = text.slice(0, width * unitsPerColumnMax);
  const head = charactersWithin(charactersOf(start), width - 1 - widthOf(tail.join("")));
  return `${head.join("")}…${tail.join("")}`;
}

/**
 * The most UTF-16 code units per column: letters can carry marks, and an emoji has several code
 * points.
 */
const unitsPerColumnMax = 10;

/** Splits text into graphemes, each of which may be several code points. */
function charactersOf(text: string): string[] {
  // Creating a segmenter takes longer than a whole table, and topics seldom need one.
  if (/^[\x20-\x7e]*$/.test(text)) return text.split("");
  segmenter ??= new Intl.Segmenter("en");
  return Array.from(segmenter.segment(text), ({ segment }) => segment);
}

let segmenter: Intl.Segmenter | undefined;

/** The leading `characters` that fit in `width`. */
function charactersWithin(characters: readonly string[], width: number): string[] {
  let taken = 0;
  const end = characters.findIndex((character) => {
    taken += widthOf(character);
    return taken > width;
  });
  return characters.slice(0, end === -1 ? undefined : end);
}
