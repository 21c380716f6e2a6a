/** Finds code in the manual, for tests that run it as printed. */
import { readFileSync } from "node:fs";

/** The code blocks of `page`, in one language or in all. */
export function blocksOf(page: string, language?: string): string[] {
  return [...readFileSync(page, "utf8").matchAll(/^```(\w+)\n(.*?)^```/gms)]
    .filter(([, name]) => language === undefined || name === language)
    .map(([, , code = ""]) => code);
}

/** The first code block of `page` that contains `text`. */
export function blockWith(page: string, text: string): string {
  const block = blocksOf(page).find((code) => code.includes(text));
  if (block === undefined) throw new Error(`${page} has no code block with ${text}`);
  return block;
}
