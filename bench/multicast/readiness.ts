/**
 * Measures how long a sender of many types waits until it knows that another process listens to each.
 */
import process from "node:process";
import { fileURLToPath } from "node:url";
import { freePort } from "../../test/support/free-port.ts";
import type { Section } from "../report.ts";
import { processesSideBySide } from "../side-by-side.ts";
import { runEnds } from "../wire/run-ends.ts";
import type { ReadyJob } from "./job.ts";

const program = {
  name: "multicast",
  command: [process.execPath, fileURLToPath(new URL("./end.js", import.meta.url))],
} as const;

export async function readinessSection(made: string, rounds: number): Promise<Section> {
  const rivals = [1, 100, 1_000].map((types) => ({
    name: types === 1 ? "1 type" : `${types.toLocaleString("en")} types`,
    run: () => readyMs(types),
  }));
  return {
    title: "Multicast, until types are ready",
    how: `${made} Two processes are on the network. At the same moment, one begins to react to all types, and the other waits with \`ready\` for one receiver of each. No type had an address before.`,
    unit: "ms",
    higherIsBetter: false,
    figures: await processesSideBySide(rivals, rounds),
    targets: [],
  };
}

async function readyMs(types: number): Promise<number> {
  const elapsedNs = await runEnds(program, async (start) => {
    const shared = { port: await freePort(), types };
    const jobs: readonly ReadyJob[] = [
      { role: "listener", ...shared },
      { role: "sender", ...shared },
    ];
    const ends = jobs.map(start);
    await Promise.all(ends.map((end) => end.next("listening")));
    for (const end of ends) end.begin();
  });
  return elapsedNs / 1e6;
}
