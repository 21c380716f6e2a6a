/**
 * `npm run bench -- kept-types`: `plexo serve --log` beside a program with many kept types. `--quick` has
 * 100 types, and its results are not saved.
 */
import { parseArgs } from "node:util";
import { keptTypesTitle, measure, tableHead } from "./kept-types/measure.ts";
import { tell } from "./results-file.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const lines = [...tableHead];
for (const count of isQuick ? [100] : [100, 300, 1_000])
  lines.push(await measure(count, isQuick ? 3 : 12));
const text = lines.join("\n");
await tell([{ title: keptTypesTitle, text }], { keeps: !isQuick });
