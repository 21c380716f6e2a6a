/**
 * Writes tables as one workbook. hucre streams only one table per workbook. So each table becomes a
 * temporary workbook, whose sheets then replace those of an empty workbook with the right names.
 */
import assert from "node:assert/strict";
import { writeXlsx, writeXlsxStream } from "hucre/xlsx";
import type { StagedFile, Staging } from "../../io/staging.ts";
import { sheetNameOf, shortened, UniqueNames } from "./names.ts";
import type { Cell, Sheet } from "./row.ts";
import { countOf } from "./table.ts";
import { readZip, ZipBuilder, type ZipEntry } from "./zip.ts";

/** Excel's limits. The rows include the heading. */
const excelRowsMax = 1_048_576;
const textLengthMax = 32_767;
const nameLengthMax = 31;
/** Keeps the XML of a wide sheet below the 4 GiB of a ZIP entry. */
const cellsPerSheetMax = 30_000_000;
const stylesPath = "xl/styles.xml";

export interface WorkbookOptions {
  readonly staging: Staging;
  /** They get a last sheet. The function appends its own. */
  readonly warnings: string[];
  readonly rowsPerSheetMax?: number;
}

export async function writeWorkbook(
  sheets: readonly Sheet[],
  file: StagedFile,
  { staging, warnings, rowsPerSheetMax = excelRowsMax }: WorkbookOptions,
): Promise<void> {
  const zip = new ZipBuilder(file);
  const uniqueNames = new UniqueNames(nameLengthMax);
  const names: string[] = [];
  const addSheets = async (name: string, stream: AsyncIterable<Uint8Array>): Promise<void> => {
    const part = await staging.create();
    for await (const bytes of stream) await part.append(bytes);
    const entries = await readZip(part);
    // Every table has the same single style, that of its times.
    if (names.length === 0) await zip.copy(entryOf(entries, stylesPath), stylesPath);
    for (let number = 1; entries.has(sheetPathOf(number)); number += 1) {
      names.push(uniqueNames.take(name));
      await zip.copy(entryOf(entries, sheetPathOf(number)), sheetPathOf(names.length));
    }
    await part.remove();
  };

  const topics = sheets.map(({ topic }) => topic);
  for (const sheet of sheets) {
    const { topic, headings, timeFormat = "yyyy-mm-dd hh:mm:ss.000" } = sheet;
    const stream = writeXlsxStream(rowsOf(sheet, warnings), {
      name: "table",
      columns: headings.map((heading, column) => ({
        header: escaped(heading),
        width: Math.min(Math.max(heading.length + 2, column === 0 ? 24 : 14), 40),
        ...(column === 0 && { numFmt: timeFormat }),
      })),
      freezePane: { rows: 1 },
      maxRowsPerSheet: Math.min(rowsPerSheetMax, Math.floor(cellsPerSheetMax / headings.length)),
    });
    await addSheets(sheetNameOf(topic, topics), stream);
  }
  if (warnings.length > 0) {
    const rows = warnings.map((warning) => [escaped(shortened(warning, textLengthMax))]);
    await addSheets(
      "Warnings",
      writeXlsxStream(rows, { name: "table", columns: [{ width: 120 }] }),
    );
  }

  const frame = await staging.create();
  await frame.append(await writeXlsx({ sheets: names.map((name) => ({ name, rows: [] })) }));
  for (const [path, entry] of await readZip(frame)) {
    if (path !== stylesPath && !path.startsWith("xl/worksheets/")) await zip.copy(entry, path);
  }
  await zip.end();
}

async function* rowsOf(sheet: Sheet, warnings: string[]): AsyncIterable<Cell[]> {
  let shortenedCount = 0;
  const convert = (cell: Cell, column: number): Cell => {
    // A date is a number of days since 30 December 1899.
    if (column === 0) return Number(cell) / 86_400_000 + 25_569;
    if (typeof cell !== "string") return cell;
    if (cell.length <= textLengthMax) return escaped(cell);
    shortenedCount += 1;
    return escaped(`${shortened(cell, textLengthMax - 1)}…`);
  };
  for await (const rows of sheet.batches()) for (const row of rows) yield row.map(convert);
  if (sheet.footer !== undefined) yield [sheet.footer];
  if (shortenedCount > 0) {
    const texts = countOf(shortenedCount, "text");
    warnings.push(`${sheet.topic}: ${texts} cut to the 32,767 characters that a cell holds`);
  }
}

/**
 * XLSX writes a control character as `_x0001_`. hucre does that, but it neither protects text that
 * already has this form, nor handles the two noncharacters that XML forbids.
 */
function escaped(text: string): string {
  return text.replace(
    /_(?=x[\da-fA-F]{4})|[\ufffe\uffff]/g,
    (found) => `_x${found.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}_`,
  );
}

function sheetPathOf(number: number): string {
  return `xl/worksheets/sheet${number}.xml`;
}

function entryOf(entries: ReadonlyMap<string, ZipEntry>, path: string): ZipEntry {
  const entry = entries.get(path);
  assert(entry !== undefined, `the workbook has no ${path}`);
  return entry;
}
