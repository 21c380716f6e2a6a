/** The jobs of a service: confirmation, one path, capacity, shutdown and dead letters. */
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import type { NatsOptions, NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { NatsGanglion } from "../../../src/brokers/nats/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import {
  type Incident,
  InprocGanglion,
  Namespace,
  Neuron,
  PermanentError,
  Plexus,
  Question,
  StoreError,
  TransportError,
  UsageError,
} from "../../../src/index.ts";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { paceClockBy, startServer } from "./server.ts";

const typeOf = (name: string, options = {}, namespace = "shop") =>
  new Neuron(name, new Namespace(namespace), jsonCodec(), options);
const [Order, Invoice] = [typeOf("Order"), typeOf("Invoice")];
/** No user may publish it. */
const Secret = typeOf("Secret", {}, "vault");
const Price = new Question(typeOf("Price"), typeOf("Cents"));
const never = () => new Promise(() => {});

async function openShop(permissions = 'publish: { deny: ["vault.>"] }') {
  const user = `{ user: app, password: app, permissions: { ${permissions} } }`;
  const configuration = `authorization { users: [${user}] }\nno_auth_user: app`;
  const server = await startServer({ jetstream: true, configuration });
  const { streams, consumers } = await manage(server.address);
  const incidents: Incident[] = [];
  const open = (stream?: Partial<NatsStreamOptions>, options: NatsOptions = {}) =>
    new NatsGanglion({
      servers: [server.address],
      stream: stream && { name: "SHOP", retryDelaysMs: [10], ...stream },
      ...options,
    });
  const plexusOf = async (...ganglia: NatsGanglion[]) => {
    const plexus = new Plexus({ ganglia });
    plexus.on("incident", (incident) => incidents.push(incident));
    onTestFinished(() => plexus.close({ lingerMs: 100 }));
    for (const { opened } of ganglia) await opened;
    return plexus;
  };
  const join = (stream: Partial<NatsStreamOptions> = {}) => plexusOf(open(stream));
  const joinThroughRelay = async (stream: Partial<NatsStreamOptions>) => {
    const relay = await Relay.open();
    onTestFinished(() => relay.close());
    relay.target = { host: "127.0.0.1", port: server.port };
    const servers = [`127.0.0.1:${relay.address.port}`];
    return [await plexusOf(open(stream, { servers })), relay] as const;
  };
  const countOf = async ({ name }: { name: string }, stream = "SHOP") =>
    (await streams.info(stream, { subjects_filter: name })).state.subjects?.[name] ?? 0;
  const consumerOf = async (service: string, stream = "SHOP") =>
    (await consumers.list(stream).next()).find(({ name }) => name.startsWith(service));
  /** The server counts a new job only after confirming it, so first wait until the jobs have started. */
  const untilAcked = async (service: string, stream = "SHOP") => {
    await expect
      .poll(() => consumerOf(service, stream))
      .toMatchObject({ num_pending: 0, num_ack_pending: 0 });
  };
  const lettersOf = async (plexus: Plexus) => {
    const causes: (string | undefined)[] = [];
    await plexus.reactRaw("dead-letter.>", (_, { delivery }) => void causes.push(delivery?.cause))
      .ready;
    return causes;
  };
  return {
    server,
    streams,
    consumers,
    joinThroughRelay,
    incidents,
    open,
    plexusOf,
    join,
    countOf,
    consumerOf,
    untilAcked,
    lettersOf,
  };
}

const store = (plexus: Plexus, ids: readonly number[]) =>
  Promise.all(ids.map((id) => plexus.transmit(Order, id))).then(() => plexus.flush());

test("a confirmed transmit resolves when the message is stored, and rejects if it is refused", async () => {
  const { join, countOf } = await openShop();
  const api = await join();
  const [stored, refused] = [Order, Secret].map((type) => api.transmit(type, 1, { confirm: true }));
  await expect(refused).rejects.toThrow(
    /has not stored a message of vault.Secret.json.*does not let/,
  );
  await stored;
  expect(await countOf(Order)).toBe(1);
  await expect(api.flush()).rejects.toThrow(TransportError);
  await api.flush();
});

test("a confirmed transmit ends with its timeout, its signal, a full queue or close", async () => {
  const { server, open, plexusOf } = await openShop();
  const ganglion = open({}, { queue: { limit: 3, policy: "drop-newest" } });
  const api = await plexusOf(ganglion);
  await server.stop();
  await until("the connection is lost", () => ganglion.server === undefined);
  const send = (options = {}) => api.transmit(Order, 1, { confirm: true, ...options });
  await expect(send({ timeoutMs: 10 })).rejects.toThrow("it may still be stored");
  await expect(send({ signal: AbortSignal.timeout(10) })).rejects.toThrow("aborted");
  const queued = send();
  await expect(send()).rejects.toThrow("is full");
  await api.close({ lingerMs: 0 });
  await expect(queued).rejects.toThrow("closed");
});

test("a confirmed transmit rejects while the stream's transport closes", async () => {
  const { open, plexusOf } = await openShop();
  const ganglion = open({});
  const api = await plexusOf(ganglion);
  void ganglion.close();
  await expect(api.transmit(Order, 1, { confirm: true })).rejects.toThrow("closed");
});

test("a confirmed transmit rejects if the stream would discard it, and its key stays unused", async () => {
  const { join } = await openShop();
  const [api, worker] = [await join({ keeps: "interest" }), await join({ service: "billing" })];
  await worker.react(Invoice, () => {}).ready;
  const send = () => api.transmit(Order, 1, { confirm: true, idempotencyKey: "one" });
  await expect(send()).rejects.toThrow("none has subscribed to shop.Order.json");
  const orders: unknown[] = [];
  await worker.react(Order, (id) => void orders.push(id)).ready;
  await send();
  await expect.poll(() => orders).toEqual([1]);
});

test("the timeoutMs of a transmit in a job limits its wait for the stream", async () => {
  const { server, join } = await openShop();
  const [api, worker] = [await join(), await join({ service: "billing" })];
  let failure: unknown;
  await worker.react(Order, async () => {
    await server.stop();
    await worker.transmit(Invoice, 1, { timeoutMs: 50 }).catch((cause) => (failure = cause));
  }).ready;
  await api.transmit(Order, 1);
  await expect.poll(() => String(failure)).toContain("has not confirmed");
});

test("a kept value that the stream refuses fails a confirmed transmit with a StoreError", async () => {
  const api = await (await openShop()).join();
  const Code = typeOf("Code", { keep: true }, "vault");
  await expect(api.transmit(Code, 1, { confirm: true })).rejects.toThrow(StoreError);
});

test("confirm and idempotencyKey are refused without a stream, and nothing is sent", async () => {
  const { open, plexusOf } = await openShop();
  for (const plexus of [
    await plexusOf(),
    await plexusOf(open()),
    await plexusOf(open({}, { ignored: [Order] })),
  ]) {
    const got: unknown[] = [];
    plexus.react(Order, (id) => void got.push(id));
    await expect(plexus.transmit(Order, 1, { confirm: true })).rejects.toThrow(UsageError);
    await expect(plexus.transmit(Order, 1, { idempotencyKey: "1" })).rejects.toThrow(
      "need a NATS stream",
    );
    expect(got).toEqual([]);
  }
});

test("the stream stores one message for each topic and idempotency key, from any program", async () => {
  const { join, countOf } = await openShop();
  for (const api of [await join(), await join()]) {
    for (const idempotencyKey of ["7", "7\r\nNats-Rollup: all", "größe 🍶"]) {
      for (const type of [Order, Invoice])
        await api.transmit(type, 7, { confirm: true, idempotencyKey });
    }
    await expect(api.transmit(Order, 7, { idempotencyKey: "" })).rejects.toThrow(UsageError);
  }
  expect([await countOf(Order), await countOf(Invoice)]).toEqual([3, 3]);
});

test("only the job whose result is refused fails, also beside others and through another stream", async () => {
  const { join, open, plexusOf, countOf, untilAcked, lettersOf } = await openShop();
  const api = await join();
  const letters = await lettersOf(api);
  const Mail = typeOf("Mail", {}, "mail");
  const worker = await plexusOf(
    open({ service: "billing", attemptsMax: 2 }, { relevant: [Order] }),
    open({ name: "MAIL" }, { ignored: [Order] }),
  );
  const runs: unknown[] = [];
  const work = (id) => {
    runs.push(id);
    return worker.transmit(id === 7 ? Secret : Mail, id);
  };
  await worker.react(Order, work, { concurrency: 20 }).ready;
  await store(api, numbers(20));
  await until("all have run", () => runs.length >= 21);
  await untilAcked("billing");
  expect(await countOf(Mail, "MAIL")).toBe(19);
  expect(runs.toSorted((a, b) => a - b)).toEqual([...numbers(20), 7].toSorted((a, b) => a - b));
  await expect.poll(() => letters).toEqual([expect.stringContaining("vault.Secret.json")]);
});

test("a bridge acks a job only when the other stream has stored it", async () => {
  const { join, open, plexusOf, consumerOf, untilAcked } = await openShop();
  const far = await openShop();
  const bridge = await plexusOf(open({ service: "bridge" }), far.open({ bytesMax: 100_000 }));
  await bridge.adapt(Order);
  await untilAcked("bridge_shop_Order");
  far.server.halt();
  await store(await join(), [1]);
  await expect.poll(() => consumerOf("bridge_shop_Order")).toMatchObject({ num_ack_pending: 1 });
  await store(await join(), [2]);
  await expect.poll(() => consumerOf("bridge_shop_Order")).toMatchObject({ num_ack_pending: 2 });
  far.server.go();
  await untilAcked("bridge_shop_Order");
  expect(await far.countOf(Order)).toBe(2);
});

test("the replicas of a service run each of their own jobs once, and retry it", async () => {
  const { join, untilAcked } = await openShop();
  const replicas = [await join({ service: "orders" }), await join({ service: "orders" })];
  const runs: string[] = [];
  const work = (id, { delivery }) => {
    runs.push(`${id}/${delivery.attempt}`);
    if (id === 0 && delivery.attempt === 1) throw new Error("the database is restarting");
  };
  const inner = new InprocGanglion();
  replicas[1].infuse(inner);
  // Without waiting for `ready`: a program never misses a message that it sends after subscribing.
  for (const subscriber of [replicas[0], inner]) subscriber.react(Order, work);
  await Promise.all([
    store(replicas[0], numbers(50)),
    store(replicas[1], [50]),
    inner.transmit(Order, 51),
  ]);
  await until("all have run", () => runs.length >= 53);
  await untilAcked("orders");
  expect(runs.toSorted()).toEqual([...numbers(52).map((id) => `${id}/1`), "0/2"].toSorted());
});

test("each replica's state gets every change, while their handlers share the messages", async () => {
  const { server, join, untilAcked } = await openShop();
  const Flag = typeOf("Flag", { keep: "name" });
  const replicas = [await join({ service: "api" }), await join({ service: "api" })];
  const handled: number[] = [];
  const seen = replicas.map((): number[] => []);
  const states = [];
  // One by one: if both add the namespace at once, nats-server can store each plain message twice.
  for (const [index, replica] of replicas.entries()) {
    states.push(replica.state(Flag));
    await replica.react(Flag, ({ version }) => void handled.push(version)).ready;
    replica.react(Flag, ({ version }) => void seen[index].push(version), { kept: true });
    await states[index].ready;
  }
  // A plain client sends no snapshots, which could repair a missed change.
  const admin = (await manage(server.address)).jetstream();
  for (const version of numbers(10))
    await admin.publish(Flag.name, JSON.stringify({ name: "checkout", version }));
  await expect.poll(() => seen).toEqual([numbers(10), numbers(10)]);
  await replicas[0].transmit(Flag, { name: "checkout", version: 10 });
  expect(states[0].entry("checkout").value.version).toBe(10);
  await expect.poll(() => states[1].entry("checkout").value.version).toBe(10);
  await until("all are handled", () => handled.length >= 11);
  await untilAcked("api");
  expect(handled.toSorted((a, b) => a - b)).toEqual(numbers(11));
  expect(seen).toEqual([numbers(11), numbers(11)]);
});

test.each(["limits", "workqueue"])(
  "a member that only reads a state gets every change and takes no job, with retention by %s",
  async (retention) => {
    const { server, streams, join, incidents, untilAcked } = await openShop();
    // A state waits only 2 s for its subscription.
    await paceClockBy(server);
    await streams.add({ name: "SHOP", subjects: ["shop.>"], retention });
    const Flag = typeOf("Flag", { keep: true });
    const members = [await join({ service: "api" }), await join({ service: "api" })];
    const handled: number[] = [];
    await members[0].react(Flag, (n) => void handled.push(n)).ready;
    const seen = members.map((): number[] => []);
    for (const [index, member] of members.entries())
      await member.react(Flag, (n) => void seen[index].push(n), { kept: true }).ready;
    const admin = (await manage(server.address)).jetstream();
    // More than a subscription for calls takes before it ends.
    for (const n of numbers(150)) await admin.publish(Flag.name, String(n));
    await expect.poll(() => seen.map((each) => each.at(-1))).toEqual([149, 149]);
    await untilAcked("api");
    expect([handled, ...seen]).toEqual([numbers(150), numbers(150), numbers(150)]);
    expect(incidents).toEqual([]);
  },
);

test("a state gets every change if its login may create no consumer", async () => {
  const { server, join } = await openShop('publish: { deny: ["$JS.API.CONSUMER.CREATE.SHOP.>"] }');
  await paceClockBy(server);
  const Flag = typeOf("Flag", { keep: true });
  const member = await join({ service: "api" });
  const state = member.state(Flag);
  await state.ready;
  await (await manage(server.address)).jetstream().publish(Flag.name, "7");
  await expect.poll(() => state.entry()?.value).toBe(7);
});

test("a handler that a member adds later replays no old value into its state", async () => {
  const { server, join, untilAcked } = await openShop();
  await paceClockBy(server);
  const Flag = typeOf("Flag", { keep: "name" });
  const member = await join({ service: "api" });
  const [seen, handled] = [[], []];
  await member.react(Flag, ({ n }) => void seen.push(n), { kept: true }).ready;
  const admin = (await manage(server.address)).jetstream();
  for (const n of numbers(5)) await admin.publish(Flag.name, JSON.stringify({ name: "a", n }));
  await expect.poll(() => seen).toEqual(numbers(5));
  member.react(Flag, ({ n }) => void handled.push(n));
  await expect.poll(() => handled).toEqual(numbers(5));
  await untilAcked("api");
  expect(seen).toEqual(numbers(5));
});

test.each(["before", "after"])(
  "a handler's backlog adds keys to a state, and replaces no newer value, if it starts %s a change",
  async (when) => {
    const { server, join, untilAcked } = await openShop();
    await paceClockBy(server);
    const Flag = typeOf("Flag", { keep: "name" });
    const earlier = await join({ service: "api" });
    await earlier.react(Flag, () => {}).ready;
    await earlier.close();
    const admin = (await manage(server.address)).jetstream();
    const send = (name: string, n: number) => admin.publish(Flag.name, JSON.stringify({ name, n }));
    for (const [n, name] of ["a", "b", "b", "c"].entries()) await send(name, n);

    const member = await join({ service: "api" });
    const [seen, handled, changed] = [[], [], makeLatch()];
    const state = member.state(Flag);
    await member.react(Flag, ({ name, n }) => void (name === "b" && seen.push(n)), { kept: true })
      .ready;
    const handle = () => member.react(Flag, ({ n }) => changed.opened.then(() => handled.push(n)));
    if (when === "before") await handle().ready;
    await send("b", 4);
    await expect.poll(() => state.fresh("b")?.n).toBe(4);
    if (when === "after") handle();
    changed.open();
    await expect.poll(() => handled).toEqual(numbers(5));
    await untilAcked("api");
    expect(["a", "b", "c"].map((name) => state.fresh(name)?.n)).toEqual([0, 4, 3]);
    expect(seen.slice(seen.indexOf(4))).toEqual([4]);
  },
);

test("a handler with kept gets no backlog of an earlier sender after a newer value", async () => {
  const { server, join, untilAcked } = await openShop();
  await paceClockBy(server);
  const Flag = typeOf("Flag", { keep: "name" });
  const [member, earlier, later] = [await join({ service: "api" }), await join(), await join()];
  for (const n of [1, 2]) await earlier.transmit(Flag, { name: "a", n }, { confirm: true });
  await earlier.close({ lingerMs: 60_000 });
  const [seen, handled] = [[], []];
  await member.react(Flag, ({ n }) => void seen.push(n), { kept: true }).ready;
  await later.transmit(Flag, { name: "a", n: 3 }, { confirm: true });
  await expect.poll(() => seen.at(-1)).toBe(3);
  member.react(Flag, ({ n }) => void handled.push(n));
  await expect.poll(() => handled).toEqual([1, 2, 3]);
  await untilAcked("api");
  expect(seen.slice(seen.indexOf(3))).toEqual([3]);
});

test("a state gets every change at the stream's consumer limit", async () => {
  const { server, streams, join, incidents } = await openShop();
  await streams.add({ name: "SHOP", subjects: ["shop.>"], max_consumers: 1 });
  await (await join({ service: "billing" })).react(Order, () => {}).ready;
  const Flag = typeOf("Flag", { keep: "name" });
  const state = (await join({ service: "api" })).state(Flag);
  await expect
    .poll(() => incidents)
    .toContainEqual(expect.objectContaining({ code: "stream-problem" }));
  await (await manage(server.address)).jetstream().publish(Flag.name, '{"name":"a"}');
  await expect.poll(() => state.fresh("a")).toEqual({ name: "a" });
});

test("on a work queue, `ready` rejects for a kept value that the login may not subscribe to", async () => {
  const Flag = typeOf("Flag", { keep: true });
  const { streams, join } = await openShop(`subscribe: { deny: ["${Flag.name}"] }`);
  await streams.add({ name: "SHOP", subjects: ["shop.>"], retention: "workqueue" });
  const member = await join({ service: "api" });
  await expect(member.react(Flag, () => {}, { kept: true }).ready).rejects.toThrow(Flag.name);
});

test("each member's state gets a kept reply, which no stream stores", async () => {
  const { server, join } = await openShop();
  await paceClockBy(server);
  const Stock = new Question(typeOf("Count"), typeOf("Stock", { keep: true }));
  const [warehouse, shop] = [await join(), await join()];
  await warehouse.answer(Stock, (n) => n).ready;
  const seen = [[], []];
  for (const values of seen) {
    const member = await join({ service: "api" });
    await member.react(Stock.answered, (n) => void values.push(n), { kept: true }).ready;
  }
  for (const n of numbers(10)) await shop.ask(Stock, n);
  await expect.poll(() => seen).toEqual([numbers(10), numbers(10)]);
});

test("requests and replies are not stored, and reach a logger of the stream", async () => {
  const { join, open, plexusOf, streams } = await openShop();
  const [logger, catalogue] = [
    await join({ service: "log" }),
    await join({ service: "catalogue" }),
  ];
  const logged: string[] = [];
  await logger.reactRaw(Price.asked, (_, { topic }) => void logged.push(topic)).ready;
  await logger.reactRaw("shop.*.json", (_, { topic }) => void logged.push(`* ${topic}`)).ready;
  await catalogue.answer(Price, () => 100).ready;
  for (const requester of [await join(), await plexusOf(open())])
    expect(await requester.ask(Price, 1)).toBe(100);
  const once = ["* shop.Cents.json", "* shop.Price.json", "shop.Price.json"];
  await expect.poll(() => logged.toSorted()).toEqual([...once, ...once].toSorted());
  expect((await streams.info("SHOP")).state.messages).toBe(0);
});

test("a worker with a slow handler holds no job that it cannot start", async () => {
  const { join, consumerOf } = await openShop();
  const worker = await join({ service: "billing" });
  let runCount = 0;
  await worker.react(Order, () => (runCount++, never()), { concurrency: 3 }).ready;
  await store(await join(), numbers(20));
  await until("its slots are taken", () => runCount === 3);
  await expect
    .poll(() => consumerOf("billing"))
    .toMatchObject({ num_ack_pending: 3, num_pending: 17, num_waiting: 0 });
});

test.each(["hangs", "closes"])(
  "after many quick jobs, a worker that %s holds only the running one",
  async (end) => {
    const { server, join, incidents, consumerOf } = await openShop();
    if (end === "closes") await paceClockBy(server);
    const service = {
      service: "billing",
      attemptsMax: 1,
      // The server redelivers the hung job too if this process stalls for two thirds of this time.
      ackWaitMs: end === "hangs" ? 7_500 : 60_000,
    };
    const [api, first, second] = [await join(), await join(service), await join(service)];
    await first.react(Order, (id) => (id === 100 ? never() : undefined)).ready;
    await store(api, numbers(200));
    await until("it hangs", () => first.statsOf(Order).delivered === 101);
    await expect.poll(() => consumerOf("billing")).toMatchObject({ num_ack_pending: 1 });
    if (end === "closes") await first.close({ lingerMs: 2_000 });
    const runs: number[] = [];
    second.react(Order, (id) => void runs.push(id));
    const expected = numbers(200).slice(end === "closes" ? 100 : 101);
    await expect.poll(() => runs.toSorted((a, b) => a - b)).toEqual(expected);
    if (end === "closes") {
      expect(incidents.map(({ message }) => message)).toEqual([
        expect.stringContaining("lingerMs"),
      ]);
      return;
    }
    const slow = {
      kind: "slow-handler",
      code: "long-job",
      topic: Order.name,
      delivery: { sequence: 101, attempt: 1 },
    };
    await expect.poll(() => incidents).toMatchObject([slow]);
  },
);

test.each([
  ["close", {}, { lingerMs: 60_000 }],
  ["its transport", { lingerMs: 60_000 }, {}],
])(
  "a running job can publish and ask while its plexus closes, with the lingerMs of %s",
  async (_, own, given) => {
    const { join, open, plexusOf, countOf, consumerOf } = await openShop();
    const [api, worker] = [await join(), await plexusOf(open({ service: "billing" }, own))];
    await api.answer(Price, () => 100).ready;
    const [started, gate] = [makeLatch(), makeLatch()];
    await worker.react(Order, async () => {
      started.open();
      await gate.opened;
      await worker.transmit(Invoice, await worker.ask(Price, 1));
    }).ready;
    await store(api, [1, 2]);
    await started.opened;
    const closed = worker.close(given);
    // Longer than the default `lingerMs` of a plexus.
    setTimeout(gate.open, 2_100);
    await closed;
    expect(await countOf(Invoice)).toBe(1);
    await expect
      .poll(() => consumerOf("billing"))
      .toMatchObject({ num_ack_pending: 0, num_pending: 1 });
  },
);

const leastPermissions =
  'publish: ["shop.>", "$JS.API.>", "$JS.ACK.>"], subscribe: ["shop.>", "_INBOX.>"]';

test.for([
  ["unsubscribes and closes", 1, true, undefined],
  ["closes together with three others", 4, false, undefined],
  ["may use only the stream", 1, false, leastPermissions],
] as const)(
  "a worker that %s leaves each job to run once",
  async ([, count, unsubscribes, permissions]) => {
    const { server, join, incidents } = await openShop(permissions);
    // A closing worker gives the server only a moment to deliver.
    await paceClockBy(server);
    const api = await join();
    const workers = await Promise.all(numbers(count).map(() => join({ service: "billing" })));
    const runs: string[] = [];
    const halfway = makeLatch();
    const subscriptions = workers.map((worker) =>
      worker.react(Order, async (id, { delivery }) => {
        if (runs.push([id, delivery?.attempt].join("/")) === 200) halfway.open();
        await new Promise((resolve) => setTimeout(resolve, 2));
      }),
    );
    for (const { ready } of subscriptions) await ready;
    await Promise.all([store(api, numbers(500)), halfway.opened]);
    if (unsubscribes) subscriptions[0]?.unsubscribe();
    await Promise.all(workers.map((worker) => worker.close({ lingerMs: 60_000 })));
    const next = await join({ service: "billing" });
    next.react(Order, (id, { delivery }) => void runs.push([id, delivery?.attempt].join("/")));
    await expect
      .poll(() => runs.map((run) => Number.parseInt(run, 10)).toSorted((a, b) => a - b))
      .toEqual(numbers(500));
    // Without its handler, a worker has to return the jobs that it has pulled.
    const attempt = unsubscribes ? /\/[12]$/ : /\/1$/;
    expect(runs.filter((run) => !attempt.test(run))).toEqual([]);
    expect(incidents).toEqual([]);
  },
);

test("a closing worker runs the jobs of its last pull request", async () => {
  const { server, join, joinThroughRelay, consumerOf } = await openShop();
  await paceClockBy(server);
  const [worker, relay] = await joinThroughRelay({ service: "billing" });
  const stored = makeLatch();
  let runCount = 0;
  await worker.react(Order, () => (runCount++, stored.opened)).ready;
  const configBefore = (await consumerOf("billing"))?.config;
  await store(await join(), numbers(100));
  const pull = relay.holdFrom("CONSUMER.MSG.NEXT");
  stored.open();
  const passPull = await pull;
  const closed = worker.close({ lingerMs: 60_000 });
  passPull();
  await expect
    .poll(async () => (await consumerOf("billing"))?.delivered.consumer_seq)
    .toBeGreaterThan(1);
  await closed;
  const { delivered, config } = await consumerOf("billing");
  expect(runCount).toBe(delivered.consumer_seq);
  expect(config).toEqual(configBefore);
  await expect.poll(() => consumerOf("billing")).toMatchObject({ num_ack_pending: 0 });
});

test("no job goes to a closed worker's pull request, although another client subscribes to >", async () => {
  const { server, join, consumerOf } = await openShop();
  await paceClockBy(server);
  const tap = await connect({ servers: server.address });
  onTestFinished(() => tap.close());
  tap.subscribe(">", { callback: () => {} });
  await tap.flush();
  const [worker, sender] = [await join({ service: "billing" }), await join()];
  await worker.react(Order, () => {}).ready;
  await expect.poll(() => consumerOf("billing")).toMatchObject({ num_waiting: 1 });
  await worker.close({ lingerMs: 60_000 });
  await store(sender, [1]);
  const attempts: number[] = [];
  const next = await join({ service: "billing" });
  next.react(Order, (_, { delivery }) => void attempts.push(delivery.attempt));
  await expect.poll(() => attempts).toEqual([1]);
});

test("a worker without time to linger returns its running job", async () => {
  const { join, consumerOf } = await openShop();
  const [api, worker] = [await join(), await join({ service: "billing", ackWaitMs: 600_000 })];
  await worker.react(Order, (id) => (id === 100 ? never() : undefined)).ready;
  await store(api, numbers(200));
  await until("it hangs", () => worker.statsOf(Order).delivered === 101);
  await worker.flush();
  await expect.poll(() => consumerOf("billing")).toMatchObject({ num_ack_pending: 1 });
  await worker.close({ lingerMs: 0 });
  const ids = new Set();
  (await join({ service: "billing", ackWaitMs: 600_000 })).react(Order, (id) => void ids.add(id));
  await expect.poll(() => ids.size).toBe(100);
});

test("a closing worker finishes a job that one of its handlers has run", async () => {
  const { join, consumerOf } = await openShop();
  const [api, worker] = [await join(), await join({ service: "billing" })];
  const gate = makeLatch();
  let quickCount = 0;
  worker.react(Order, async () => void quickCount++, { concurrency: 20 });
  await worker.react(Order, () => gate.opened).ready;
  await store(api, numbers(20));
  await until("the quick handler has run all", () => quickCount === 20);
  const closed = worker.close({ lingerMs: 60_000 });
  gate.open();
  await closed;
  await expect
    .poll(() => consumerOf("billing"))
    .toMatchObject({ num_ack_pending: 0, num_pending: 0 });
});

test("the letters of two services reach every subscriber, also the order's publisher", async () => {
  const { join, open, plexusOf, lettersOf, streams } = await openShop();
  await join({ name: "USERS" });
  const [api, monitor, plain] = [
    await join(),
    await join({ service: "monitor" }),
    await plexusOf(open()),
  ];
  const letters = [await lettersOf(api), await lettersOf(monitor), await lettersOf(plain)];
  expect((await streams.info("SHOP")).config.subjects).toEqual(["dead-letter.SHOP.>"]);
  for (const service of ["billing", "mail"]) {
    const worker = await join({ service, attemptsMax: 2 });
    await worker.react(Order, () => Promise.reject(new Error(`${service} failed`))).ready;
  }
  await store(api, [1]);
  await expect.poll(() => letters.map(({ length }) => length)).toEqual([2, 2, 2]);
  expect(letters[0].toSorted()).toEqual(["billing failed", "mail failed"]);
  await expect(api.reactRaw("dead-letter.USERS.>", () => {}).ready).rejects.toThrow(
    "has the dead letters",
  );
});

test("a permanent failure and an undecodable payload end the retries, and incidents name the job", async () => {
  const { join, incidents, lettersOf } = await openShop();
  const [api, worker] = [await join(), await join({ service: "billing" })];
  const letters = await lettersOf(api);
  await worker.react(Order, () => Promise.reject(new PermanentError("the card has expired"))).ready;
  await api.transmit(Order, 1, { idempotencyKey: "order-1" });
  await api.transmitRaw(Order, Uint8Array.of(0xff));
  await expect
    .poll(() => letters)
    .toEqual(["the card has expired", expect.stringContaining("cannot be decoded")]);
  const [messageId, attempt] = ["key.order-1:shop.Order.json", 1];
  const message = expect.stringContaining(`message ${messageId}, attempt 1`);
  expect(incidents).toMatchObject([
    { kind: "reactant-failed", message, delivery: { messageId, attempt } },
    { reason: "dead-letter", message, delivery: { messageId, attempt } },
    { reason: "undecodable" },
    { reason: "dead-letter", delivery: { attempt } },
  ]);
});

test("a job is retried although aroundHandler catches its error", async () => {
  const { open, join, untilAcked } = await openShop();
  const worker = new Plexus({
    ganglia: [open({ service: "billing" })],
    aroundHandler: (_, next) => next().catch(() => {}),
  });
  onTestFinished(() => worker.close());
  worker.on("incident", () => {});
  const attempts: number[] = [];
  await worker.react(Order, (_, { delivery }) => {
    attempts.push(delivery.attempt);
    if (delivery.attempt === 1) throw new Error("the database is down");
  }).ready;
  await store(await join(), [1]);
  await expect.poll(() => attempts).toEqual([1, 2]);
  await untilAcked("billing");
});

test("a worker that also forwards its jobs to another stream holds only those of its slots", async () => {
  const { join, open, plexusOf, consumerOf, countOf } = await openShop();
  const copies = open({ name: "COPY" }, { prefix: "copy" });
  const worker = await plexusOf(open({ service: "billing" }), copies);
  await worker.react(Order, never, { concurrency: 3 }).ready;
  await store(await join(), numbers(20));
  await expect.poll(() => countOf({ name: `copy.${Order.name}` }, "COPY")).toBe(3);
  expect(await consumerOf("billing")).toMatchObject({ num_ack_pending: 3, num_waiting: 0 });
});

test("a bridge without a handler pulls many jobs at once", async () => {
  const { server, join, open, plexusOf, untilAcked } = await openShop();
  const bridge = await plexusOf(open({ service: "bridge" }), open(undefined, { prefix: "out" }));
  await bridge.adapt(Order);
  await untilAcked("bridge");
  const client = await connect({ servers: server.address });
  onTestFinished(() => client.close());
  const batches: number[] = [];
  client.subscribe("$JS.API.CONSUMER.MSG.NEXT.SHOP.*", {
    callback: (_, pull) => void batches.push(pull.json().batch),
  });
  await client.flush();
  await store(await join(), numbers(5));
  await expect.poll(() => Math.max(...batches)).toBeGreaterThan(100);
});

test.each([
  ["a new stream outlasts the default retries", undefined, 300, []],
  ["an existing stream stays, and is reported once", 120, 120, [/for 120 s.*take 156 s/]],
])("the duplicate window of %s", async (_, given, seconds, messages) => {
  const { join, streams, incidents, countOf } = await openShop();
  const api = await join();
  if (given !== undefined) await streams.update("SHOP", { duplicate_window: given * 1e9 });
  const worker = await join({ service: "billing", retryDelaysMs: undefined });
  await worker.react(Order, (id) => worker.transmit(Invoice, id, { idempotencyKey: String(id) }))
    .ready;
  await store(api, numbers(3));
  await expect.poll(() => countOf(Invoice)).toBe(3);
  expect((await streams.info("SHOP")).config.duplicate_window).toBe(seconds * 1e9);
  expect(incidents.map(({ message }) => message)).toEqual(
    messages.map((each) => expect.stringMatching(each)),
  );
});

test.each([{}, { service: "catalogue" }])(
  "answer and ask do not add their namespace to the stream: %o",
  async (stream) => {
    const { server, join, streams } = await openShop();
    const client = await connect({ servers: server.address });
    onTestFinished(() => client.close());
    const needsSubject = client.info.version.startsWith("2.9.");
    const subjects = async () => (await streams.info("SHOP")).config.subjects;
    const [requester, first, second] = [await join(), await join(stream), await join(stream)];
    for (const responder of [first, second]) await responder.answer(Price, () => 100).ready;
    for (const options of [{}, { match: () => true }])
      expect(await requester.ask(Price, 1, options)).toBe(100);
    await first.close();
    const allowed = needsSubject ? [Price.asked.name, Price.answered.name] : [];
    expect((await subjects()).filter((each) => !allowed.includes(each))).toEqual([
      "dead-letter.SHOP.>",
    ]);
    await second.react(Price.asked, () => {}).ready;
    expect(await streams.find(Price.asked.name)).toBe("SHOP");
  },
);

test("a plain request runs once in a service, before and after the stream captures it", async () => {
  const { server, join, untilAcked } = await openShop();
  const client = await connect({ servers: server.address });
  onTestFinished(() => client.close());
  const runs: number[] = [];
  for (const count of [20, 40]) {
    const responder = await join({ service: "catalogue" });
    await responder.answer(Price, (id) => runs.push(id)).ready;
    for (const id of numbers(count).slice(-20)) client.publish(Price.asked.name, `${id}`);
    await expect.poll(() => new Set(runs).size).toBe(count);
    await store(responder, [1]);
  }
  await untilAcked("catalogue");
  expect(runs.toSorted((a, b) => a - b)).toEqual(numbers(40));
});

test("a responder of a service gets the messages that were confirmed while it was down", async () => {
  const { join } = await openShop();
  const old = await join({ service: "catalogue" });
  await old.answer(Price, () => 100).ready;
  await old.close();
  const api = await join();
  for (const id of numbers(3)) await api.transmit(Price.asked, id, { confirm: true });
  const runs: number[] = [];
  (await join({ service: "catalogue" })).answer(Price, (id) => runs.push(id));
  await expect.poll(() => runs).toEqual(numbers(3));
});

test("acknowledged messages free all their bytes of the send window", async () => {
  const { open, plexusOf, countOf } = await openShop();
  const sendHighWaterBytes = 100;
  const api = await plexusOf(open({}, { sendHighWaterBytes }));
  // A leak of one byte for each message would block the last one.
  for (let id = 0; id <= sendHighWaterBytes; id++) {
    await api.transmit(Order, id);
    await api.flush();
  }
  expect(await countOf(Order)).toBe(sendHighWaterBytes + 1);
});
