/**
 * `npm run bench -- curve`: an encrypted TCP pair, of plexo and of libzmq. With `--quick` the runs
 * are short.
 */
import process from "node:process";
import { machine } from "./machine.ts";
import { curveEntrants } from "./pair/entrants.ts";
import { runJob } from "./pair/run-job.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { throughput } from "./wire/throughput.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 7;
const scale = isQuick ? 0.25 : 1;
const sections: Section[] = [];
for (const payloadBytes of [64, 1024]) {
  const title = `TCP pair with CURVE, one way, ${payloadBytes} B`;
  sections.push({
    title,
    how: `Made by \`npm run bench -- curve\` on ${machine}, ${rounds} rounds. As the pair without it; both encrypt with XSalsa20-Poly1305, plexo by @noble/ciphers in JavaScript, zeromq by libsodium.`,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(curveEntrants, rounds, scale, (entrant, load) =>
      runJob(entrant, { scenario: "one way", payloadBytes, ...load }),
    ),
    targets: [{ ours: "plexo raw, CURVE", rival: "zeromq PAIR, CURVE" }],
  });
}
await tell(sections, { keeps: !isQuick });
