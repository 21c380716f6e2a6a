/** Finds code in the manual, for tests that run it as printed. */
import { readFileSync } from "node:fs";

/** The first code block of `page` that contains `text`. */
export function blockWith(page: string, text: string): string {
  const blocks = readFileSync(page, "utf8").matchAll(/^```\w+\n(.*?)^```/gms);
  const block = Array.from(blocks, ([, code = ""]) => code).find((code) => code.includes(text));
  if (block === undefined) throw new Error(`${page} has no code block with ${text}`);
  return block;
}
