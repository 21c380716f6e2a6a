/** Every reader has the last confirmed write, after seeded writes and faults. See README.md. */
import process from "node:process";
import { describe, test, vi } from "vitest";
import { Random } from "../../../src/testing/random.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";
import { setUpPythonClient } from "../../support/set-up/python-client.ts";
import { Checker } from "./rounds/checker.ts";
import { History } from "./rounds/history.ts";
import { newKeysPerRound, Operator } from "./rounds/operator.ts";
import { type Plan, Site } from "./rounds/site.ts";

const firstSeed = Number(process.env["TEST_SEED"] ?? 1);
const roundCount = Number(process.env["TEST_ROUNDS"] ?? 12);

/** Each site starts empty and has its own seed, so that a failure is quickly repeated. */
const roundsPerSite = 6;
const shownActionsMax = 40;
// A site waits most of the time.
vi.setConfig({ maxConcurrency: 4, testTimeout: roundsPerSite * 120_000 });

const { file: natsServer } = await setUpNatsServer();
const { python } = await setUpPythonClient();

const sites = Array.from({ length: Math.ceil(roundCount / roundsPerSite) }, (_, index) => ({
  seed: firstSeed + index,
  count: Math.min(roundsPerSite, roundCount - index * roundsPerSite),
})).flatMap((site) => [
  { ...site, files: "with files" },
  { ...site, files: "without files" },
]);

describe.concurrent("every reader has the last confirmed write", () => {
  for (const { seed, count, files } of sites) {
    test(`seed ${seed}, ${files}`, async ({ expect }) => {
      const plan = { natsServer, python, hasFiles: files === "with files" };
      const { judgedCount, excusedCount } = await playRounds(plan, seed, count);
      process.stdout.write(
        `seed ${seed}, ${files}: ${judgedCount} judged, ${excusedCount} excused\n`,
      );
      expect(judgedCount).toBeGreaterThanOrEqual((count * newKeysPerRound) / 2);
    });
  }
});

async function playRounds(plan: Plan, seed: number, count: number): Promise<Checker> {
  const random = new Random(2 * seed + Number(plan.hasFiles));
  const history = new History();
  await using site = new Site(plan);
  await site.open(random.chance(1 / 2));
  const operator = new Operator(site, history, random);
  const checker = new Checker(site, history);
  for (let round = 1; round <= count; round++) {
    try {
      await operator.play(round);
      await checker.check(random.chance(1 / 2));
    } catch (cause) {
      const actions = history.actions.slice(-shownActionsMax).join("\n");
      const repeat = `TEST_SEED=${seed} TEST_ROUNDS=${round}`;
      throw new Error(`round ${round} has failed (${repeat}), after:\n${actions}`, { cause });
    }
  }
  return checker;
}
