/** Jobs from `plexo/client`, judged by what the stream holds. */
import { type Incident, Neuron, openGanglion, Question, TransportError, UsageError } from "plexo";
import type { Client } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { startServer } from "../../integration/client-server/wire.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { pageOf, startReplica, startStream } from "./settings-site.ts";

const type = (name: string, options = {}) => new Neuron(name, "vend", jsonCodec(), options);
const [Sale, Note] = [type("Sale"), type("Note")];
const confirmed = { confirm: true, timeoutMs: Infinity };
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);

async function salesIn({ address }: { address: string }): Promise<unknown[]> {
  const { streams } = await manage(address);
  const { state } = await streams.info("SITE");
  const messages = numbers(state.last_seq).map((n) => streams.getMessage("SITE", { seq: n + 1 }));
  return (await Promise.all(messages))
    .filter(({ subject }) => subject === Sale.name)
    .map((message) => message.json());
}

/** Resolves when the server has handled the client's earlier jobs, by a job that it refuses at once. */
async function handled(client: Client): Promise<void> {
  await client.transmit(type("Level", { keep: true }), 0, confirmed).catch(() => {});
}

/** A load balancer in front of the replicas. */
async function startBalancer(url: string) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const pointTo = (target: string) => {
    relay.target = { host: "127.0.0.1", port: Number(new URL(target).port) };
  };
  pointTo(url);
  return { relay, pointTo, url: `ws://127.0.0.1:${relay.address.port}` };
}

/** Sends a job whose `ok` is lost after the stream has stored it, and moves the client to `next`. */
async function loseConfirmation(first: string, next: string, options = {}, clientOptions = {}) {
  const balancer = await startBalancer(first);
  const machine = pageOf(balancer.url, { retryMinMs: 10, ...clientOptions });
  await machine.transmit(Sale, "before", confirmed);
  const held = balancer.relay.holdFrom('"op":"ok"');
  const outcome = machine.transmit(Sale, "repeated", { ...confirmed, ...options });
  await held;
  balancer.pointTo(next);
  balancer.relay.cut();
  return outcome;
}

test.each([
  ["without a key", {}],
  ["with a key", { idempotencyKey: "17" }],
])("a job %s that is repeated through another replica is stored once", async (_, options) => {
  const { nats, url } = await startStream();
  const [one, other] = [await startReplica(url), await startReplica(url)];
  await loseConfirmation(one.url, other.url, options);
  expect(await salesIn(nats)).toEqual(["before", "repeated"]);
});

test.each([
  ["its key, if the user stays", { idempotencyKey: "17" }, () => "ann"],
  ["its number, if the user changes", {}, (token: string) => ({ id: "ann", token })],
])("a renewed login repeats a job under %s", async (_, options, userOf) => {
  const { nats, url } = await startStream();
  const authorize = (_request: unknown, token: string) => ({ user: userOf(token), send: [Sale] });
  const replica = await startReplica(url, { clients: { authorize } });
  let loginCount = 0;
  await loseConfirmation(replica.url, replica.url, options, { token: () => `${++loginCount}` });
  expect([loginCount, await salesIn(nats)]).toEqual([2, ["before", "repeated"]]);
});

test("a server confirms its running jobs before it ends a login", async () => {
  needs("POSIX signals");
  const { nats, url } = await startStream();
  const authorize = (_: unknown, token = "") => ({ user: { token }, send: [Sale] });
  const { clientServer, ...replica } = await startReplica(url, { clients: { authorize } });
  let loginCount = 0;
  const machine = pageOf(replica.url, { token: () => `${++loginCount}`, retryMinMs: 10 });
  await machine.transmit(Sale, 0, confirmed);
  nats.halt();
  const storing = machine.transmit(Sale, 1, { ...confirmed, idempotencyKey: "1" });
  await handled(machine);
  for (const client of clientServer.clients) client.reauthorize();
  nats.go();
  await storing;
  expect(await salesIn(nats)).toEqual([0, 1]);
});

test("jobs outlast a killed server that had no stream to pass them to", async () => {
  const { nats, url } = await startStream();
  const [one, other] = [await startServe([url]), await startServe([url])];
  const balancer = await startBalancer(one.socketUrl);
  let { token } = one;
  const machine = pageOf(balancer.url, { token: () => token, retryMinMs: 10, retryMaxMs: 100 });
  await machine.transmit(Sale, 0, confirmed);
  await nats.stop();
  const storing = numbers(700).map((n) => machine.transmit(Sale, n + 1, confirmed));
  await handled(machine);
  token = other.token;
  balancer.pointTo(other.socketUrl);
  one.command.child.kill("SIGKILL");
  await nats.restart();
  await Promise.all(storing);
  other.command.child.kill("SIGKILL");
  expect((await salesIn(nats)).toSorted((a, b) => a - b)).toEqual(numbers(701));
});

class Account {
  readonly #token: string;
  constructor(token: string) {
    this.#token = token;
  }
  get token() {
    return this.#token;
  }
}

test.each([
  ["an id", (token: string) => token],
  ["a record", (token: string) => ({ id: token })],
  ["an object with private fields", (token: string) => new Account(token)],
  ["null", () => null],
  ["missing", () => undefined],
])("one user's key suppresses no other's job if the user is %s", async (_, userOf) => {
  const { nats, url } = await startStream();
  const authorize = (_request: unknown, token = "") => ({ user: userOf(token), send: [Sale] });
  const replica = await startReplica(url, { clients: { authorize } });
  for (const token of ["ann", "bob", "ann"]) {
    const machine = pageOf(replica.url, { token });
    await machine.transmit(Sale, token, { ...confirmed, idempotencyKey: "17" });
  }
  expect(await salesIn(nats)).toEqual(["ann", "bob"]);
});

test("a key is refused if the server cannot tell its users apart", async () => {
  const { nats, url } = await startStream();
  const { page } = await startReplica(url, { clients: { authorize: () => ({ send: [Sale] }) } });
  const withKey = page.transmit(Sale, 1, { ...confirmed, idempotencyKey: "17" });
  await expect(withKey).rejects.toThrow("idempotencyKey needs a token, or a user");
  await page.transmit(Sale, 2, confirmed);
  expect(await salesIn(nats)).toEqual([2]);
});

test("a trusted client shares its keys with a plexus", async () => {
  const { nats, url } = await startStream();
  const { plexus, page } = await startReplica(url);
  await plexus.transmit(Sale, "plexus", { ...confirmed, idempotencyKey: "17" });
  await page.transmit(Sale, "client", { ...confirmed, idempotencyKey: "17" });
  expect(await salesIn(nats)).toEqual(["plexus"]);
});

test("a server that is also a worker runs a repeated job once", async () => {
  const { url } = await startStream();
  const { plexus, page, ...replica } = await startReplica(`${url}&service=booking`);
  const booked: unknown[] = [];
  await plexus.react(Sale, (sale) => void booked.push(sale)).ready;
  await loseConfirmation(replica.url, replica.url);
  await page.transmit(Sale, "after", confirmed);
  await expect.poll(() => booked).toEqual(["before", "repeated", "after"]);
});

test("a job is refused without a stream, for a kept type, and with an invalid key", async () => {
  const { url, plainUrl } = await startStream();
  const [plain, { page }] = [await startReplica(plainUrl), await startReplica(url)];
  const received: unknown[] = [];
  plain.plexus.react(Sale, (sale) => void received.push(sale));
  await expect(plain.page.transmit(Sale, 1, confirmed)).rejects.toThrow("needs a NATS stream");
  const Level = type("Level", { keep: true });
  await expect(page.transmit(Level, 1, confirmed)).rejects.toThrow("is kept");
  for (const idempotencyKey of ["", "k".repeat(257), "\ud800"]) {
    const storing = page.transmit(Sale, 1, { ...confirmed, idempotencyKey });
    await expect(storing).rejects.toThrow("idempotencyKey");
  }
  expect(received).toEqual([]);
});

test("a job that the stream refuses rejects, and the next one is stored", async () => {
  const { nats, url } = await startStream("max_payload: 2048");
  const { page } = await startReplica(url);
  await expect(page.transmit(Sale, "x".repeat(4096), confirmed)).rejects.toThrow("too long");
  await page.transmit(Sale, 2, confirmed);
  expect(await salesIn(nats)).toEqual([2]);
});

test("a server without a stream refuses a job, and the error says if an earlier attempt may be stored", async () => {
  const { nats, url, plainUrl } = await startStream();
  const [storing, plain] = [await startReplica(url), await startReplica(plainUrl)];
  await expect(plain.page.transmit(Sale, 1, confirmed)).rejects.toThrow(UsageError);
  const error = await loseConfirmation(storing.url, plain.url).catch((cause) => cause);
  expect(error).toBeInstanceOf(TransportError);
  expect(error.message).toMatch(/an earlier attempt may have stored the job/);
  expect(await salesIn(nats)).toEqual(["before", "repeated"]);
});

test("stalled jobs of any size delay no message or request, and their limits are free afterwards", async () => {
  const { nats, url } = await startStream();
  const { plexus, ...replica } = await startReplica(url, {
    transport: { queueBytesMax: 10 * 2 ** 20, retryMinMs: 10, retryMaxMs: 100 },
  });
  const [Reading, Price] = [type("Reading"), new Question(type("Price"), type("Priced"))];
  const readings: unknown[] = [];
  plexus.react(Reading, (reading) => void readings.push(reading));
  await plexus.answer(Price, () => 250).ready;
  const machines = numbers(12).map(() => pageOf(replica.url));
  for (const [round, [count, length]] of [
    [150, 1],
    [2, 900_000],
  ].entries()) {
    await Promise.all(machines.map((machine) => machine.transmit(Sale, 0, confirmed)));
    await nats.stop();
    const storing = machines.flatMap((machine) =>
      numbers(count).map(() => machine.transmit(Sale, "x".repeat(length), confirmed)),
    );
    for (const machine of machines) {
      await machine.transmit(Reading, round);
      expect(await machine.ask(Price, 1, { timeoutMs: 60_000 })).toBe(250);
    }
    expect(readings.splice(0)).toEqual(machines.map(() => round));
    await nats.restart();
    await Promise.all(storing);
  }
  const { state } = await (await manage(nats.address)).streams.info("SITE", {
    subjects_filter: ">",
  });
  expect(state.subjects).toEqual({ [Sale.name]: 12 * (1 + 150 + 1 + 2), [Reading.name]: 24 });
});

test("a job that times out may still be stored, and says so", async () => {
  needs("POSIX signals");
  const { nats, url } = await startStream();
  const { page } = await startReplica(url);
  await page.transmit(Sale, 0, confirmed);
  nats.halt();
  const options = { confirm: true, idempotencyKey: "1" };
  await expect(page.transmit(Sale, 1, { ...options, timeoutMs: 50 })).rejects.toThrow(
    "the stream has not taken the message within 50 ms; it may still take effect",
  );
  nats.go();
  await page.transmit(Sale, 1, { ...options, timeoutMs: Infinity });
  expect(await salesIn(nats)).toEqual([0, 1]);
});

test.each(["down", "frozen"])(
  "a server that stops while NATS is %s reports no message that a client holds",
  async (outage) => {
    needs("POSIX signals");
    const { nats, url } = await startStream();
    const { plexus, ...replica } = await startReplica(url);
    const incidents: Incident[] = [];
    plexus.on("incident", (incident) => void incidents.push(incident));
    const balancer = await startBalancer(replica.url);
    const machine = pageOf(balancer.url, { retryMinMs: 10, retryMaxMs: 100 });
    await machine.transmit(Sale, 0, confirmed);
    if (outage === "frozen") nats.halt();
    else {
      await nats.stop();
      await expect.poll(() => incidents).toMatchObject([{ kind: "connection-lost" }]);
    }
    const storing = [1, 2, 3].map((n) => machine.transmit(Sale, n, confirmed));
    const notes: unknown[] = [];
    plexus.react(Note, (note) => void notes.push(note));
    await machine.transmit(Note, 1);
    await expect.poll(() => notes).toEqual([1]);
    await plexus.close({ lingerMs: 0 });
    expect(incidents.filter(({ kind }) => kind === "dropped")).toEqual([]);
    if (outage === "frozen") nats.go();
    else await nats.restart();
    balancer.pointTo((await startReplica(url)).url);
    balancer.relay.cut();
    await Promise.all(storing);
    expect(await salesIn(nats)).toEqual([0, 1, 2, 3]);
  },
);

test("a stalled handler in the server neither hides nor stops the stream's confirmations", async () => {
  const { nats, url } = await startStream();
  const ganglia = [await openGanglion(url)];
  const { plexus, incidents, ...server } = await startServer({}, { ganglia, sendTimeoutMs: 200 });
  const machine = pageOf(server.url);
  plexus.react(Sale, () => new Promise(() => {}), { queue: { limit: 300 } });
  await Promise.all(numbers(1_200).map((n) => machine.transmit(Sale, n, confirmed)));
  expect(await salesIn(nats)).toHaveLength(1_200);
  await expect.poll(() => incidents.map(({ kind }) => kind)).toContain("dropped");
});

test("a job waits for room in the stream's queue beyond the server's send timeout", async () => {
  const { nats, url } = await startStream();
  const ganglia = [
    await openGanglion(url, { queue: { limit: 1 }, retryMaxMs: 100, retryMinMs: 10 }),
  ];
  const { incidents, ...server } = await startServer({}, { ganglia, sendTimeoutMs: 1 });
  const machine = pageOf(server.url);
  await machine.transmit(Sale, 0, confirmed);
  await nats.stop();
  await expect.poll(() => incidents).toMatchObject([{ kind: "connection-lost" }]);
  const storing = [1, 2].map((n) => machine.transmit(Sale, n, confirmed));
  await handled(machine);
  await nats.restart();
  await Promise.all(storing);
  expect(await salesIn(nats)).toEqual([0, 1, 2]);
});

test("a job fails if one of two streams refuses it", async () => {
  const [first, second] = [await startStream(), await startStream()];
  await (await openGanglion(second.url)).close();
  await (await manage(second.nats.address)).streams.update("SITE", { max_msg_size: 2_000 });
  const ganglia = [await openGanglion(first.url), await openGanglion(second.url)];
  const { url } = await startServer({}, { ganglia });
  const storing = pageOf(url).transmit(Sale, "x".repeat(5_000), confirmed);
  await expect(storing).rejects.toThrow("too long");
});

test("a transport beside the stream reports a job that it cannot send", async () => {
  const { nats, url } = await startStream();
  const pair = await openGanglion("pair://127.0.0.1:0?bind", { messageBytesMax: 4_000 });
  const ganglia = [await openGanglion(url), pair];
  const { incidents, ...server } = await startServer({}, { ganglia });
  await pageOf(server.url).transmit(Sale, "x".repeat(5_000), confirmed);
  expect(await salesIn(nats)).toHaveLength(1);
  expect(incidents).toMatchObject([{ kind: "dropped", reason: "unsendable" }]);
});
