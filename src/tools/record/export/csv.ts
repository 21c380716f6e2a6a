/** Writes a table as CSV: RFC 4180, in UTF-8 with the byte order mark that Excel needs. */
import type { StagedFile } from "../../../io/staging.ts";
import type { Settings } from "./options.ts";
import type { Cell, Sheet } from "./row.ts";

/** Quotes do not stop a spreadsheet from evaluating text. The full-width forms count in Japan. */
const formulaStart = /^(?!-\d+$)\s*[-=+@＝＋－＠]/;
/** Read with the wrong separator, a cell also starts within a text. A negative number is harmless. */
const innerFormulaStart = /[,;|\t\r\n](?="*(?:[=+@]|-(?![\d.]+(?:e[-+]\d+)?(?:[,;|\]}\r\n]|$))))/g;

export async function writeCsv(sheet: Sheet, file: StagedFile, settings: Settings): Promise<void> {
  const { separator, decimalComma } = settings;
  const utf8 = new TextEncoder();
  const decimal = (text: string): string => (decimalComma ? text.replace(".", ",") : text);
  const textOf = (cell: Cell, column: number): string => {
    if (typeof cell === "string") return quoted(cell);
    if (typeof cell === "number") return decimal(column === 0 ? timeOf(cell) : String(cell));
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

function timeOf(clockMs: number): string {
  return new Date(clockMs).toISOString().slice(0, -1).replace("T", " ");
}

function quoted(text: string): string {
  // Some readers skip a NUL, and would then find a formula behind it.
  const inert = text.replaceAll("\0", "\ufffd").replace(innerFormulaStart, "$&'");
  return `"${formulaStart.test(inert) ? "'" : ""}${inert.replaceAll('"', '""')}"`;
}
