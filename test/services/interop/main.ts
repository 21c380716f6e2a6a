/**
 * Tests plexo with foreign peers: sets up the peers, runs all cases, and prints the results as a table.
 * A peer that is not available is omitted with its cases; in CI that is a failure.
 *
 * Arguments select cases. Each one must be part of a case's name or of its column in the table:
 * `rust surplus`. `--quick` selects the cases for CI: it leaves out those between two foreign peers,
 * repeated variations, and most cases in network namespaces. With `--set-up` the peers are
 * only set up.
 */
import { availableParallelism } from "node:os";
import process from "node:process";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";
import { setUpOriginal, setUpOriginalWithEpgm } from "../../support/set-up/original.ts";
import { setUpPyzmq } from "../../support/set-up/pyzmq.ts";
import { conversationCasesOf } from "./conversation/cases.ts";
import { epgmCasesOf } from "./epgm/cases.ts";
import { setUpEpgmTools } from "./epgm/tools.ts";
import { casesOf, nameOf } from "./interop-case.ts";
import { keptCasesOf } from "./kept/cases.ts";
import { keptVersionCasesOf } from "./kept/versions.ts";
import { multicastCasesOf } from "./multicast/cases.ts";
import { newPublisherCasesOf } from "./multicast/new-publisher.ts";
import { reachCasesOf } from "./multicast/reach.ts";
import { ours } from "./ours.ts";
import type { Peer } from "./peer.ts";
import { placeCases } from "./places/cases.ts";
import { type Played, playAll } from "./play-all.ts";
import type { Playable } from "./playable.ts";
import { podpingCasesOf } from "./podping/cases.ts";
import { pythonCasesOf } from "./python/cases.ts";
import { quickstartCases } from "./quickstart/cases.ts";
import { requestCasesOf } from "./requests/cases.ts";
import { type InteropScene, nameOf as nameOfScene } from "./scenes/scene.ts";
import { scenesOf } from "./scenes/scenes.ts";
import { Stage } from "./scenes/stage.ts";
import { quickSelectionOf } from "./selection.ts";
import { peerInPython } from "./set-up/in-python.ts";
import { setUpPrevious } from "./set-up/previous.ts";
import { setUpRust } from "./set-up/rust.ts";
import { legendOf, tablesOf } from "./table.ts";

/** Run one after the other, because they may all install system packages. */
const setUps = {
  original: async () => peerInPython("original", await setUpOriginal()),
  pyzmq: async () => peerInPython("pyzmq", await setUpPyzmq(), "envelopes packed by hand"),
  rust: setUpRust,
};
// Most of the time, cases wait for a program to start, for a connection, or for libzmq to repeat what was lost.
const casesAtOnceMax = 2 * availableParallelism();
// Each has up to six programs, which wait for heartbeats. Their times are shown.
const multicastCasesAtOnceMax = availableParallelism();
// A storm keeps two programs busy for a moment. Most of the time, its scene waits for silence.
const stormsAtOnceMax = availableParallelism();

const options = ["--quick", "--set-up"];
const words = process.argv.slice(2).filter((each) => !options.includes(each));
const isQuick = process.argv.includes("--quick");

const startedMs = performance.now();
const peers: Peer[] = [ours, setUpPrevious()];
const missing: CaseResult[] = [];
for (const [name, setUp] of Object.entries(setUps)) {
  const peer = await unlessMissing(name, setUp);
  if (peer !== undefined) peers.push(peer);
}
const servers = {
  nats: await unlessMissing("nats", setUpNatsServer),
  mosquitto: await unlessMissing("mosquitto", setUpMosquitto),
};
const epgmTools = await unlessMissing("epgm", setUpEpgmTools);
const originalWithEpgm =
  epgmTools && (await unlessMissing("multicast", () => setUpOriginalWithEpgm(epgmTools.python)));
for (const { name, description } of peers) console.log(`${name.padEnd(12)}  ${description}`);
if (epgmTools !== undefined) console.log(`epgm          ${epgmTools.description}`);
if (originalWithEpgm !== undefined) console.log(`multicast     ${originalWithEpgm.description}`);
for (const { name, detail } of missing) console.log(`\nleft out: ${name}: ${detail}`);

if (process.argv.includes("--set-up"))
  process.exit(missing.length > 0 && peersArePromised() ? 1 : 0);
const isWanted = (name: string): boolean => words.every((word) => name.includes(word));
const cases = (isQuick ? quickSelectionOf(casesOf(peers)) : casesOf(peers)).filter((each) =>
  isWanted(`${each.plot.column}; ${nameOf(each)}`),
);
const allScenes = scenesOf(peers)
  .filter(({ isStorm }) => !isQuick || !isStorm)
  .filter((each) => isWanted(nameOfScene(each)));
const scenes = allScenes.filter(({ isStorm }) => !isStorm);
const storms = allScenes.filter(({ isStorm }) => isStorm);
const exampleCases = [
  ...quickstartCases,
  ...conversationCasesOf(peers),
  ...podpingCasesOf(peers),
  ...pythonCasesOf(peers),
  ...keptCasesOf(peers),
  ...keptVersionCasesOf(servers),
  ...requestCasesOf(servers, isQuick),
].filter(({ name }) => isWanted(name));
const epgmCases = (
  epgmTools === undefined || isQuick ? [] : [...epgmCasesOf(epgmTools), ...placeCases]
).filter(({ name }) => isWanted(name));
const multicastCases = (
  epgmTools === undefined
    ? []
    : [
        ...newPublisherCasesOf(originalWithEpgm?.python),
        ...reachCasesOf(originalWithEpgm?.python),
        ...(isQuick ? [] : multicastCasesOf(originalWithEpgm?.python)),
      ]
).filter(({ name }) => isWanted(name));
console.log(
  `\n${cases.length} cases, ${allScenes.length} scenes, ${exampleCases.length} cases of examples, ` +
    `${epgmCases.length} of EPGM and places, ${multicastCases.length} of multicast, ` +
    `set up in ${secondsSince(startedMs)} s`,
);
const results = await playAll(
  [
    ...cases.map((each) => ({ name: nameOf(each), play: () => each.plot.play(each.setting) })),
    ...scenes.map(playableOf),
    ...exampleCases,
  ],
  casesAtOnceMax,
);
const stormResults = await playAll(storms.map(playableOf), stormsAtOnceMax);
const epgmResults = await playAll(epgmCases, casesAtOnceMax);
const multicastResults = await playAll(multicastCases, multicastCasesAtOnceMax);
const outcomes = cases.map((each, index) => ({ case: each, ok: results[index]?.ok ?? false }));
for (const line of [...tablesOf(outcomes), "", ...legendOf(outcomes)]) console.log(line);
list("scenes", [...results.slice(cases.length, cases.length + scenes.length), ...stormResults]);
list("examples", results.slice(cases.length + scenes.length));
list("EPGM and places", epgmResults);
list("multicast", multicastResults);

const reported = [
  ...results,
  ...stormResults,
  ...epgmResults,
  ...multicastResults,
  ...(peersArePromised() ? missing : []),
];
writeCaseReport(reported);
const failedCount = reported.filter(({ ok }) => !ok).length;
if (reported.length === 0) console.log(`\nnothing has all of these words: ${words.join(" ")}`);
console.log(`\nA cell has the number of cases that passed. All took ${secondsSince(startedMs)} s.`);
console.log(`${reported.length - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount === 0 && reported.length > 0 ? 0 : 1;

/** The result of `setUp`; undefined if the peer is missing, which is recorded. */
async function unlessMissing<Found>(
  name: string,
  setUp: () => Promise<Found>,
): Promise<Found | undefined> {
  try {
    return await setUp();
  } catch (error) {
    if (!(error instanceof MissingPeer)) throw error;
    missing.push({ name, ok: false, detail: error.message });
    return undefined;
  }
}

function list(title: string, played: readonly Played[]): void {
  if (played.length > 0) console.log(`\n${title}:`);
  for (const { name, ok, measured } of played) {
    const remark = measured === undefined ? "" : ` (${measured})`;
    console.log(`${ok ? "passed" : "FAILED"}  ${name}${remark}`);
  }
}

function playableOf(scene: InteropScene): Playable {
  return {
    name: nameOfScene(scene),
    play: async () => {
      await using stage = new Stage(peers);
      return await scene.play(stage);
    },
  };
}

function secondsSince(sinceMs: number): string {
  return ((performance.now() - sinceMs) / 1000).toFixed(1);
}
