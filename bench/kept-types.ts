/**
 * `npm run bench -- kept-types`: `plexo serve --log` beside a program with many kept types. `--quick` has
 * 100 types, and its results are not saved. `--publish` also replaces the table in bench/RESULTS.md.
 */
import { parseArgs } from "node:util";
import { keptTypesTitle, measure, tableHead } from "./kept-types/measure.ts";
import { machine } from "./machine.ts";
import { publishTable, tell } from "./results-file.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" }, publish: { type: "boolean" } },
});
const isQuick = values.quick === true;
const lines = [...tableHead];
for (const count of isQuick ? [100] : [100, 300, 1_000])
  lines.push(await measure(count, isQuick ? 3 : 12));
const text = [...lines, "", `Measured on ${machine}.`].join("\n");
await tell([{ title: keptTypesTitle, text }], { keeps: !isQuick });
if (values.publish) await publishTable("kept-types", text);
