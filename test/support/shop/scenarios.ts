/** What a seeded operator does to the shop while orders arrive, and what must hold afterwards. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { Random } from "../../../src/testing/random.ts";
import { failuresOf } from "./orders.js";
import { attemptsMax, type Program, Shop, stages } from "./shop.ts";

export interface Scale {
  readonly orderCount: number;
  /** How often the operator takes each action. */
  readonly roundCount: number;
}

type Action = (shop: Shop, random: Random) => Promise<unknown>;

const seed = Number(process.env["TEST_SEED"] ?? 1);
/** Short, so that the jobs of a killed worker come back soon. */
const shortAckWaitMs = 2_000;

const workerOf = (shop: Shop, random: Random): Program =>
  random.pick(shop.programs.filter(({ role }) => !role.startsWith("api")));

const replace =
  (signal: "SIGTERM" | "SIGKILL"): Action =>
  async (shop, random) => {
    const worker = workerOf(shop, random);
    await shop.end(worker, signal);
    await shop.start(worker.role, random.pick([1, 5, 20]));
  };

const add: Action = (shop, random) => shop.start(random.pick(stages), random.pick([1, 20]));

const pause: Action = async (shop, random) => {
  const { child } = workerOf(shop, random);
  child.kill("SIGSTOP");
  await sleep(1.5 * shortAckWaitMs);
  child.kill("SIGCONT");
};

const killServer: Action = async (shop, random) => {
  const server = random.pick(shop.servers);
  await server.stop("SIGKILL");
  await sleep(random.between(500, 3_000));
  await server.restart();
};

/** With clean restarts only, every job runs exactly as often as it fails, and once more. */
export async function expectSingleRuns({ orderCount, roundCount }: Scale): Promise<void> {
  const shop = await Shop.open(30_000);
  const restart = replace("SIGTERM");
  await operate(shop, numbers(orderCount), roundCount, [restart, restart, restart, add]);
  await shop.untilFinished();
  await Promise.all([...shop.programs].map((program) => shop.end(program, "SIGTERM")));
  const expected = new Map<string, number[]>();
  const shipped: number[] = [];
  for (const id of numbers(orderCount)) {
    const isShipped = stages.every((stage) => {
      const failures = failuresOf(stage, id);
      const runCount = failures === "permanent" ? 1 : Math.min(failures + 1, attemptsMax);
      expected.set(
        `${stage} ${id}`,
        numbers(runCount).map((index) => index + 1),
      );
      return failures !== "permanent" && failures < attemptsMax;
    });
    if (isShipped) shipped.push(id);
  }
  const runs = shop.runs();
  const wrong = [...expected].filter(
    ([job, attempts]) => runs.get(job)?.join() !== attempts.join(),
  );
  expect(wrong.map(([job]) => `${job}: attempts ${runs.get(job)?.join() ?? "none"}`)).toEqual([]);
  expect(shop.stored("shop.Shipment.json").toSorted((a, b) => a - b)).toEqual(shipped);
}

/** Whatever fails, every confirmed order ends with its shipment or a dead letter. */
export async function expectNoLoss({ orderCount, roundCount }: Scale): Promise<void> {
  const shop = await Shop.open(shortAckWaitMs);
  const ids = numbers(orderCount);
  const [kill, stop] = [replace("SIGKILL"), replace("SIGTERM")];
  const lastIds = ids.splice(-orderCount / 4);
  await operate(shop, ids, roundCount, [kill, kill, stop, pause, add, killServer]);
  await shop.untilFinished();

  // A worker with one slot hangs after a run of quick jobs.
  const hanging = await shop.start("billing", 1);
  const others = shop.programs.filter((each) => each !== hanging && each.role === "billing");
  await Promise.all(others.map((each) => shop.end(each, "SIGTERM")));
  await shop.order(lastIds.splice(0, 50));
  await shop.untilFinished();
  hanging.child.send({ hang: true });
  await shop.order(lastIds);
  await shop.start("billing", 20);
  await expect.poll(() => hanging.hung).toBeDefined();
  await shop.untilFinished(() => [hanging.hung]);
  await expect.poll(() => hanging.incidents.map(({ kind }) => kind)).toContain("slow-handler");
  await shop.end(hanging, "SIGKILL");
  await shop.untilFinished();

  expect(shop.confirmed.size).toBe(orderCount);
  // A dead letter must not stand in for a result. Crashes can use up the attempts of a job that fails once.
  const shipped = new Set(shop.stored("shop.Shipment.json"));
  const isHealthy = (id: number) => stages.every((stage) => failuresOf(stage, id) === 0);
  expect(numbers(orderCount).filter((id) => isHealthy(id) && !shipped.has(id))).toEqual([]);
}

/** Takes the actions in a random order, each in the middle of its share of the orders. */
async function operate(
  shop: Shop,
  ids: readonly number[],
  roundCount: number,
  actions: readonly Action[],
) {
  const random = new Random(seed);
  const pending = numbers(roundCount).flatMap(() => actions);
  const shareCount = Math.ceil(ids.length / pending.length);
  for (let from = 0; pending.length > 0; from += shareCount) {
    const [action] = pending.splice(random.below(pending.length), 1);
    const share = ids.slice(from, from + shareCount);
    await shop.order(share.splice(0, shareCount / 2));
    await Promise.all([shop.order(share), action(shop, random)]);
  }
}
