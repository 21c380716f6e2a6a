/** LibreOffice converts the exports to flat OpenDocument XML, which shows the type of each cell. */
import { readFileSync } from "node:fs";
import { join, parse } from "node:path";
import { pathToFileURL } from "node:url";
import { newDirectory } from "../../support/exports.ts";
import { run } from "../../support/set-up/process.ts";

type Cell = string | number | boolean | null | { date: string } | { formula: string };

export async function convert(path: string, csvFilter?: string): Promise<string> {
  const directory = newDirectory();
  const profile = `-env:UserInstallation=${pathToFileURL(join(directory, "profile")).href}`;
  const filter = csvFilter === undefined ? [] : [`--infilter=CSV:${csvFilter}`];
  const args = [profile, "--headless", ...filter, "--convert-to", "fods", "--outdir", directory];
  await run("soffice", [...args, path]);
  return readFileSync(join(directory, `${parse(path).name}.fods`), "utf8");
}

export async function readBack(
  path: string,
  csvFilter?: string,
): Promise<Record<string, Cell[][]>> {
  const xml = await convert(path, csvFilter);
  const tables = xml.matchAll(/<table:table table:name="(.*?)"(.*?)<\/table:table>/gs);
  return Object.fromEntries([...tables].map(([, name = "", body = ""]) => [name, rowsOf(body)]));
}

function rowsOf(table: string): Cell[][] {
  const rows = [...table.matchAll(/<table:table-row.*?<\/table:table-row>/gs)].map(([row]) => {
    const found = row.matchAll(/<table:table-cell([^>]*?)(?:\/>|>(.*?)<\/table:table-cell>)/gs);
    const cells = [...found].flatMap(([, attributes = "", body = ""]) => {
      const count = Number(/columns-repeated="(\d+)"/.exec(attributes)?.[1] ?? 1);
      return new Array<Cell>(count).fill(cellOf(attributes, body));
    });
    return cells.slice(0, cells.findLastIndex((cell) => cell !== null) + 1);
  });
  return rows.filter((cells) => cells.length > 0);
}

function cellOf(attributes: string, body: string): Cell {
  const get = (name: string) => new RegExp(` ${name}="(.*?)"`).exec(attributes)?.[1];
  const [formula, date] = [get("table:formula"), get("office:date-value")];
  const type = get("office:value-type");
  // LibreOffice stores a boolean cell in this form.
  if (formula === "of:=TRUE()") return true;
  if (formula !== undefined) return { formula };
  if (date !== undefined) return { date };
  if (type !== "string") return type === undefined ? null : Number(get("office:value"));
  const entities = { lt: "<", gt: ">", quot: '"', apos: "'", amp: "&" };
  return [...body.matchAll(/<text:p>(.*?)<\/text:p>/gs)]
    .map(([, text = ""]) => text.replaceAll("<text:s/>", " "))
    .join("\n")
    .replace(/&(\w+);/g, (_, name: keyof typeof entities) => entities[name]);
}
