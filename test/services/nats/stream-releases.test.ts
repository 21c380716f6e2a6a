/** The current code and the releases on one stream: jobs, dead letters, requests and state. */
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { NatsGanglion, type NatsStreamOptions } from "../../../src/ganglion/nats.ts";
import * as current from "../../../src/index.ts";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { ReleasedPackage } from "../../support/released-package.ts";
import { manage } from "./brewery.ts";
import { startPacingServer } from "./server.ts";

const releases = {
  "0.1": new ReleasedPackage("6e1bd76"),
  "0.2": new ReleasedPackage("e1bdc62a"),
  "0.3": new ReleasedPackage("4bf95755"),
  "0.4": new ReleasedPackage("ef526646"),
  "0.5": new ReleasedPackage("b96e2754"),
  "0.6": new ReleasedPackage("6398ae39"),
  "0.7": new ReleasedPackage("05e4eeb2"),
  "0.8": new ReleasedPackage("034bba3e"),
  "0.9": new ReleasedPackage("c535acbc"),
};
afterAll(() => {
  for (const release of Object.values(releases)) release.remove();
});

type Version = keyof typeof releases | "current";
type Library = typeof current & { jsonCodec: typeof jsonCodec; NatsGanglion: typeof NatsGanglion };
type Shop = Awaited<ReturnType<typeof openShop>>;
type Program = Awaited<ReturnType<Shop["join"]>>;

const streamName = "SHOP";

async function libraryOf(version: Version): Promise<Library> {
  if (version === "current") return { ...current, jsonCodec, NatsGanglion };
  const names = ["index", "codec/json", "ganglion/nats"];
  const modules = await Promise.all(names.map((name) => releases[version].load(name)));
  return Object.assign({}, ...modules);
}

async function openShop(prefix?: string) {
  const server = await startPacingServer({ jetstream: true });
  const { consumers } = await manage(server.address);

  /** @param stream `null` for a program without a stream. */
  const join = async (version: Version, stream: Partial<NatsStreamOptions> | null = {}) => {
    const library = await libraryOf(version);
    const ganglion = new library.NatsGanglion({
      servers: [server.address],
      ...(prefix && { prefix }),
      ...(stream && { stream: { name: streamName, ...stream } }),
    });
    const plexus = new library.Plexus({ ganglia: [ganglion] });
    const incidents: current.Incident[] = [];
    plexus.on("incident", (incident) => incidents.push(incident));
    onTestFinished(() => plexus.close({ lingerMs: 100 }));
    await ganglion.opened;
    // Each version accepts only the types that its own classes have made.
    const typeOf = (name: string, options = {}) =>
      new library.Neuron(name, new library.Namespace("shop"), library.jsonCodec(), options);
    return { library, plexus, incidents, typeOf, Order: typeOf("Order") };
  };

  const consumersOf = async (service: string) =>
    (await consumers.list(streamName).next()).filter(({ name }) => name.startsWith(service));
  /** The server counts a new job as pending only some time after it has confirmed it. */
  const untilAcked = async (service: string) => {
    await expect
      .poll(() => consumersOf(service))
      .toMatchObject([{ num_pending: 0, num_ack_pending: 0 }]);
  };
  return { join, consumersOf, untilAcked };
}

async function store({ plexus, Order }: Program, jobs: readonly unknown[]): Promise<void> {
  await Promise.all(jobs.map((job) => plexus.transmit(Order, job)));
  await plexus.flush();
}

function priceOf({ library, typeOf }: Program) {
  return new library.Question(typeOf("Price"), typeOf("Cents"));
}

async function startFailingServices({ join }: Shop, version: Version): Promise<void> {
  for (const service of ["billing", "mail"]) {
    const { plexus, Order } = await join(version, { service, attemptsMax: 1 });
    await plexus.react(Order, () => Promise.reject(new Error(`${service} failed`))).ready;
  }
}

/** Collects the causes of the dead letters. */
async function lettersOf({ plexus }: Program): Promise<string[]> {
  const causes: string[] = [];
  await plexus.reactRaw(
    "dead-letter.>",
    (_, { delivery }) => void causes.push(delivery?.cause ?? ""),
  ).ready;
  return causes;
}

test.each([undefined, "site"])(
  "a service continues where it was after an upgrade from 0.4 and a downgrade, with the prefix %s",
  async (prefix) => {
    const { join, consumersOf, untilAcked } = await openShop(prefix);
    const service = { service: "billing", attemptsMax: 2, retryDelaysMs: [300] };
    const versions = ["0.4", "current", "0.4"] as const;
    const identities = new Set<string>();

    for (const [round, version] of versions.entries()) {
      const { plexus, Order } = await join(version, service);
      const runs: string[] = [];
      const closing = makeLatch();
      await plexus.react(Order, async (value, { delivery }) => {
        const job = value as string;
        runs.push(`${job}, attempt ${delivery?.attempt}`);
        if (job === `retried ${round}`) {
          void plexus.close({ lingerMs: 60_000 }).then(closing.open);
          // A worker that has stopped pulling leaves the retry to its successor.
          if (version === "current")
            await expect.poll(() => consumersOf("billing")).toMatchObject([{ num_waiting: 0 }]);
        }
        if (job === `retried ${round}` || job === `dead ${round}`) throw new Error(job);
      }).ready;

      const api = await join(version);
      await store(api, [`acked ${round}`, `dead ${round}`]);
      await until("the last attempt has begun", () => runs.includes(`dead ${round}, attempt 2`));
      await untilAcked("billing");
      await store(api, [`retried ${round}`]);
      await closing.opened;
      await store(api, [`waiting ${round}`]);

      const inherited = [`retried ${round - 1}, attempt 2`, `waiting ${round - 1}, attempt 1`];
      const own = [
        `acked ${round}, attempt 1`,
        `dead ${round}, attempt 1`,
        `dead ${round}, attempt 2`,
        `retried ${round}, attempt 1`,
      ];
      expect(runs.toSorted()).toEqual([...own, ...(round > 0 ? inherited : [])].toSorted());
      await expect
        .poll(() => consumersOf("billing"))
        .toMatchObject([{ num_pending: 1, num_ack_pending: 1 }]);
      const consumers = await consumersOf("billing");
      identities.add(`${consumers[0].name} ${consumers[0].created}`);
    }

    expect(identities.size).toBe(1);
    for (const version of ["current", "0.4"] as const) {
      const letters = await lettersOf(await join(version, { from: "all" }));
      await expect.poll(() => letters).toEqual(["dead 0", "dead 1", "dead 2"]);
    }
  },
);

test.each([
  ["0.1", 5],
  ["0.2", 5],
  ["0.3", 5],
  ["0.4", 5],
  ["0.4", 1],
  ["0.6", 1],
  ["0.7", 1],
  ["0.8", 1],
  ["0.9", 1],
] as const)(
  "workers of %s share a service with a current one and run each job once, with attemptsMax %i",
  async (release, attemptsMax) => {
    const { join, consumersOf, untilAcked } = await openShop();
    const consumer = async () => (await consumersOf("billing"))[0];
    const api = await join("current");
    const [hanging, gate] = [makeLatch(), makeLatch()];
    const startWorker = async (version: Version, limits: Partial<NatsStreamOptions>) => {
      const worker = await join(version, { service: "billing", attemptsMax, ...limits });
      const runs: number[] = [];
      await worker.plexus.react(worker.Order, (id) => {
        runs.push(id as number);
        if (id !== 100) return undefined;
        hanging.open();
        return gate.opened;
      }).ready;
      return { runs, incidents: worker.incidents };
    };

    const ours = await startWorker("current", {});
    let jobCount = 200;
    await store(api, numbers(jobCount));
    await hanging.opened;
    await expect.poll(async () => (await consumer()).num_ack_pending).toBe(1);
    const first = await startWorker(release, { inFlightMax: 400 });
    await expect.poll(consumer).toMatchObject({ num_pending: 0, num_ack_pending: 1 });
    const { description, max_ack_pending: inFlightMax } = (await consumer()).config;
    expect(description).toBe("plexo: shop.Order.json");
    expect(inFlightMax).toBe(400);

    const second = await startWorker(release, { inFlightMax: 50, ackWaitMs: 60_000 });
    expect((await consumer()).config).toMatchObject({
      description,
      max_ack_pending: 50,
      ack_wait: 60e9,
    });
    gate.open();

    // The server chooses the worker, so jobs keep coming until each worker has had a new one.
    const workers = [ours, first, second];
    const hasRun = (id: number) => workers.some(({ runs }) => runs.includes(id));
    while (!workers.every(({ runs }) => runs.some((id) => id >= 200))) {
      const batch = numbers(100).map((index) => jobCount + index);
      jobCount += batch.length;
      await store(api, batch);
      await until("the batch has run", () => batch.every(hasRun));
      await untilAcked("billing");
    }
    const allRuns = workers.flatMap(({ runs }) => runs);
    expect(allRuns.toSorted((a, b) => a - b)).toEqual(numbers(jobCount));
    expect(workers.flatMap(({ incidents }) => incidents)).toEqual([]);
  },
);

describe.each([
  ["0.4", "current"],
  ["current", "0.4"],
  ["0.5", "current"],
  ["current", "0.5"],
] as const)("the dead letters of two services of %s", (workerVersion, subscriberVersion) => {
  test.each([
    ["the job's publisher", {}],
    ["a service", { service: "monitor" }],
  ])(`reach %s of ${subscriberVersion}`, async (_, stream) => {
    const shop = await openShop();
    const subscriber = await shop.join(subscriberVersion, stream);
    const letters = await lettersOf(subscriber);
    await startFailingServices(shop, workerVersion);
    await store("service" in stream ? await shop.join(subscriberVersion) : subscriber, [1]);
    await expect.poll(() => letters.toSorted()).toEqual(["billing failed", "mail failed"]);
  });
});

test.each([
  ["current", "0.4"],
  ["0.4", "current"],
] as const)(
  "the dead letters of two services of %s reach a program of %s without a stream",
  async (workerVersion, subscriberVersion) => {
    const shop = await openShop();
    const subscriber = await shop.join(subscriberVersion, null);
    const letters = await lettersOf(subscriber);
    await startFailingServices(shop, workerVersion);
    await store(await shop.join(subscriberVersion), [1]);
    await expect.poll(() => letters).toHaveLength(2);
  },
);

describe.each([
  ["current", "0.2"],
  ["current", "0.3"],
  ["current", "0.4"],
  ["0.2", "current"],
  ["current", "0.5"],
  ["0.3", "current"],
  ["0.4", "current"],
  ["0.5", "current"],
  ["0.6", "current"],
  ["current", "0.6"],
  ["0.7", "current"],
  ["0.8", "current"],
  ["0.9", "current"],
  ["current", "0.7"],
  ["current", "0.8"],
  ["current", "0.9"],
] as const)("a requester of %s and a responder of %s", (requesterVersion, responderVersion) => {
  const match = (reply, request) => reply.id === request.id;

  test.each([
    ["`answer`", "answer", {}],
    ["`answer` and `match`", "answer", { match }],
    ["`react`, `transmit` and `match`", "react", { match }],
  ])("exchange requests on a stream, with %s", async (_, method, options) => {
    const { join } = await openShop();
    const requester = await join(requesterVersion);
    const responder = await join(responderVersion, { service: "catalogue" });
    const runs: number[] = [];
    const replyTo = ({ id }) => {
      runs.push(id);
      return { id, cents: 100 * id };
    };
    const { plexus, typeOf } = responder;
    const Cents = typeOf("Cents");
    const subscription =
      method === "answer"
        ? plexus.answer(priceOf(responder), replyTo)
        : plexus.react(typeOf("Price"), (request) => plexus.transmit(Cents, replyTo(request)));
    await subscription.ready;

    const Price = priceOf(requester);
    for (const id of numbers(3)) {
      const reply = await requester.plexus.ask(Price, { id }, { timeoutMs: 15_000, ...options });
      expect(reply).toEqual({ id, cents: 100 * id });
    }
    expect(runs).toEqual(numbers(3));
    expect([...requester.incidents, ...responder.incidents]).toEqual([]);
  });
});

test("a subscriber of 0.4 gets the requests of a current program only without a stream", async () => {
  const { join } = await openShop();
  const logAt = async ({ plexus }: Program) => {
    const topics: string[] = [];
    await plexus.reactRaw("shop.*.json", (_, { topic }) => void topics.push(topic)).ready;
    return topics;
  };
  const withStream = await logAt(await join("0.4"));
  const withoutStream = await logAt(await join("0.4", null));
  const [requester, responder] = [await join("current"), await join("current")];
  await responder.plexus.answer(priceOf(responder), () => 100).ready;
  await requester.plexus.ask(priceOf(requester), 1);
  // A stored request would arrive before this message.
  await store(requester, [1]);
  await expect.poll(() => withStream).toEqual(["shop.Order.json"]);
  await expect
    .poll(() => withoutStream.toSorted())
    .toEqual(["shop.Cents.json", "shop.Order.json", "shop.Price.json"]);
});

describe.each([
  ["0.4", "current"],
  ["current", "0.4"],
] as const)("a state of %s", (subscriberVersion, publisherVersion) => {
  test.each([
    ["without a service", {}],
    ["in a service", { service: "api" }],
  ])(`%s gets the values of a publisher of ${publisherVersion}`, async (_, stream) => {
    const { join } = await openShop();
    const publisher = await join(publisherVersion);
    const Flag = publisher.typeOf("Flag", { keep: "name" });
    const valuesAt = async ({ plexus, typeOf }: Program) => {
      const state = plexus.state(typeOf("Flag", { keep: "name" }));
      await state.ready;
      return () => ["checkout", "search"].map((name) => state.get(name)?.version);
    };

    await publisher.plexus.transmit(Flag, { name: "checkout", version: 1 });
    const values = await valuesAt(await join(subscriberVersion, stream));
    await expect.poll(values).toEqual([1, undefined]);
    await publisher.plexus.transmit(Flag, { name: "checkout", version: 2 });
    await publisher.plexus.transmit(Flag, { name: "search", version: 1 });
    await expect.poll(values).toEqual([2, 1]);
    publisher.plexus.withdraw(Flag, "checkout");
    await expect.poll(values).toEqual([undefined, 1]);

    await publisher.plexus.close();
    const lateValues = await valuesAt(await join(subscriberVersion));
    await expect.poll(lateValues).toEqual([undefined, 1]);
  });
});

test("the jobs that a worker of 0.5 has returned run, even with attemptsMax 1", async () => {
  const { join, consumersOf, untilAcked } = await openShop();
  const service = { service: "billing", attemptsMax: 1 };
  const [old, next] = [await join("0.5", service), await join("current", service)];
  const [hanging, gate] = [makeLatch(), makeLatch()];
  await old.plexus.react(old.Order, (id) => {
    if (id !== 50) return undefined;
    hanging.open();
    return gate.opened;
  }).ready;
  await store(await join("current"), numbers(100));
  await hanging.opened;
  await expect
    .poll(async () => (await consumersOf("billing"))[0].delivered.stream_seq)
    .toBeGreaterThan(51);
  const closed = old.plexus.close({ lingerMs: 60_000 });
  await expect
    .poll(async () => (await consumersOf("billing"))[0].config.description)
    .toContain("unstarted: 52");
  gate.open();
  await closed;
  const runs: number[] = [];
  await next.plexus.react(next.Order, (id) => void runs.push(id as number)).ready;
  await untilAcked("billing");
  expect(runs.toSorted((a, b) => a - b)).toEqual(numbers(100).slice(51));
  expect(next.incidents).toEqual([]);
});
