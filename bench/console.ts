/**
 * `npm run bench -- console`: the real `plexo console` with Chromium, on a busy network. It needs
 * Linux. `start`, `load`, `kept`, `million` or `month` runs one part. The load lasts a minute, or `--minutes 10`.
 * With `--quick` the runs are short, and their results are not saved.
 */
import { parseArgs } from "node:util";
import { launch } from "../test/services/browsers/launch.ts";
import { keptAgainstPlain } from "./console/kept.ts";
import { underLoad } from "./console/load.ts";
import { millionPoints } from "./console/million.ts";
import { monthOfReadings } from "./console/month.ts";
import { starting } from "./console/start.ts";
import { machine } from "./machine.ts";
import { tell } from "./results-file.ts";

const { values, positionals } = parseArgs({
  options: {
    quick: { type: "boolean" },
    minutes: { type: "string" },
  },
  allowPositionals: true,
});
const isQuick = values.quick === true;
const minutes = Number(values.minutes ?? (isQuick ? 0.1 : 1));
if (!(minutes > 0)) throw new Error(`--minutes needs a positive number, not ${values.minutes}`);
const parts = new Map(
  Object.entries({
    start: starting,
    load: underLoad,
    kept: keptAgainstPlain,
    million: millionPoints,
    month: monthOfReadings,
  }),
);

const { browser, close } = await launch("chromium");
try {
  console.log(
    `Made by \`npm run bench -- console\` on ${machine}, with ${await browser.version()}.\n`,
  );
  for (const name of positionals.length > 0 ? positionals : parts.keys()) {
    const run = parts.get(name);
    if (run === undefined) throw new Error(`the parts are ${[...parts.keys()].join(", ")}`);
    await tell([await run({ browser, isQuick, durationMs: minutes * 60_000 })], {
      keeps: !isQuick,
    });
  }
} finally {
  await close();
}
