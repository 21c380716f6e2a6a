import { expect, test } from "vitest";
import { originOfText } from "../../../src/core/impulse-id.ts";
import { Question } from "../../../src/core/question.ts";
import type { Permissions } from "../../../src/ganglion/websocket/server.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { encodeFields } from "../../../src/protocol/compact/fields.ts";
import { encodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import { networkTopic } from "../../../src/protocol/kept/network-topic.ts";
import { answersTopic } from "../../../src/protocol/requests/control-priority.ts";
import { FrameWriter } from "../../../src/protocol/requests/frame-writer.ts";
import { answerByIndex, Open } from "../../support/requests/keyed.ts";
import { rawClient } from "./raw-client.ts";
import {
  collect,
  Double,
  Level,
  Note,
  Reading,
  Secret,
  type Server,
  serve,
  until,
  visit,
} from "./site.ts";

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const everything = { send: [">"], receive: [">"] };

/** The token names the user. */
function serveUsers(users: Record<string, Permissions<string>>): Promise<Server> {
  return serve({ authorize: (_, user = "") => users[user] && { user, ...users[user] } });
}

test("a client sends and receives only what authorize lists, and is told so", async () => {
  const server = await serveUsers({ ann: { send: [Note], receive: [Reading] } });
  const page = await visit(server, { token: "ann" });
  const all: string[] = [];
  await page.plexus.reactRaw(">", (_, { topic }) => void all.push(topic)).ready;
  await server.plexus.transmit(Secret, "rice");
  await server.plexus.transmit(Reading, 1);
  const secret = page.plexus.state(Secret);
  expect(await secret.ready).toEqual({ isComplete: false, missingCount: 0 });
  await server.plexus.flush();
  expect([all, secret.all()]).toEqual([[Reading.name], []]);
  expect(page.incidents.map(({ message }) => message).join()).toContain(
    `does not permit this client to receive ${Secret.name}`,
  );
  await expect(page.plexus.transmit(Reading, 2)).rejects.toThrow(
    "does not permit this client to send",
  );
});

test("a request that a client may not make says so", async () => {
  const server = await serveUsers({ ann: { receive: [">"] } });
  server.plexus.answer(Double, (value) => 2 * value);
  const page = await visit(server, { token: "ann" });
  await expect(page.plexus.ask(Double, 1)).rejects.toThrow("does not permit this client to send");
});

test("a plexus gets nothing by a permission with keys", async () => {
  const server = await serveUsers({
    ann: { send: [{ type: Double, keys: ["A"] }], receive: [{ type: Secret, keys: ["A"] }] },
  });
  server.plexus.answer(Double, (value) => 2 * value);
  await server.plexus.transmit(Secret, "rice");
  const page = await visit(server, { token: "ann" });
  const secret = page.plexus.state(Secret);
  await secret.ready;
  expect(secret.all()).toEqual([]);
  await expect(page.plexus.ask(Double, 1)).rejects.toThrow("does not permit this client to send");
});

test("a page can answer for keys, but cannot declare the key field for others", async () => {
  const server = await serveUsers({ ann: { answer: [Open] } });
  const page = await visit(server, { token: "ann" });
  await answerByIndex([page.plexus]);
  const network = new Network(server.plexus);
  await until(() =>
    expect(network.type(Open.asked.name)?.listeners).toMatchObject([
      { answerTopic: Open.answered.name, requestKeyField: undefined },
    ]),
  );
  network.close();
  expect(await server.plexus.ask(Open, { till: 0 })).toBe(0);
});

test("a kept value that was refused is not kept", async () => {
  const server = await serveUsers({ bob: { receive: [Level] } });
  await server.plexus.transmit(Level, 1);
  const page = await visit(server, { token: "bob" });
  const state = page.plexus.state(Level);
  await state.ready;
  await expect(page.plexus.transmit(Level, 99)).rejects.toThrow("does not permit");
  expect(state.all().map(({ value }) => value)).toEqual([1]);
});

test("a refused client has an incomplete state, and its requests fail at once with the reason", async () => {
  const page = await visit(await serveUsers({}), { token: "eve" });
  expect((await page.plexus.state(Level).ready).isComplete).toBe(false);
  const asked = page.plexus.ask(Double, 1, { timeoutMs: Number.POSITIVE_INFINITY });
  await expect(asked).rejects.toThrow("refused this client: not authorized");
});

test("the server drops and counts what a client may not send", async () => {
  const server = await serveUsers({ ann: { receive: [">"] } });
  const [readings, replies] = [
    await collect(server, Reading),
    await collect(server, Double.answered),
  ];
  const level = server.plexus.state(Level);
  const raw = await rawClient(server, { token: "ann", serve: [">"] });
  const from = "1111111122222222";
  const to = server.plexus.nodeId;
  const label = { ...originOfText(from), sequence: 0, hops: 0 };
  raw.session.send({ topic: Reading.name, label, fields: undefined, payload: utf8("1") });
  const values = [{ sequence: 0, payload: utf8("1"), fields: new Uint8Array() }];
  const range = { after: -1, upTo: 0, latest: 0, isLast: true, alive: undefined };
  raw.session.sendControl(
    encodeKeptMessage({
      kind: "told",
      topic: Level.name,
      from,
      to: [to],
      hops: 0,
      values,
      ...range,
    }),
  );
  const address = { from, to, topic: Double.answered.name, session: 1 };
  const reply = { kind: "reply", address, id: 0, part: 0, isLast: true, message: {} } as const;
  raw.session.sendControl(
    new FrameWriter().write(reply, 0, { sequence: 0, fields: undefined }),
    utf8("1"),
  );
  await raw.sync();
  await level.ready;
  expect([readings, replies, level.all()]).toEqual([[], [], []]);
  expect(server.ganglion.stats().dropped).toEqual({ refused: 2 });
});

test("a handler, a reactant and a state can tell which user sent something", async () => {
  const server = await serveUsers({
    ann: { send: [Double, Level] },
    bob: { send: [Double], name: "Bob" },
  });
  const users: unknown[] = [];
  server.plexus.answer(Double, (_, call) => users.push(server.ganglion.userOf(call)));
  server.plexus.react(Level, (_, impulse) => void users.push(server.ganglion.userOf(impulse)));
  const level = server.plexus.state(Level);
  const [ann, bob] = [await visit(server, { token: "ann" }), await visit(server, { token: "bob" })];
  for (const { plexus } of [ann, bob, server]) await plexus.ask(Double, 1);
  await ann.plexus.transmit(Level, 1);
  await until(() => expect(level.entry()?.senderName).toBe("page (client)"));
  expect(users).toEqual(["ann", "bob", undefined, "ann"]);
  expect(level.all().map((entry) => server.ganglion.userOf(entry))).toEqual(["ann"]);
  expect([...ann.incidents, ...bob.incidents]).toEqual([]);
});

test("only a trusted client gets the requests and replies of others", async () => {
  const server = await serveUsers({ page: everything, logger: { ...everything, isTrusted: true } });
  server.plexus.answer(Double, (value) => 2 * value);
  const [asker, other, logger] = await Promise.all(
    ["page", "page", "logger"].map((token) => visit(server, { token })),
  );
  const seen = await Promise.all(
    [other, logger].flatMap((each) => [
      collect(each, Double.asked),
      collect(each, Double.answered),
    ]),
  );
  await asker.plexus.ask(Double, 1);
  await server.plexus.ask(Double, 5);
  await server.plexus.flush();
  expect(seen).toEqual([[], [], [1, 5], [2, 10]]);
});

test("without authorize, a page does not get the replies of another either", async () => {
  const server = await serve();
  server.plexus.answer(Double, (value) => 2 * value);
  const [asker, other] = [await visit(server), await visit(server)];
  const replies = await collect(other, Double.answered);
  await asker.plexus.ask(Double, 1);
  await server.plexus.flush();
  expect(replies).toEqual([]);
});

test("a client handles only the requests that answer lists", async () => {
  const server = await serveUsers({ impostor: everything, worker: { answer: [Double] } });
  const impostor = await visit(server, { token: "impostor" });
  let runs = 0;
  await impostor.plexus.answer(Double, () => ++runs).ready;
  await expect(server.plexus.ask(Double, 1)).rejects.toMatchObject({ reason: "nobody" });
  const worker = await visit(server, { token: "worker" });
  await worker.plexus.answer(Double, (value) => 2 * value).ready;
  await until(async () => expect(await server.plexus.ask(Double, 1)).toBe(2));
  for (const value of [1, 2, 3, 4]) expect(await server.plexus.ask(Double, value)).toBe(2 * value);
  expect([runs, worker.incidents]).toEqual([0, []]);
});

test("a client does not learn the forbidden types that others ask", async () => {
  const server = await serveUsers({ worker: { answer: [Double] } });
  const raw = await rawClient(server, { token: "worker" });
  raw.session.sendNotice(JSON.stringify({ serve: [answersTopic] }));
  await raw.sync();
  for (const question of [new Question(Note, Reading), Double])
    await server.plexus.ask(question, 1 as never, { timeoutMs: 100 }).catch(() => {});
  await raw.sync();
  // The topic follows its length, and the length of the list.
  expect(raw.received()).toContain(
    `\x01${String.fromCharCode(Double.asked.name.length)}${Double.asked.name}`,
  );
  expect(raw.received()).not.toContain(Note.name);
});

test("a client cannot pose as the server, or as another page", async () => {
  const server = await serveUsers({ ann: everything, eve: everything });
  const [ann, viewer] = [
    await visit(server, { token: "ann" }),
    await visit(server, { token: "ann" }),
  ];
  await server.plexus.transmit(Level, 1);
  await ann.plexus.transmit(Level, 2);
  const state = viewer.plexus.state(Level);
  await until(() =>
    expect(
      state
        .all()
        .map(({ senderName = "" }) => senderName)
        .sort(),
    ).toEqual(["page (client)", "server"]),
  );
  const victims = state.all().map(({ sender }) => sender ?? "");
  const raw = await rawClient(server, { token: "eve" });
  for (const from of [...victims, ann.plexus.nodeId]) {
    const label = { ...originOfText(from), sequence: 1, hops: 0 };
    raw.session.send({ topic: Level.name, label, fields: undefined, payload: utf8("666") });
    const flags = { withdrawn: undefined, seeks: false, isForAll: true };
    const closeNotice = {
      kind: "beat",
      topic: Level.name,
      from,
      hops: 0,
      number: 1e9,
      latest: 1,
      intervalMs: 0,
      name: "server",
    } as const;
    raw.session.sendControl(encodeKeptMessage({ ...closeNotice, ...flags }));
  }
  await raw.sync();
  await server.plexus.transmit(Level, 10);
  await ann.plexus.transmit(Level, 20);
  const fresh = () => state.all().filter(({ isStale }) => !isStale);
  await until(() => expect(new Set(fresh().map(({ value }) => value))).toEqual(new Set([10, 20])));
  expect(new Set(fresh().map(({ sender }) => sender))).toEqual(new Set(victims));
  const forged = state.all().filter(({ value }) => value === 666);
  expect(
    forged.filter(
      ({ sender = "", senderName }) => victims.includes(sender) || senderName === "server",
    ),
  ).toEqual([]);
});

test.each([false, true])(
  "no byte names a type that the client may not see (seesNetwork: %s)",
  async (seesNetwork) => {
    const server = await serveUsers({
      eve: { receive: [Level], send: [Level, Double], answer: [Double], seesNetwork },
      ann: { ...everything, answer: [">"], seesNetwork: true },
    });
    const raw = await rawClient(server, { token: "eve", subscribe: [">"], serve: [">"] });
    for (const [number, topic] of [Level.name, answersTopic, networkTopic].entries()) {
      const from = "1111111122222222";
      raw.session.sendControl(
        encodeKeptMessage({
          kind: "follow",
          topic,
          from,
          hops: 0,
          number,
          leaseMs: 30_000,
          isNew: true,
        }),
      );
    }
    const ann = await visit(server, { token: "ann" });
    const Reveal = new Question(Secret, Note);
    for (const { plexus } of [server, ann]) {
      await plexus.transmit(Level, 1);
      await plexus.transmit(Secret, "rice");
      await plexus.answer(Reveal, () => "water").ready;
      await plexus.state(Secret).ready;
    }
    await ann.plexus.ask(Reveal, "how");
    using network = new Network(ann.plexus);
    await until(() => expect(network.types.map(({ topic }) => topic)).toContain(Secret.name));
    await until(() => expect(raw.received().includes('"kind":"node"')).toBe(seesNetwork));
    await ann.plexus.close();
    await server.plexus.close();
    await raw.closed;
    expect(raw.received()).toContain(Level.name);
    expect(raw.received()).not.toMatch(/Secret|rice|water|brewery\.Note/);
  },
);

test("a client cannot make a handler skip the kept values of another client", async () => {
  const server = await serveUsers({ eve: everything });
  const [levels, state] = [[], server.plexus.state(Level)];
  await server.plexus.react(Level, (level) => void levels.push(level), { kept: true }).ready;
  const raw = await rawClient(server, { token: "eve" });
  const fields = encodeFields({ changeId: "ann.7" });
  for (const sequence of [0, 1]) {
    const label = { ...originOfText("1111111122222222"), sequence, hops: 0 };
    raw.session.send({ topic: Level.name, label, fields, payload: utf8(`${sequence}`) });
  }
  await raw.sync();
  await until(() => expect([levels, state.entry()?.value]).toEqual([[0, 1], 1]));
});
