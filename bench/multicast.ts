/**
 * `npm run bench -- multicast`: the multicast transport on the loopback interface of Linux.
 * Measures its throughput compared with pub/sub over TCP, the cost of idle
 * programs, and the time until many types are ready. `bytes` counts the bytes of a message between
 * network namespaces, beside a mesh and NATS; it needs root. With `--quick` the runs are short, and their
 * results are not saved. `throughput`, `bytes`, `quiet` or `ready` runs only that part.
 */
import process from "node:process";
import { machine } from "./machine.ts";
import { bytesSections } from "./multicast/bytes.ts";
import { readinessSection } from "./multicast/readiness.ts";
import { quietSections } from "./multicast-quiet/quiet.ts";
import { multicastEntrants } from "./pubsub/entrants.ts";
import { runJob } from "./pubsub/run-job.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { throughput } from "./wire/throughput.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const made = `Made by \`npm run bench -- multicast\` on ${machine}.`;

const parts: Readonly<Record<string, () => Promise<readonly Section[]>>> = {
  throughput: throughputSections,
  bytes: async () => {
    if (process.getuid?.() === 0) return await bytesSections(made, isQuick ? 1 : 3);
    console.log("Left out: bytes, which needs root.");
    return [];
  },
  quiet: () =>
    quietSections(made, {
      ...(isQuick ? { settleMs: 2_000, countMs: 5_000 } : { settleMs: 15_000, countMs: 20_000 }),
      rounds,
    }),
  ready: async () => [await readinessSection(`${made} ${rounds} rounds.`, rounds)],
};
const named = Object.keys(parts).filter((name) => process.argv.includes(name));
for (const [name, sections] of Object.entries(parts)) {
  if (named.length === 0 || named.includes(name)) await tell(await sections(), { keeps: !isQuick });
}

async function throughputSections(): Promise<readonly Section[]> {
  const sections: Section[] = [];
  for (const payloadBytes of [64, 1_024]) {
    for (const receivers of [1, 3]) {
      sections.push({
        title: `Multicast, ${receivers === 1 ? "1 receiver" : `${receivers} receivers`}, ${payloadBytes} B`,
        how: `${made} ${rounds} rounds. One sender, and each receiver in its own process, over loopback; the time is that of the slowest. Nothing is lost. "plexo raw" is pub/sub over TCP. Multicast has a rate limit, which includes headers: 100 Mbit/s by default. [Another table](#epgm-beside-libzmqs) compares its channels alone with libzmq's, at equal rates.`,
        unit: "messages/s",
        higherIsBetter: true,
        figures: await throughput(
          multicastEntrants(payloadBytes),
          rounds,
          isQuick ? 0.25 : 1,
          (entrant, load) =>
            runJob(entrant, { subscribers: 1, types: 1, payloadBytes, ...load }, receivers),
        ),
        targets: [{ ours: "plexo raw, multicast", rival: "plexo raw" }],
      });
    }
  }
  return sections;
}
