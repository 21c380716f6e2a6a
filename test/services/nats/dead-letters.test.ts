/** What an operator does with a service: find its dead letters, retry them, and watch its backlog. */
import { ClosedError, Namespace, Neuron, PermanentError, Plexus, UsageError } from "plexo";
import { jsonCodec } from "plexo/json";
import { openMetrics } from "plexo/metrics";
import { type Delivery, NatsGanglion, type NatsStreamOptions } from "plexo/nats";
import { expect, onTestFinished, test } from "vitest";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const Order = new Neuron("Order", new Namespace("shop"), jsonCodec());
const Invoice = new Neuron("Invoice", new Namespace("shop"), jsonCodec());

function decline(): never {
  throw new PermanentError("declined");
}

async function openShop(keeps: NatsStreamOptions["keeps"] = "limits", ackWaitMs?: number) {
  const server = await startServer({ jetstream: true });
  const { streams } = await manage(server.address);
  const join = async (service?: string, hasStream = true) => {
    const stream = hasStream ? { name: "SHOP", service, keeps, ackWaitMs } : undefined;
    const nats = new NatsGanglion({ servers: [server.address], prefix: "eu", stream });
    const plexus = new Plexus({ ganglia: [nats] });
    plexus.on("incident", () => {});
    onTestFinished(() => plexus.close({ lingerMs: 100 }));
    await nats.opened;
    return { nats, plexus };
  };
  const countOf = async (subject: string) =>
    (await streams.info("SHOP", { subjects_filter: subject })).state.subjects?.[subject] ?? 0;
  const api = await join();
  const order = async (...ids: number[]) => {
    for (const id of ids) await api.plexus.transmit(Order, id, { confirm: true });
  };
  const letterCount = () => countOf(`eu.dead-letter.SHOP.${Order.name}`);
  return { server, api, join, order, countOf, letterCount };
}

test.each(["limits", "interest"] as const)(
  "with %s retention, a retried letter runs once, and only in its service",
  async (keeps) => {
    const { join, order, letterCount } = await openShop(keeps);
    const [billing, shipping] = [await join("billing"), await join("shipping")];
    const seen = { shipping: [] as unknown[], core: [] as unknown[] };
    const runs: [id: unknown, attempt?: number, messageId?: string][] = [];
    let declined: unknown[] = [1, 2];
    await billing.plexus.react(Order, (id, { delivery }) => {
      runs.push([id, delivery?.attempt, delivery?.messageId]);
      if (declined.includes(id)) decline();
    }).ready;
    await shipping.plexus.react(Order, (id) => {
      seen.shipping.push(id);
      if (id === 1) decline();
    }).ready;
    await (await join(undefined, false)).plexus.react(Order, (id) => void seen.core.push(id)).ready;
    // A letter is stored while the next job runs, so it could be overtaken by the next letter.
    await order(1);
    await expect.poll(letterCount).toBe(2);
    await order(2);
    await expect.poll(letterCount).toBe(3);

    declined = [2];
    expect(await Promise.all([1, 2].map(() => billing.nats.retryDeadLetters()))).toEqual([
      { done: 1, failed: 1 },
      { done: 0, failed: 1 },
    ]);
    const [first, second] = runs.map(([id, , messageId]) => [id, 2, messageId]);
    expect(runs.slice(2)).toEqual([first, second, second]);
    expect(await letterCount()).toBe(2);
    await order(3);
    await expect.poll(() => seen).toEqual({ shipping: [1, 2, 3], core: [1, 2, 3] });
  },
);

test("plexo echo shows a letter's service, its cause, and the number that retries it alone", async () => {
  const { server, api, join, order, letterCount } = await openShop();
  const { plexus, nats } = await join("billing");
  const failing = plexus.react(Order, decline);
  await failing.ready;
  await order(1, 2);
  await expect.poll(letterCount).toBe(2);
  const via = `nats://${server.address}?stream=SHOP&prefix=eu&from=all`;
  const echo = await new TestShell().run("echo", "dead-letter.>", "--count", "1", "--via", via);
  const { letter } = JSON.parse(echo.stdout);
  expect(letter).toEqual({ service: "billing", cause: "declined", sequence: expect.any(Number) });

  await expect(api.nats.retryDeadLetters()).rejects.toThrow(UsageError);
  await expect(nats.retryDeadLetters(0)).rejects.toThrow(UsageError);
  await expect((await join("shipping")).nats.retryDeadLetters(letter.sequence)).rejects.toThrow(
    "belongs to billing, not to shipping",
  );
  failing.unsubscribe();
  expect(await nats.retryDeadLetters()).toEqual({ done: 0, failed: 2 });
  const billed: unknown[] = [];
  plexus.react(Order, (id) => void billed.push(id));
  expect(await nats.retryDeadLetters(letter.sequence)).toEqual({ done: 1, failed: 0 });
  expect(await nats.retryDeadLetters(letter.sequence)).toEqual({ done: 0, failed: 0 });
  expect(billed).toEqual([1]);
});

test("of overlapping subscriptions, only the one that has failed gets the retry", async () => {
  const { join, order, letterCount } = await openShop();
  const { plexus, nats } = await join("billing");
  const retried: string[] = [];
  const handlerOf =
    (name: string) =>
    (_: unknown, { delivery }: { delivery?: Delivery }) => {
      if (delivery?.attempt === 1) decline();
      retried.push(name);
    };
  const billing = plexus.react(Order, handlerOf("billing"));
  await Promise.all([billing.ready, plexus.reactRaw("shop.>", handlerOf("logger")).ready]);
  await order(1);
  await expect.poll(letterCount).toBe(2);
  billing.unsubscribe();
  expect(await nats.retryDeadLetters()).toEqual({ done: 1, failed: 1 });
  plexus.react(Order, handlerOf("billing"));
  expect(await nats.retryDeadLetters()).toEqual({ done: 1, failed: 0 });
  expect(retried).toEqual(["logger", "billing"]);
});

test("close finishes the letter that is running, and leaves the others", async () => {
  const { join, order, countOf, letterCount } = await openShop();
  const { plexus, nats } = await join("billing");
  const [started, closing] = [makeLatch(), makeLatch()];
  await plexus.react(Order, async (id, { delivery }) => {
    if (delivery?.attempt === 1) decline();
    started.open();
    await closing.opened;
    await plexus.transmit(Invoice, id);
  }).ready;
  await order(1, 2);
  await expect.poll(letterCount).toBe(2);
  const outcome = nats.retryDeadLetters().catch((cause: unknown) => cause);
  await started.opened;
  const closed = plexus.close({ lingerMs: 30_000 });
  expect(await letterCount()).toBe(2);
  closing.open();
  await closed;
  expect(await outcome).toBeInstanceOf(ClosedError);
  expect([await countOf(`eu.${Invoice.name}`), await letterCount()]).toEqual([1, 1]);
});

test("letters run with the concurrency of their subscription, also in a worker that has had no job", async () => {
  const { join, order, letterCount } = await openShop();
  const old = await join("billing");
  await old.plexus.react(Order, decline).ready;
  await order(...numbers(12));
  await expect.poll(letterCount).toBe(12);
  await old.plexus.close();
  const { plexus, nats } = await join("billing");
  const gate = makeLatch();
  let runCount = 0;
  plexus.react(Order, () => (runCount++, gate.opened), { concurrency: 5 });
  const outcome = nats.retryDeadLetters();
  await expect.poll(() => runCount).toBe(5);
  gate.open();
  expect(await outcome).toEqual({ done: 12, failed: 0 });
  expect([runCount, await letterCount()]).toEqual([12, 0]);
});

test("new jobs and retried letters share a worker's slot", async () => {
  const { join, order, letterCount } = await openShop();
  const { plexus, nats } = await join("billing");
  const [started, gate] = [makeLatch(), makeLatch()];
  let runs = "";
  await plexus.react(Order, async (id, { delivery }) => {
    if (id < 30 && delivery?.attempt === 1) decline();
    runs += id < 30 ? "L" : "J";
    started.open();
    await gate.opened;
    await plexus.transmit(Invoice, id);
  }).ready;
  await order(...numbers(30));
  await expect.poll(letterCount).toBe(30);
  const outcome = nats.retryDeadLetters();
  await started.opened;
  await order(...numbers(60).slice(30));
  gate.open();
  expect(await outcome).toEqual({ done: 30, failed: 0 });
  await expect.poll(() => runs).toHaveLength(60);
  expect(runs).toMatch(/(J+L+){3}/);
});

test("the metrics show the backlog behind a hung handler, but none without a server", async () => {
  const { server, api, join, order } = await openShop("limits", 3_000);
  const { plexus } = await join("billing");
  await plexus.react(Order, () => new Promise(() => {})).ready;
  await order(1, 2, 3, 4);
  const labels = '{stream="SHOP",service="billing",subject="eu.shop.Order.json"}';
  const samples = () => openMetrics(plexus).match(/^plexo_\w+_jobs.*/gm);
  await expect
    .poll(samples)
    .toEqual([`plexo_waiting_jobs${labels} 3`, `plexo_unacked_jobs${labels} 1`]);
  expect(api.plexus.stats().backlogs).toBeUndefined();
  await server.stop("SIGKILL");
  await expect.poll(samples).toBeNull();
});

test.each([
  [Order.name, "shop.>"],
  ["shop.>", Order.name],
])("a letter of %s goes to %s only after its consumer is removed", async (failing, other) => {
  const { server, join, order, letterCount } = await openShop();
  const [first, second] = [await join("billing"), await join("billing")];
  let runCount = 0;
  await first.plexus.reactRaw(failing, decline).ready;
  const { consumers } = await manage(server.address);
  const [{ name }] = await consumers.list("SHOP").next();
  await second.plexus.reactRaw(other, () => void (runCount += 1)).ready;
  await order(1);
  await expect.poll(async () => [runCount, await letterCount()]).toEqual([1, 1]);

  expect(await second.nats.retryDeadLetters()).toEqual({ done: 0, failed: 1 });
  expect([runCount, await letterCount()]).toEqual([1, 1]);

  await first.plexus.close();
  await consumers.delete("SHOP", name);
  expect(await second.nats.retryDeadLetters()).toEqual({ done: 1, failed: 0 });
  expect([runCount, await letterCount()]).toEqual([2, 0]);
});
