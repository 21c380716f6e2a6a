/** The consumers, jobs and dead letters that each release has left in a stream. */
import { Namespace, Neuron, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion, type NatsStreamOptions } from "plexo/nats";
import { describe, expect, onTestFinished, test } from "vitest";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { versionsFrom } from "../../support/stored/files.ts";
import { startStoredServer } from "./stored-streams.ts";

const typeOf = (name: string) => new Neuron(name, new Namespace("shop"), jsonCodec());
const [Order, Refund] = [typeOf("Order"), typeOf("Refund")];
const idle = { num_pending: 0, num_ack_pending: 0 };

async function openShop(version: string, dump: string, prefix?: string) {
  const { server, manager } = await startStoredServer(version, dump);
  const incidents: string[] = [];

  async function join(options: Partial<NatsStreamOptions> = {}) {
    const stream = { name: "SHOP", ...options };
    const ganglion = new NatsGanglion({ servers: [server.address], prefix, stream });
    const plexus = new Plexus({ ganglia: [ganglion] });
    plexus.on("incident", ({ message }) => incidents.push(message));
    onTestFinished(() => plexus.close());
    await ganglion.opened;
    return { plexus, ganglion };
  }

  async function startWorker(options: Partial<NatsStreamOptions>, types = [Order]) {
    const worker = await join(options);
    const runs: string[] = [];
    for (const type of types) {
      await worker.plexus.react(type, (job, { delivery }) => {
        runs.push(`${String(job)}, attempt ${delivery?.attempt}`);
      }).ready;
    }
    return { ...worker, runs };
  }

  async function store(type: Neuron, job: string) {
    const { plexus } = await join();
    await plexus.transmit(type, job, { confirm: true });
  }

  const consumers = () => manager.consumers.list("SHOP").next();
  async function untilIdle() {
    const busyConsumers = async () =>
      (await consumers()).filter((each) => each.num_pending + each.num_ack_pending > 0);
    await expect.poll(busyConsumers).toEqual([]);
  }
  return { manager, incidents, join, startWorker, store, consumers, untilIdle };
}

describe.each([
  ...versionsFrom("0.1").map((version) => [version, "jobs", undefined]),
  ...["0.1", "0.4", "0.10"].map((version) => [version, "jobs-with-prefix", "site"]),
])("a stream of %s (%s)", (version, dump, prefix) => {
  const billing = { service: "billing", attemptsMax: 2 };
  const inherited = ["retried, attempt 2", "waiting, attempt 1"];

  test("each service continues where it was, with the same consumers, also a second time", async () => {
    const shop = await openShop(version, dump, prefix);
    const identities = async () =>
      (await shop.consumers()).map(({ name, created }) => `${name} ${created}`).toSorted();
    const before = await identities();
    const worker = await shop.startWorker(billing, [Order, Refund]);
    const mail = await shop.startWorker({ service: "mail" });
    await shop.store(Order, "new");
    await expect.poll(() => [worker.runs.length, mail.runs.length]).toEqual([3, 1]);
    await shop.untilIdle();

    expect(worker.runs.toSorted()).toEqual(["new, attempt 1", ...inherited]);
    expect(mail.runs).toEqual(["new, attempt 1"]);

    await worker.plexus.close();
    await shop.store(Refund, "later");
    const again = await shop.startWorker(billing, [Order, Refund]);
    await shop.untilIdle();
    await expect.poll(() => again.runs).toEqual(["later, attempt 1"]);

    expect(await identities()).toEqual(before);
    const limits = (await shop.consumers()).map(({ config }) => config.max_ack_pending);
    expect(limits).toEqual([100_000, 100_000, 100_000]);
    expect(shop.incidents).toEqual([]);
  });

  test("the dead letters of two services for one job both arrive, and each service retries its own", async () => {
    const shop = await openShop(version, dump, prefix);
    const monitor = await shop.join({ from: "all" });
    const letters: string[] = [];
    monitor.plexus.reactRaw("dead-letter.>", (bytes, { delivery }) => {
      letters.push(`${new TextDecoder().decode(bytes)}, ${delivery?.service}: ${delivery?.cause}`);
    });
    await expect
      .poll(() => letters.toSorted())
      .toEqual(['"dead", billing: billing failed', '"dead", mail: mail failed']);

    const mail = await shop.startWorker({ service: "mail" });
    const worker = await shop.startWorker(billing);
    await expect.poll(() => worker.runs.toSorted()).toEqual(inherited);
    expect(await worker.ganglion.retryDeadLetters()).toEqual({ done: 1, failed: 0 });
    expect(await worker.ganglion.retryDeadLetters()).toEqual({ done: 0, failed: 0 });
    expect(mail.runs).toEqual([]);
    expect(await mail.ganglion.retryDeadLetters()).toEqual({ done: 1, failed: 0 });
    expect([worker.runs.slice(2), mail.runs]).toEqual([["dead, attempt 3"], ["dead, attempt 2"]]);
  });
});

describe.each(versionsFrom("0.5"))("a service of %s", (version) => {
  const billing = { service: "billing" };

  test("widens its subscriptions to a pattern, and runs only the unfinished jobs", async () => {
    const shop = await openShop(version, "jobs");
    const { plexus } = await shop.join(billing);
    const jobs: string[] = [];
    await plexus.reactRaw("shop.>", (bytes) => {
      jobs.push(JSON.parse(new TextDecoder().decode(bytes)));
    }).ready;
    await shop.store(Refund, "new");
    await expect.poll(() => jobs).toEqual(["retried", "waiting", "new"]);
  });

  test("repeats no finished job after a rollback, although its consumer is removed", async () => {
    const shop = await openShop(version, "jobs");
    await (await shop.startWorker(billing)).plexus.close();
    const { name } = (await shop.consumers()).find((each) => each.name.includes("Refund"));
    await shop.manager.consumers.delete("SHOP", name);
    const { runs } = await shop.startWorker(billing, [Refund]);
    await shop.store(Refund, "new");
    await expect.poll(() => runs).toEqual(["new, attempt 1"]);
    expect(shop.incidents.join()).toContain("its earlier consumer was removed");
  });
});

test("the jobs that a worker of 0.5 has returned run, even with attemptsMax 1", async () => {
  const shop = await openShop("0.5", "returned-jobs");
  const { runs } = await shop.startWorker({ service: "billing", attemptsMax: 1 });
  await shop.untilIdle();
  const returned = numbers(30).slice(21);
  expect(runs.toSorted()).toEqual(returned.map((job) => `${job}, attempt 2`));
  expect(await shop.consumers()).toMatchObject([idle]);
  expect(shop.incidents).toEqual([]);
});

test("a replay does not run a request that 0.4 has stored", async () => {
  const shop = await openShop("0.4", "requests");
  const Price = new Question(typeOf("Price"), typeOf("Cents"));
  const { plexus } = await shop.join({ service: "catalogue", from: "all" });
  const requests: unknown[] = [];
  await plexus.answer(Price, (id) => {
    requests.push(id);
    return 100;
  }).ready;
  await shop.untilIdle();
  expect(await (await shop.join()).plexus.ask(Price, 2)).toBe(100);
  expect(requests).toEqual([2]);
});
