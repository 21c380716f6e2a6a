/** Makes named numbers cost a page no more than their digits. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { parseSync } from "rolldown/utils";

/**
 * Exports the numeric constants of internal modules, because rolldown inlines only exported constants.
 * esbuild would keep a variable for each of the others.
 * @param {string[]} entryPaths
 * @returns {import("rolldown").Plugin}
 */
export function inlineNumbers(entryPaths) {
  const publicPaths = new Set(entryPaths.map((path) => resolve(path)));
  for (const path of publicPaths) {
    const others = readFileSync(path, "utf8").match(/(?<=^export \* from ")\.[^"]+/gm) ?? [];
    for (const other of others) publicPaths.add(resolve(path, "..", other));
  }
  return {
    name: "inlined numbers",
    transform: {
      filter: { code: /^const \w+ = \d/m },
      handler: (code, path) => (publicPaths.has(resolve(path)) ? null : exportNumbers(code)),
    },
  };
}

/** @param {string} code A TypeScript module. */
function exportNumbers(code) {
  return parseSync("module.ts", code)
    .program.body.filter(({ start, end }) => /^const \w+ = \d/.test(code.slice(start, end)))
    .reduceRight((text, { start }) => `${text.slice(0, start)}export ${text.slice(start)}`, code);
}
