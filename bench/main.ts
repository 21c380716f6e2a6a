/**
 * `npm run bench`: runs the main benchmarks. `npm run bench -- types start-up` runs only the named
 * ones. With `--quick` the runs are short, and their results are not saved.
 */
import process from "node:process";
import { peersArePromised } from "../test/support/set-up/missing-peer.ts";
import { codecSections } from "./codec.ts";
import { coldStartSections } from "./cold-start.ts";
import { formatTables } from "./formats.ts";
import { inprocSections } from "./inproc.ts";
import { machine } from "./machine.ts";
import { pairSections } from "./pair.ts";
import { setUpPeers } from "./peers.ts";
import { pubSubSections } from "./pubsub.ts";
import { quickstartSections } from "./quickstart.ts";
import { type Result, tell } from "./results-file.ts";
import { startUpSections } from "./start-up.ts";
import { typesSections } from "./types.ts";

const quick = process.argv.includes("--quick");
const rounds = quick ? 1 : 7;
const inprocRounds = quick ? 1 : 15;
const scale = quick ? 0.05 : 1;
const quickNote =
  "With `--quick`, each warm-up and each run has a twentieth of its messages, so much of the code is not " +
  "compiled yet: the ratios are those of cold code, and say nothing about the targets.";

await using peers = await setUpPeers();
/** The benchmarks by name. */
const benches: Readonly<Record<string, () => Promise<readonly Result[]>>> = {
  quickstart: () => quickstartSections(peers, rounds, scale),
  "in-process": () => inprocSections(inprocRounds, 5_000_000 * scale),
  types: () => typesSections(rounds, 2_000_000 * scale),
  codec: () => codecSections(rounds, 500_000 * scale),
  formats: () => formatTables(rounds, scale),
  pair: () => pairSections(peers, rounds, scale),
  "pub-sub": () => pubSubSections(peers, rounds, scale),
  "start-up": () => startUpSections(rounds),
  "cold-start": () => coldStartSections(rounds),
};
const named = process.argv.slice(2).filter((argument) => !argument.startsWith("--"));
const unknown = named.filter((name) => benches[name] === undefined);
if (unknown.length > 0) {
  throw new Error(
    `no bench is called ${unknown.join(" or ")}; there are ${Object.keys(benches).join(", ")}`,
  );
}

for (const [name, bench] of Object.entries(benches)) {
  if (named.length === 0 || named.includes(name)) await tell(await bench(), { keeps: !quick });
}
await tell([{ title: "Peers", text: peers.descriptions.join("; ") }], { keeps: !quick });
console.log(`${machine}; medians of ${rounds} alternating rounds (${inprocRounds} in-process).`);
if (quick) console.log(quickNote);
for (const peer of peers.leftOut) console.log(`Left out: ${peer}.`);
if (peers.leftOut.length > 0 && peersArePromised()) process.exitCode = 1;
