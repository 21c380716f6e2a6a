/** Exports a recording as spreadsheets: decodes it into a spool, and writes the files. */

import { checkDestinations, type StagedFile, Staging } from "../../io/staging.ts";
import { hasFunctions, wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { IsoTimes } from "../../util/text/iso-time.ts";
import type { Span } from "../file/periods.ts";
import { RecordedSchemas } from "../recorded-schemas.ts";
import { Catalog } from "./catalog.ts";
import { csvPathsOf } from "./names.ts";
import {
  type ExportOptions,
  type ExportResult,
  type ExportSource,
  type Settings,
  settingsOf,
} from "./options.ts";
import { type PassSettings, runPass } from "./pass.ts";
import { Progress } from "./progress.ts";
import { rollupChoiceOf, SplitRunError } from "./rollups.ts";
import type { Cell, Sheet } from "./row.ts";
import { selectionName } from "./selection.ts";
import { Spool } from "./spool.ts";
import { countOf } from "./table.ts";
import { Tabulator } from "./tabulator.ts";

/**
 * Writes a table for each type: the sheets of one XLSX file, or a CSV file each. Memory does not
 * grow with the number of messages. The files appear only when all are complete.
 *
 * @throws {UsageError} (rejects) if an option is invalid, a file exists, or there is nothing to export.
 * @throws {StoreError} (rejects) if a file cannot be written.
 */
export async function exportTables(
  source: ExportSource,
  options: ExportOptions,
): Promise<ExportResult> {
  if (!hasFunctions<ExportSource>(source, ["events"])) {
    throw wrongArgument("the source given to exportTables", source, "a Recording");
  }
  const settings = settingsOf(options);
  settings.signal?.throwIfAborted();
  if (settings.format === "xlsx") await checkDestinations([settings.path], settings.overwrite);
  const staging = await Staging.beside(settings.path);
  try {
    return await exportWithRollups(staging, source, settings);
  } finally {
    await staging.close();
  }
}

/** If runs are split, it starts again without the rollups of their parts, and then without any. */
async function exportWithRollups(
  staging: Staging,
  source: ExportSource,
  settings: Settings,
  excluded: readonly Span[] = [],
): Promise<ExportResult> {
  try {
    const rollups = rollupChoiceOf(source, settings, excluded);
    return await exportThrough(staging, source, { ...settings, rollups });
  } catch (error) {
    if (!(error instanceof SplitRunError)) throw error;
    return error.spans !== undefined && excluded.length === 0
      ? await exportWithRollups(staging, source, settings, error.spans)
      : await exportThrough(staging, source, settings);
  }
}

async function exportThrough(
  staging: Staging,
  source: ExportSource,
  settings: PassSettings,
): Promise<ExportResult> {
  const catalog = new Catalog();
  const schemas = new RecordedSchemas();
  const scan = new Progress(settings, "scan");
  const first = await staging.create();
  let tabulator = new Tabulator(settings, catalog, new Spool(first));
  await runPass(source, settings, tabulator, scan, schemas, catalog);
  await checkDestinations(
    pathsOf(tabulator.selection ? [selectionName] : [...tabulator.tables.keys()].sort(), settings),
    settings.overwrite,
  );

  const decoding = new Progress(settings, "decode", scan.count);
  if (tabulator.senders.areOutdated || schemas.areOutdated) {
    await first.remove();
    tabulator = new Tabulator(settings, catalog, new Spool(await staging.create()));
    await runPass(source, settings, tabulator, decoding, new RecordedSchemas(schemas));
  } else {
    decoding.advance(scan.count);
    await decoding.report();
  }

  const tables = [...tabulator.tables.values()].sort((one, other) =>
    one.topic < other.topic ? -1 : 1,
  );
  const warnings = tables.flatMap((table) => table.warnings);
  for (const name of settings.by) {
    if (tables.some(({ fields }) => fields.columnsOf(name).length > 0)) continue;
    warnings.push(`no message has the field ${JSON.stringify(name)}, so it splits no rows`);
  }
  const { unassignedLosses, selection } = tabulator;
  warnings.push(...(selection?.warnings ?? []));
  for (const [reason, count] of unassignedLosses) {
    const messages = count > 0 ? countOf(count, "message") : "messages";
    warnings.push(`${messages} of unknown types lost: ${reason}`);
  }
  const sheets = (selection ? [selection] : tables).map((table) => table.toSheet(settings));
  const files = await writeFiles(staging, sheets, settings, warnings);
  await staging.publish(files, settings.overwrite);
  return {
    paths: [...files.keys()],
    tables: sheets.map(({ topic, rowCount }) => ({ topic, rowCount })),
    messageCount: decoding.count,
    undecodedCount: sumOf(tables.map((table) => table.undecodedCount)),
    lostCount: sumOf([...tables.map((table) => table.lostCount), ...unassignedLosses.values()]),
    warnings,
  };
}

/** Returns the finished files by their destinations. */
async function writeFiles(
  staging: Staging,
  sheets: readonly Sheet[],
  settings: Settings,
  warnings: string[],
): Promise<ReadonlyMap<string, StagedFile>> {
  const progress = new Progress(settings, "write", sumOf(sheets.map((sheet) => sheet.rowCount)));
  const watched = sheets.map((sheet) => ({
    ...sheet,
    async *batches() {
      for await (const rows of sheet.batches()) {
        yield rows;
        progress.advance(rows.length);
        await progress.report();
      }
    },
  }));
  const topics = sheets.map(({ topic }) => topic);
  const files = new Map<string, StagedFile>();
  for (const [index, path] of pathsOf(topics, settings).entries()) {
    const file = await staging.create();
    if (settings.format === "xlsx") {
      const { writeWorkbook } = await import("./xlsx.ts");
      await writeWorkbook(watched, file, { staging, warnings });
    } else {
      // "as": there is a path for each sheet.
      await writeCsv(watched[index] as Sheet, file, settings);
    }
    await file.finish();
    files.set(path, file);
  }
  settings.signal?.throwIfAborted();
  return files;
}

function pathsOf(topics: readonly string[], settings: Settings): readonly string[] {
  if (topics.length === 0) {
    throw new UsageError("there is nothing to export: no message has these topics and times");
  }
  return settings.format === "xlsx" ? [settings.path] : csvPathsOf(settings.path, topics);
}

function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** Quotes do not stop a spreadsheet from evaluating text. The full-width forms count in Japan. */
const formulaStart = /^(?!-\d+$)\s*[-=+@＝＋－＠]/;
/** Read with the wrong separator, a cell also starts within a text. A negative number is harmless. */
const innerFormulaStart = /[,;|\t\r\n](?="*(?:[=+@]|-(?![\d.]+(?:e[-+]\d+)?(?:[,;|\]}\r\n]|$))))/g;

/** Most texts have no character that needs a second look. */
const plainText = /^\w[\w .:/-]*$/;

/** Writes a table as CSV: RFC 4180, in UTF-8 with the byte order mark that Excel needs. */
async function writeCsv(sheet: Sheet, file: StagedFile, settings: Settings): Promise<void> {
  const { separator, decimalComma } = settings;
  const utf8 = new TextEncoder();
  const times = new IsoTimes(" ");
  const decimal = (text: string): string => (decimalComma ? text.replace(".", ",") : text);
  const textOf = (cell: Cell, column: number): string => {
    if (typeof cell === "string") return quoted(cell);
    if (typeof cell === "number") return decimal(column === 0 ? times.format(cell) : String(cell));
    return cell === null ? "" : cell ? "TRUE" : "FALSE";
  };
  let text = `\ufeff${sheet.headings.map(quoted).join(separator)}\r\n`;
  for await (const rows of sheet.batches()) {
    for (const row of rows) text += `${row.map(textOf).join(separator)}\r\n`;
    if (text.length < 2 ** 18) continue;
    await file.append(utf8.encode(text));
    text = "";
  }
  await file.append(utf8.encode(text));
}

function quoted(text: string): string {
  if (plainText.test(text)) return `"${text}"`;
  // Some readers skip a NUL, and would then find a formula behind it.
  const inert = text.replaceAll("\0", "\ufffd").replace(innerFormulaStart, "$&'");
  return `"${formulaStart.test(inert) ? "'" : ""}${inert.replaceAll('"', '""')}"`;
}
