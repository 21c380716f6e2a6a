/**
 * `npm run bench -- soak`: ten million messages, then 1,000 reconnects, over a pair and over
 * pub/sub. Prints the memory and the handles in use at the start, in the middle and at the end of
 * each part. Fails if they grow, or if a message was neither received nor counted as dropped.
 * `--quick` runs half as much.
 */
import process from "node:process";
import { type Transport, transports } from "./soak/ends.ts";
import { SoakLink } from "./soak/link.ts";
import { type Course, growthsOf, renderCourse, takeMemory } from "./soak/memory.ts";

const scale = process.argv.includes("--quick") ? 0.5 : 1;

const problems: string[] = [];
// "as": the keys of `transports` are the members of `Transport`.
for (const transport of Object.keys(transports) as Transport[]) {
  problems.push(...(await soak(transport)));
}
for (const problem of problems) console.log(`failed: ${problem}`);
process.exitCode = problems.length === 0 ? 0 : 1;

/** Returns the problems that were found; empty if there are none. */
async function soak(transport: Transport): Promise<readonly string[]> {
  await using link = await SoakLink.open(transport);
  const courses = [
    await courseOf(`messages over ${transport}`, 10_000_000 * scale, (count) => link.send(count)),
    await courseOf(`reconnects of ${transport}`, 1_000 * scale, (count) => link.reconnect(count)),
  ];
  const { sent, received, dropped } = link;
  console.log(`${sent} messages sent, ${received} received, ${dropped} counted as dropped\n`);
  const lost = sent - received;
  // A message that was counted as dropped when the connection broke may have arrived nevertheless.
  const isCounted = lost >= 0 && lost <= dropped;
  return [
    ...courses.flatMap(growthsOf),
    ...(isCounted ? [] : [`${transport}: ${lost} messages lost, ${dropped} counted`]),
  ];
}

/** Runs a part of the soak, after a warm-up of a quarter as much, by which all code is compiled. */
async function courseOf(
  unit: string,
  count: number,
  run: (count: number) => Promise<void>,
): Promise<Course> {
  await run(count / 4);
  const start = takeMemory();
  await run(count / 2);
  const middle = takeMemory();
  await run(count / 2);
  const course = {
    scale,
    what: `${count.toLocaleString("en")} ${unit}`,
    start,
    middle,
    end: takeMemory(),
  };
  console.log(renderCourse(course));
  return course;
}
