/**
 * `npm run bench -- network`: what it costs programs to announce the types that they send and
 * subscribe to, and how soon an observer knows them. With `--quick` the runs are short, and their
 * results are not saved. `watched`, `crowd` or `message` runs only that part.
 */
import process from "node:process";
import { machine } from "./machine.ts";
import { messageSection } from "./network/messages.ts";
import { crowdSections, watchedSections } from "./network/watched.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";

const isQuick = process.argv.includes("--quick");
const made = `Made by \`npm run bench -- network\` on ${machine}, over loopback.`;

const parts: Readonly<Record<string, () => Promise<readonly Section[]>>> = {
  watched: () =>
    isQuick
      ? watchedSections(made, [2], { settleMs: 200, countMs: 500, counts: 1, looks: 1 })
      : watchedSections(made, [2, 40], { settleMs: 2_000, countMs: 3_000, counts: 2, looks: 3 }),
  crowd: () => crowdSections(made, isQuick ? 50 : 1_000, isQuick ? 1 : 3),
  message: async () => [await messageSection(made, isQuick ? 1 : 5, isQuick ? 0.1 : 1)],
};
const named = Object.keys(parts).filter((name) => process.argv.includes(name));
for (const [name, sections] of Object.entries(parts)) {
  if (named.length === 0 || named.includes(name)) await tell(await sections(), { keeps: !isQuick });
}
