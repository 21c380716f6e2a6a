/** Takes a log through each kind of outage. Sleeps only set the length of an outage. */
import { setTimeout as sleep } from "node:timers/promises";
import type { TestContext } from "vitest";
import {
  exportLog,
  missingReadings,
  mistimedReadings,
  repeatedReadings,
  reportedLosses,
  type Tables,
  wrongMeans,
} from "./exported.ts";
import { type Counts, Installation, type Route } from "./installation.ts";

interface Durations {
  /** A short drop delays messages in their queues, and a long one ends the connections. */
  readonly linkDropsMs: readonly number[];
  readonly restartMs: number;
  /** How long `serve` runs with `--flush-every 1m` before it is killed. */
  readonly untilKillMs: number;
}

/** Less than half of the payloads of the sensors' bursts. */
const partOfBurstBytes = 450_000;
const exportPolling = { interval: 3_000 };

export async function expectLogSurvivesOutages(
  context: TestContext,
  route: Route,
  durations: Durations,
): Promise<void> {
  const installation = await Installation.open(context, route);
  let serve = await installation.startServe("--flush-every", "1m");
  installation.startSensor("cellar");
  installation.startSensor("shed");
  await installation.receivesLive();

  for (const dropMs of durations.linkDropsMs) {
    await installation.dropLink();
    await sleep(dropMs);
    await installation.restoreLink();
    await installation.receivesLive();
  }

  await serve.end("SIGTERM");
  await sleep(durations.restartMs);
  serve = await installation.startServe("--flush-every", "1m");
  await installation.receivesLive();
  await sleep(durations.untilKillMs);
  await serve.end("SIGKILL");

  await killWhileCatchingUp(context, installation);
  serve = await installation.startServe();
  await installation.receivesLive();
  const counts = await expectLogCatchesUp(context, installation);
  await serve.end("SIGTERM");
  await expectExactLog(context, installation, counts);
}

/** The link stalls in the middle of a large backlog, so that the kill cannot come too late. */
async function killWhileCatchingUp(
  { expect }: TestContext,
  installation: Installation,
): Promise<void> {
  const counts = await installation.commandSensors("burst");
  const missing = async () => missingReadings(await exportLog(installation.folder), counts);
  const missingBefore = await missing();
  await installation.setQuota(partOfBurstBytes);
  const serve = await installation.startServe();
  await expect
    .poll(missing, { ...exportPolling, message: "the log begins to catch up" })
    .not.toEqual(missingBefore);
  await installation.exceedsQuota();
  await serve.end("SIGKILL");
  expect(await missing(), "the kill has interrupted the catch-up").not.toEqual([]);
  await installation.removeQuota();
}

/** Stops the sensors' readings, and waits until the log has them all. */
export async function expectLogCatchesUp(
  { expect }: TestContext,
  installation: Installation,
): Promise<Counts> {
  const { folder } = installation;
  const counts = await installation.commandSensors("stop");
  await expect
    .poll(async () => missingReadings(await exportLog(folder), counts), exportPolling)
    .toEqual([]);
  return counts;
}

/** @returns The exported readings. */
export async function expectExactLog(
  { expect }: TestContext,
  { folder, clockStepMs }: Installation,
  counts: Counts,
): Promise<Tables> {
  const readings = await exportLog(folder);
  expect({
    missing: missingReadings(readings, counts),
    repeated: repeatedReadings(readings, counts),
    mistimed: mistimedReadings(readings, counts, clockStepMs),
    losses: reportedLosses(readings),
    wrongMeans: wrongMeans(readings, await exportLog(folder, "--every", "1m")),
  }).toEqual({ missing: [], repeated: [], mistimed: [], losses: [], wrongMeans: [] });
  return readings;
}
