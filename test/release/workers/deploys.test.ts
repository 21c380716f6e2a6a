/** Ordinary deploys of a service. Every job must have exactly one result in the stream. */
import { rmSync, writeFileSync } from "node:fs";
import { NatsGanglion } from "plexo/nats";
import { expect, onTestFinished, test } from "vitest";
import { Site } from "./site.ts";

const letters = "dead-letter.SHOP.shop.Order.json";
const orders = { subscriptions: ["Order"] };
const idle = { num_pending: 0, num_ack_pending: 0 };

test("a service adds, widens, narrows and removes subscriptions, and runs each job once", async () => {
  const site = await Site.open();
  let worker = await site.deploy({ name: "first", ...orders });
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
});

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

test("a restart repeats no job, and costs no attempt, when slow jobs follow quick ones", async () => {
  const site = await Site.open();
  const build = { concurrency: 10, lingerMs: 5_000, ...orders };
  const old = await site.deploy({ name: "old", skipsUpTo: 2_000, ...build });
  await site.store("Order", 2_000);
  const ids = await site.store("Order", 60, "card", 3_000);
  await expect.poll(() => site.done()).not.toEqual([]);
  await old.stop();
  await site.deploy({ name: "new", ...build, concurrency: 60 });
  await expect.poll(() => site.consumerOf("Order")).toMatchObject(idle);
  expect(await site.done()).toEqual(ids);
  expect(await site.done(({ attempt }) => attempt > 1)).toEqual([]);
});

test("a rollback repeats no finished job, although its consumer is removed", async () => {
  const site = await Site.open();
  const subscriptions = ["Order", "Refund"];
  const first = await site.deploy({ name: "first", subscriptions });
  const ids = await site.store("Refund", 50);
  await expect.poll(() => site.done()).toEqual(ids);
  await first.stop();
  await (await site.deploy({ name: "removed", ...orders })).stop();
  await site.manager.consumers.delete("SHOP", (await site.consumerOf("Refund")).name);
  const { incidents } = await site.deploy({ name: "rolled back", subscriptions });
  ids.push(...(await site.store("Refund", 50)));
  await expect.poll(() => site.consumerOf("Refund")).toMatchObject(idle);
  expect(await site.done()).toEqual(ids);
  expect(incidents.join()).toContain("its earlier consumer was removed");
});

test("a handler moves to another service by the two steps of the guide, and runs each job once", async () => {
  const site = await Site.open();
  const stream = { service: "payouts" };
  await site.deploy({ name: "payouts", stream, subscriptions: ["Voucher"] });
  const old = await site.deploy({ name: "billing", subscriptions: ["Order", "Refund"] });
  const ids: number[] = [];
  const store = async () => ids.push(...(await site.store("Refund", 100, "card", 50)));
  await store();
  const subscriptions = ["Voucher", "Refund"];
  const adopts = { type: "Refund", service: "billing" };
  const adopting = await site.deploy({ name: "adopting", stream, subscriptions, adopts });
  await store();
  await old.stop();
  await store();
  await adopting.stop();
  await store();

  await expect.poll(() => site.consumerOf("Refund")).toMatchObject({ num_ack_pending: 0 });
  const from = `${(await site.consumerOf("Refund")).ack_floor.stream_seq + 1}`;
  const moved = await site.deploy({ name: "moved", stream: { ...stream, from }, subscriptions });
  await store();
  await expect.poll(() => site.consumerOf("Refund", "payouts")).toMatchObject(idle);
  expect(await site.done()).toEqual(ids);
  expect([...adopting.incidents, ...moved.incidents]).toEqual([]);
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
  // The consumer begins with a limit below the number of failing orders.
  const limited = { ...build.stream, inFlightMax: 500 };
  await (await site.deploy({ name: "old", ...build, stream: limited })).stop();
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

test("three workers share a service through rolling restarts", async () => {
  const site = await Site.open();
  const subscriptions = ["Order", "Refund"];
  const builds = ["first", "second", "third"].map((name) => ({ name, subscriptions }));
  // If several create the consumer at once, one of them may get its first job only after two seconds.
  const workers = [];
  for (const build of builds) workers.push(await site.deploy(build));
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

test("dead letters name their service, and their retry spares another service", async () => {
  const site = await Site.open();
  const old = await site.deploy({ name: "old", declines: "card", ...orders });
  await site.deploy({ name: "shipping", stream: { service: "shipping" }, ...orders });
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
