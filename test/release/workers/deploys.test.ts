/** Ordinary deploys of a service. Every job must have exactly one result in the stream. */
import { rmSync, writeFileSync } from "node:fs";
import { NatsGanglion } from "plexo/nats";
import { expect, onTestFinished, test } from "vitest";
import { Site } from "./site.ts";

const letters = "dead-letter.SHOP.shop.Order.json";
const orders = { subscriptions: ["Order"] };
const firstVersions = [
  ["this version", false],
  ["0.5", true],
] as const;

async function consumerOf({ manager }: Site) {
  const all = await manager.consumers.list("SHOP").next();
  return all.find(({ name }) => name.startsWith("billing_shop_Order"));
}

test.each(firstVersions)(
  "a service of %s adds, widens, narrows and removes subscriptions, and runs each job once",
  async (_, isReleased) => {
    const site = await Site.open();
    let worker = await site.deploy({ name: "first", isReleased, ...orders });
    const ids = await site.store("Order", 100);
    await expect.poll(() => site.done()).toEqual(ids);
    const both = ["Order", "Refund"];
    for (const { types, ...build } of [
      { name: "added", subscriptions: both, types: both },
      { name: "widened", subscriptions: ["shop.>"], types: [...both, "Voucher"] },
      { name: "narrowed", subscriptions: ["Order", "Voucher"], types: ["Order", "Voucher"] },
      { name: "removed", subscriptions: ["Voucher"], types: ["Voucher"] },
    ]) {
      // The API is deployed first. Its jobs reach the old worker, then none, and then the new one.
      const store = async () => {
        for (const type of types.toReversed()) ids.push(...(await site.store(type, 50)));
      };
      await store();
      await worker.stop();
      await store();
      worker = await site.deploy(build);
      await store();
      await expect.poll(() => site.done(), { message: build.name }).toEqual(ids);
      // The operator removes the replaced consumers, as the incidents and the guide say.
      for (const name of new Set(worker.incidents.join(" ").match(/(?<=consumer rm SHOP )\S+/g))) {
        await site.manager.consumers.delete("SHOP", name);
      }
    }
    await worker.stop();
    expect(await site.done()).toEqual(ids);
  },
);

test("a rollback to a consumer that was left behind skips no job, and warns of the repeats", async () => {
  const site = await Site.open();
  await (await site.deploy({ name: "first", ...orders })).stop();
  const widened = await site.deploy({ name: "widened", subscriptions: ["shop.>"] });
  const ids = await site.store("Order", 50);
  await expect.poll(() => site.done()).toEqual(ids);
  await widened.stop();
  ids.push(...(await site.store("Order", 50)));
  const { incidents } = await site.deploy({ name: "rolled back", ...orders });
  await expect.poll(() => incidents.join()).toContain("shop.> has already run");
  await expect.poll(async () => [...new Set(await site.done())]).toEqual(ids);
});

test("a logger that subscribes first takes no waiting order from its handler", async () => {
  const site = await Site.open();
  await (await site.deploy({ name: "first", ...orders })).stop();
  const ids: number[] = [];
  for (const name of ["with a logger", "restarted"]) {
    ids.push(...(await site.store("Order", 100)));
    const worker = await site.deploy({ name, subscriptions: ["shop.>", "Order"] });
    await expect.poll(() => site.done(({ handler }) => handler === "Order")).toEqual(ids);
    await expect.poll(() => site.done(({ handler }) => handler === "shop.>")).toEqual(ids);
    await worker.stop();
  }
});

test("orders with a new enum value outlast the worker that refuses them", async () => {
  const site = await Site.open();
  const stream = { attemptsMax: 100, retryDelaysMs: [2_000] };
  const old = await site.deploy({ name: "old", stream, ...orders });
  const ids = await site.store("Order", 100, "wallet");
  const known = await site.store("Order", 100);
  await expect.poll(() => site.done()).toEqual(known);
  await site.deploy({ name: "new", methods: ["card", "bank", "wallet"], stream, ...orders });
  ids.push(...known, ...(await site.store("Order", 100, "wallet")));
  await old.stop();
  await expect.poll(() => site.done()).toEqual(ids);
  expect(await site.countOf(letters)).toBe(0);
});

test("5,000 failing orders hold up no others, and run once the bank is back", async () => {
  const site = await Site.open();
  const build = { stream: { attemptsMax: 100, retryDelaysMs: [20_000] }, ...orders };
  // The consumer begins with the limits of 0.5.
  await (await site.deploy({ name: "old", isReleased: true, ...build })).stop();
  writeFileSync(site.outagePath, "");
  const first = await site.deploy({ name: "first", ...build });
  const failing = await site.store("Order", 5_000, "bank");
  const healthy = await site.store("Order", 100);
  await expect.poll(() => site.done()).toEqual(healthy);
  await site.deploy({ name: "second", ...build });
  await first.stop();
  rmSync(site.outagePath);
  await expect.poll(() => site.done(), { interval: 1_000 }).toEqual([...failing, ...healthy]);
  expect(await site.countOf(letters)).toBe(0);
});

test("the jobs that a worker of 0.5 has returned run, from the same consumer", async () => {
  const site = await Site.open();
  const build = { name: "old", isReleased: true, concurrency: 1, ...orders };
  await (await site.deploy(build)).stop();
  const skipped = await site.store("Order", 1_000);
  const ids = await site.store("Order", 600);
  await (await site.deploy({ skipsUpTo: skipped.length, stopsAt: ids[0], ...build })).ended;
  const before = await consumerOf(site);
  expect(before?.num_ack_pending).toBeGreaterThan(0);
  await site.deploy({ name: "new", stream: { attemptsMax: 1 }, ...orders });
  await expect.poll(() => site.done()).toEqual(ids);
  await expect.poll(() => consumerOf(site)).toMatchObject({ num_pending: 0, num_ack_pending: 0 });
});

test("workers of 0.5 and of this version share a service, through restarts of both", async () => {
  const site = await Site.open();
  const builds = firstVersions.map(([name, isReleased]) => ({ name, isReleased, ...orders }));
  // If both create the consumer at once, one of them may get its first job only after two seconds.
  const workers = [await site.deploy(builds[0]), await site.deploy(builds[1])];
  const ids = await site.store("Order", 500);
  await expect.poll(() => site.done()).toEqual(ids);
  for (const { name } of builds) {
    expect(await site.done(({ worker }) => worker === name)).not.toEqual([]);
  }
  for (const [index, build] of builds.entries()) {
    ids.push(...(await site.store("Order", 500)));
    const restart = workers[index].stop().then(() => site.deploy(build));
    ids.push(...(await site.store("Order", 500)));
    workers[index] = await restart;
  }
  await expect.poll(() => site.done()).toEqual(ids);
  await Promise.all(workers.map((worker) => worker.stop()));
  expect(await site.done()).toEqual(ids);
});

test("the letters of 0.5 name their service, and their retry spares another service of 0.5", async () => {
  const site = await Site.open();
  const released = { isReleased: true, ...orders };
  const old = await site.deploy({ name: "old", declines: "card", ...released });
  await site.deploy({ name: "shipping", stream: { service: "shipping" }, ...released });
  const ids = await site.store("Order", 10);
  const alerts = new NatsGanglion(site.optionsOf({ from: "all" }));
  onTestFinished(() => alerts.close());
  const seen: string[] = [];
  alerts.reactRaw("dead-letter.>", (_, { delivery }) => {
    seen.push(`${delivery?.service}: ${delivery?.cause}`);
  });
  await expect.poll(() => seen).toEqual(ids.map(() => "billing: declined"));
  await old.stop();

  const fixed = await site.deploy({ name: "fixed", ...orders });
  for (const _ of ["first", "again"]) fixed.retryDeadLetters();
  await expect.poll(() => site.countOf(letters)).toBe(0);
  ids.push(...(await site.store("Order", 1)));
  for (const name of ["fixed", "shipping"]) {
    await expect.poll(() => site.done(({ worker }) => worker === name)).toEqual(ids);
  }
});
