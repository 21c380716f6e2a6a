/** Questions and answers with programs that have only a NATS client, and with NATS services. */
import { Svcm } from "@nats-io/services";
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { AnswerError } from "../../../src/util/errors.ts";
import { connect, startServer } from "./server.ts";

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec());
const Level = new Neuron("Level", brewery, jsonCodec());
const Count = new Question(Stock, Level);

const patience = { timeout: 30_000 };

const join = async (server, options) => {
  const { ganglion } = await connect(server, options);
  const plexus = new Plexus({ ganglia: [ganglion] });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  onTestFinished(() => plexus.close());
  return { plexus, incidents };
};

const bareClient = async ({ address }) => {
  const client = await connectBare({ servers: address });
  onTestFinished(() => client.close());
  const ask = async (subject, question) => {
    const reply = await client.request(subject, JSON.stringify(question), patience);
    const error = reply.headers?.get("Nats-Service-Error");
    const code = reply.headers?.get("Nats-Service-Error-Code");
    return error ? { error, code, data: reply.string() } : reply.json();
  };
  return { client, ask };
};

const collect = async (answers) => {
  const all = [];
  for await (const answer of await answers) all.push(answer);
  return all;
};

test.each([
  ["a plain server", {}, "dev.brewery.Stock.json"],
  ["a prefix", { prefix: "plant7" }, "plant7.dev.brewery.Stock.json"],
])("with %s, a bare client gets an answer of one who answers", async (_, options, subject) => {
  const server = await startServer();
  const { client, ask } = await bareClient(server);
  const calls = [];
  const offices = [await join(server, options), await join(server, options)];
  for (const [index, { plexus }] of offices.entries()) {
    const answering = plexus.answer(Count, async function* ({ tank }, { sender }) {
      calls.push([index, tank, sender]);
      yield { part: 1 };
      if (tank === "Z") throw new AnswerError("no such\ntank", { data: { tank } });
      yield { bottles: 12 };
    });
    await answering.ready;
    if (index === 1) await client.flush();
  }
  for (let count = 0; count < 5; count++)
    expect(await ask(subject, { tank: "A" })).toEqual({ bottles: 12 });
  expect(calls.map(([, ...rest]) => rest)).toEqual(
    Array.from({ length: 5 }, () => ["A", undefined]),
  );
  expect(await ask(subject, { tank: "Z" })).toEqual({
    error: "no such tank",
    code: "500",
    data: '{"tank":"Z"}',
  });
  for (const { plexus } of offices) await plexus.close();
  await expect(ask(subject, {})).rejects.toThrow(/no responders/);
  expect(offices.flatMap(({ incidents }) => incidents)).toEqual([]);
});

test("a bare client learns that a payload is no question, and that too many wait", async () => {
  const server = await startServer();
  const { ask, client } = await bareClient(server);
  const { plexus } = await join(server);
  let isOpen = (): void => {};
  const opened = new Promise((resolve) => {
    isOpen = resolve;
  });
  const limits = { concurrency: 1, waitingMax: 0 };
  const answer = async () => {
    await opened;
    return { bottles: 1 };
  };
  await plexus.answer(Count, answer, limits).ready;
  const unreadable = await client.request("dev.brewery.Stock.json", "{", patience);
  expect(unreadable.headers.get("Nats-Service-Error-Code")).toBe("400");
  const first = ask("dev.brewery.Stock.json", {});
  await client.flush();
  expect(await ask("dev.brewery.Stock.json", {})).toMatchObject({ code: "503" });
  isOpen();
  expect(await first).toEqual({ bottles: 1 });
});

test("what answers is a service to the tools of NATS", async () => {
  const server = await startServer();
  const { client, ask } = await bareClient(server);
  const { plexus } = await join(server);
  await plexus.answer(Count, () => ({ bottles: 12 })).ready;
  await ask("dev.brewery.Stock.json", {});
  const services = new Svcm(client).client({ strategy: "stall", maxWait: patience.timeout });
  const [{ name, id }, ...others] = await collect(services.ping());
  expect([name, others]).toEqual(["plexo", []]);
  const endpoint = { name: "dev-brewery-Stock-json", subject: "dev.brewery.Stock.json" };
  expect(await collect(services.info("plexo", id))).toMatchObject([
    { endpoints: [{ ...endpoint, queue_group: "q" }] },
  ]);
  expect(await collect(services.stats("plexo"))).toMatchObject([
    { endpoints: [{ ...endpoint, num_requests: 1, num_errors: 0 }] },
  ]);
});

test("a plexus asks a service, and learns its errors and its end", async () => {
  const server = await startServer();
  const { client } = await bareClient(server);
  const service = await new Svcm(client).add({ name: "counter", version: "1.0.0" });
  service.addEndpoint("stock", {
    subject: "dev.brewery.*.json",
    handler: (_, message) => {
      const { tank } = message.json();
      if (tank === "Z") message.respondError(404, "no such tank", '{"tank":"Z"}');
      else message.respond(JSON.stringify({ bottles: 12 }));
    },
  });
  await client.flush();
  const { plexus } = await join(server);
  const logger = await join(server);
  const logged = [];
  await logger.plexus.react(Stock, ({ tank }) => void logged.push(tank)).ready;
  expect(await plexus.ask(Count, { tank: "A" })).toEqual({ bottles: 12 });
  expect(await collect(plexus.askAll(Count, { tank: "B" }))).toEqual([
    { sender: undefined, value: { bottles: 12 } },
  ]);
  const failure = await plexus.ask(Count, { tank: "Z" }).catch((error) => error);
  expect(failure).toBeInstanceOf(AnswerError);
  expect(failure).toMatchObject({ message: "no such tank", data: { tank: "Z" } });
  await expect.poll(() => logged).toEqual(["A", "B", "Z"]);
  await logger.plexus.close();
  await service.stop();
  await expect(plexus.ask(Count, { tank: "A" })).rejects.toMatchObject({ reason: "nobody" });
});

test("who may not use the subjects of services answers and asks as before", async () => {
  const permissions = '{ publish: { deny: "$SRV.>" }, subscribe: { deny: "$SRV.>" } }';
  const server = await startServer({
    configuration: `authorization: { users: [{ user: a, password: b, permissions: ${permissions} }] }`,
  });
  const user = { user: "a", password: "b" };
  const office = await join(server, user);
  const cellar = await join(server, user);
  await expect(cellar.plexus.ask(Count, {})).rejects.toMatchObject({ reason: "nobody" });
  await office.plexus.answer(Count, () => ({ bottles: 12 })).ready;
  expect(await cellar.plexus.ask(Count, {})).toEqual({ bottles: 12 });
  expect([...office.incidents, ...cellar.incidents]).toEqual([]);
});

test("those who ask and those who answer may share their other messages in a group", async () => {
  const server = await startServer();
  const group = { group: "workers" };
  const offices = [await join(server, group), await join(server, group)];
  for (const { plexus } of offices) await plexus.answer(Count, ({ tank }) => ({ tank })).ready;
  const cellars = [await join(server, group), await join(server, group)];
  const tanks = Array.from({ length: 10 }, (_, tank) => ({ tank }));
  for (const { plexus } of cellars) {
    expect(await Promise.all(tanks.map((tank) => plexus.ask(Count, tank)))).toEqual(tanks);
  }
});

test("in a group, questions arrive through a later ganglion, and no longer than they are answered", async () => {
  const server = await startServer();
  const group = { group: "workers" };
  const office = await join(server, group);
  const [cellar, other] = [new Plexus(), await join(server, group)];
  onTestFinished(() => cellar.close());
  const answering = cellar.answer(Count, ({ tank }) => ({ tank }));
  await answering.ready;
  cellar.infuse((await connect(server, group)).ganglion);
  await other.plexus.answer(Count, () => ({ tank: "other" })).ready;
  const answers = new Set();
  await vi.waitFor(async () => {
    answers.add((await office.plexus.ask(Count, { tank: "A" })).tank);
    expect(answers).toEqual(new Set(["A", "other"]));
  }, patience);
  answering.unsubscribe();
  await cellar.flush();
  // Now questions for the other one do not come here any more.
  const before = cellar.stats().received;
  for (let number = 0; number < 5; number++) {
    expect(await office.plexus.ask(Count, {})).toEqual({ tank: "other" });
  }
  expect(cellar.stats().received).toBe(before);
});

test("a service on one of two servers is found, and a filter keeps requests out", async () => {
  const servers = [await startServer(), await startServer()];
  const { client } = await bareClient(servers[0]);
  const service = await new Svcm(client).add({ name: "counter", version: "1.0.0" });
  const handler = (_, message) => message.respond('{"bottles":12}');
  service.addEndpoint("stock", { subject: Stock.name, handler });
  await client.flush();
  const ganglia = await Promise.all(
    servers.map(async (server) => (await connect(server, { segment: server.address })).ganglion),
  );
  const plexus = new Plexus({ ganglia });
  onTestFinished(() => plexus.close());
  expect(await plexus.ask(Count, {})).toEqual({ bottles: 12 });
  await plexus.close();
  const deaf = await join(servers[1], { ignored: [Stock] });
  deaf.plexus.infuse((await connect(servers[0])).ganglion);
  await deaf.plexus.answer(Count, () => ({ bottles: 1 })).ready;
  const { ask } = await bareClient(servers[1]);
  await expect(ask(Stock.name, {})).rejects.toThrow(/no responders/);
});

test("an answer that is too long for the server is an error, and so is one without a text", async () => {
  const server = await startServer();
  const { client, ask } = await bareClient(server);
  const { plexus } = await join(server);
  const answering = plexus.answer(Count, ({ length }) => ({ text: "x".repeat(length) }));
  await answering.ready;
  const { code, error } = await ask(Stock.name, { length: 1_048_576 });
  expect([code, error]).toEqual(["500", expect.stringContaining("takes 1048576 at most")]);
  expect(await ask(Stock.name, { length: 1 })).toEqual({ text: "x" });
  answering.unsubscribe();
  const service = await new Svcm(client).add({ name: "counter", version: "1.0.0" });
  const handler = (_, message) => message.respondError(404, "", "");
  service.addEndpoint("stock", { subject: Stock.name, handler });
  await client.flush();
  await expect(plexus.ask(Count, {})).rejects.toThrow("error 404");
});

test("a plexus asks a client that replies without being a service", async () => {
  const server = await startServer();
  const { client } = await bareClient(server);
  const { plexus } = await join(server);
  client.subscribe("dev.brewery.Stock.json", {
    callback: (_, message) => message.respond(JSON.stringify({ bottles: 7 })),
  });
  await client.flush();
  expect(await plexus.ask(Count, {})).toEqual({ bottles: 7 });
  expect(await plexus.ask(Count, {}, { match: () => true })).toEqual({ bottles: 7 });
});
