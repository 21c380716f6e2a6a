/** Questions when something goes wrong on the way, or when several want different things. */
import { expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { nextImmediate } from "../../../src/io/immediate.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { AnswerError, UsageError } from "../../../src/util/errors.ts";
import { freePort } from "../../../test/support/free-port.ts";
import { openPair, openPlexus } from "../../../test/support/joined.ts";
import { Relay } from "../../../test/support/relay.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec());
const Level = new Neuron("Level", brewery, jsonCodec());
const Count = new Question(Stock, Level);

const openTwo = async () => {
  const [near, far] = await openPair();
  return { cellar: openPlexus({ ganglia: [near] }), office: openPlexus({ ganglia: [far] }) };
};
const echo = ({ tank }) => ({ tank });

test("the first request gives a peer that has just connected time to offer a responder", async () => {
  // Loading the code for the first time would take long enough by itself.
  await Promise.all([openTwo(), openPlexus().answer(Count, echo).ready]);
  const startedMs = performance.now();
  const { cellar } = await openTwo();
  await cellar.ready(Stock);
  await expect(cellar.ask(Count, {})).rejects.toMatchObject({ reason: "nobody" });
  expect(performance.now() - startedMs).toBeGreaterThanOrEqual(250);
});

test("a thousand questions at once are answered, also by the plexus that asks", async () => {
  const office = openPlexus();
  await office.answer(Count, echo).ready;
  const tanks = Array.from({ length: 1_000 }, (_, tank) => ({ tank }));
  expect(await Promise.all(tanks.map((tank) => office.ask(Count, tank)))).toEqual(tanks);
});

test("`match` takes no answer that belongs to another question", async () => {
  const { cellar, office } = await openTwo();
  // The second one replies as programs without `answer` do.
  await office.answer(Count, echo).ready;
  const matching = cellar.ask(Count, { tank: "A" }, { match: () => true });
  expect(await cellar.ask(Count, { tank: "B" })).toEqual({ tank: "B" });
  expect(await matching).toEqual({ tank: "A" });
});

test("a `match` that throws rejects its own question only", async () => {
  const { cellar, office } = await openTwo();
  office.react(Stock, ({ tank }) => office.transmit(Level, { tank }));
  await cellar.ready(Stock);
  const match = () => {
    throw new RangeError("of match");
  };
  const failing = cellar.ask(Count, { tank: "A" }, { match });
  failing.catch(() => {});
  const options = { match: ({ tank }) => tank === "B" };
  expect(await cellar.ask(Count, { tank: "B" }, options)).toEqual({ tank: "B" });
  await expect(failing).rejects.toThrow("of match");
});

test("an answer of another type is a mistake that is told at once", async () => {
  const { cellar, office } = await openTwo();
  await office.answer(Count, echo).ready;
  const Alarm = new Neuron("Alarm", brewery, jsonCodec());
  const asked = cellar.ask(new Question(Stock, Alarm), { tank: "A" });
  await expect(asked).rejects.toThrow(UsageError);
  await expect(asked).rejects.toThrow(/answered with dev.brewery.Level.json, and not with .*Alarm/);
});

test("who asked learns that the answerer closes, also if it took no more questions", async () => {
  const { cellar, office } = await openTwo();
  const answering = office.answer(Count, () => new Promise(() => {}));
  await answering.ready;
  const asked = cellar.ask(Count, {}, { timeoutMs: Number.POSITIVE_INFINITY });
  asked.catch(() => {});
  // A request that has only arrived would be handed back, and wait for another responder.
  await expect.poll(() => office.stats().requests[Stock.name].running).toBe(1);
  expect(office.stats().delivered).toBe(1);
  answering.unsubscribe();
  await office.close();
  await expect(asked).rejects.toMatchObject({ reason: "gone" });
});

test("a request that has arrived but not started waits for the next responder", async () => {
  const { cellar, office } = await openTwo();
  const first = office.answer(Count, () => ({ tank: "first" }));
  await first.ready;
  await cellar.ask(Count, {});
  const asked = cellar.ask(Count, {}, { timeoutMs: Number.POSITIVE_INFINITY });
  // The request arrives late, so the responder looks for a cancellation before it starts the handler.
  vi.advanceTimersByTime(100);
  while (office.stats().delivered === 1) await nextImmediate();
  expect(office.stats().requests[Stock.name]).toMatchObject({ running: 0, waiting: 1 });
  first.unsubscribe();
  office.answer(Count, () => ({ tank: "second" }));
  expect(await asked).toEqual({ tank: "second" });
});

test("an answer that cannot be read ends its question, and says why", async () => {
  const { cellar, office } = await openTwo();
  const codec = { name: "json", encode: () => new Uint8Array([1]), decode: () => undefined };
  await office.answer(new Question(Stock, new Neuron("Level", brewery, codec)), echo).ready;
  const cause = await cellar.ask(Count, {}).catch((error) => error);
  expect(cause).toBeInstanceOf(AnswerError);
  expect(cause).toMatchObject({ thrownName: "CodecError", message: /cannot be read/ });
});

test("the first question of a plexus inside another one does not wait for long", async () => {
  const { cellar, office } = await openTwo();
  const inner = openPlexus();
  cellar.infuse(inner);
  await office.answer(Count, echo).ready;
  expect(await inner.ask(Count, { tank: "A" }, { timeoutMs: 60_000 })).toEqual({ tank: "A" });
});

test("giving up `askAll` while it is sent ends it", async () => {
  const { cellar, office } = await openTwo();
  await office.answer(Count, () => new Promise(() => {})).ready;
  const giving = new AbortController();
  const options = { signal: giving.signal, timeoutMs: Number.POSITIVE_INFINITY };
  const answers = cellar.askAll(Count, {}, options);
  const first = answers.next();
  giving.abort(new Error("enough"));
  await expect(first).rejects.toThrow("enough");
});

test("answers of a kept type are kept as all others", async () => {
  const { cellar, office } = await openTwo();
  const Mode = new Neuron("Mode", brewery, jsonCodec(), { keep: true });
  const Choose = new Question(Stock, Mode);
  await office.answer(Choose, echo).ready;
  await office.transmit(Mode, { tank: "before" });
  await cellar.ask(Choose, { tank: "A" });
  const late = office.state(Mode);
  await late.ready;
  expect(late.entry()?.value).toEqual({ tank: "A" });
});

test("a question outlives a short break of the connection", async () => {
  const server = await openGanglion("pair://127.0.0.1:0?bind");
  await server.opened;
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = server.address;
  const client = await openGanglion(`pair://127.0.0.1:${relay.address.port}`, { retryMinMs: 10 });
  const [office, cellar] = [openPlexus({ ganglia: [server] }), openPlexus({ ganglia: [client] })];
  let calls = 0;
  await office.answer(Count, ({ tank }) => ({ tank, calls: ++calls })).ready;
  expect(await cellar.ask(Count, { tank: "A" })).toEqual({ tank: "A", calls: 1 });
  relay.cut();
  const timeoutMs = 60_000;
  expect(await cellar.ask(Count, { tank: "B" }, { timeoutMs })).toEqual({ tank: "B", calls: 2 });
});

test("a question that the answerer cannot read ends at once, and says why", async () => {
  const { cellar, office } = await openTwo();
  const decode = () => {
    throw new TypeError("no tank");
  };
  const strict = { name: "json", encode: () => new Uint8Array(), decode };
  const StrictStock = new Neuron("Stock", brewery, strict);
  office.react(StrictStock, () => {});
  await office.answer(new Question(StrictStock, Level), echo).ready;
  const asked = cellar.ask(Count, {}, { timeoutMs: 60_000 });
  await expect(asked).rejects.toThrow(/the request cannot be read here: .*no tank/);
  expect(office.stats().dropped).toMatchObject({ undecodable: 1 });
});

test("who has asked in vain is answered as soon as its own plexus answers", async () => {
  const plexus = openPlexus();
  await expect(plexus.ask(Count, {})).rejects.toMatchObject({ reason: "nobody" });
  plexus.answer(Count, echo);
  expect(await plexus.ask(Count, { tank: "A" })).toEqual({ tank: "A" });
});

test("the stack of an error leads to who asked", async () => {
  const { cellar } = await openTwo();
  const askForTank = async () => await cellar.ask(Count, {});
  const error = await askForTank().catch((cause) => cause);
  expect(error.stack).toMatch(/NoAnswerError: nobody answers[^]*askForTank/);
});

test("a new subscriber that asks is heard by all who answer", async () => {
  const [own, ...ports] = await Promise.all(Array.from({ length: 4 }, freePort));
  for (const port of ports) {
    const url = `pubsub://127.0.0.1:${port}?peers=127.0.0.1:${own}`;
    const office = openPlexus({ ganglia: [await openGanglion(url, { retryMinMs: 10 })] });
    office.on("incident", () => {});
    await office.answer(Count, () => ({ port })).ready;
  }
  const peers = ports.map((port) => `127.0.0.1:${port}`);
  const ganglion = await openGanglion(`pubsub://127.0.0.1:${own}?peers=${peers.join()}`);
  const answers = [];
  const cellar = openPlexus({ ganglia: [ganglion] });
  for await (const { value } of cellar.askAll(Count, {})) answers.push(value?.port);
  expect(new Set(answers)).toEqual(new Set(ports));
});
