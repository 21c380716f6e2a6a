/** What each kind of reader does with a missing schema, a doubt, and a change that harms only some values. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { ValueTable } from "../../../src/store/value-table.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { ignoreSchemasInMessages } from "../../support/missing-schemas.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const brewery = new Namespace("dev.brewery");
const lenient = { mismatch: "refuse" };
const notKept = { keep: false };
const Done = new Neuron("Done", brewery, jsonCodec(z.number()));
const reading = (value, tank = "A") => ({ tank, value });

function gravityIn(unit, options = {}, more = {}) {
  const schema = z.object({ tank: z.string(), value: z.number().meta({ unit }), ...more });
  return new Neuron("Gravity", brewery, jsonCodec(schema), { keep: "tank", ...options });
}

const plato = (options = {}) => gravityIn("°P", options);
const harmless = (options = {}) => gravityIn("°P", options, { note: z.string().optional() });
const doubtful = (options = {}) => gravityIn("spindle marks", options);

function handled(plexus, neuron, options = {}) {
  const got = [];
  const note = ({ value }) => void got.push(value);
  plexus.react(neuron, note, options);
  return got;
}

/** A reader with two peers. No schema of `hidden` comes. */
async function programs() {
  ignoreSchemasInMessages();
  const [reader, open] = [quietPlexus(), quietPlexus()];
  const hidden = quietPlexus({ visibility: "hidden" });
  const { schemas } = reader.internals.control.obtain();
  const incidents = [];
  reader.on("incident", (incident) => incidents.push(incident));
  const messagesOf = (kind) => incidents.flatMap((it) => (it.kind === kind ? it.message : []));
  for (const peer of [hidden, open]) await (await wire(peer, reader)).connected();
  return {
    reader,
    open,
    hidden,
    messagesOf,
    untilLate: async () => {
      await expect.poll(() => messagesOf("schema-unchecked")).toHaveLength(1);
    },
    supply: ({ codec }, name?) => schemas.add(identityOf(codec).id, identityOf(codec).schema, name),
  };
}

async function send(sender, neuron, ...values) {
  await sender.ready(neuron);
  for (const value of values) await sender.transmit(neuron, value);
}

// A strict reader gets the held values below only if the others have passed before the search ends.
describe("a missing schema holds only its own", () => {
  test.each(["tank", false])("messages, which beat no newer value (keep: %s)", async (keep) => {
    const { reader, open, hidden, untilLate, supply } = await programs();
    const Gravity = plato();
    const [got, state] = [handled(reader, Gravity), reader.state(Gravity)];
    const current = handled(reader, Gravity, { kept: true });
    await state.ready;
    await send(hidden, harmless({ keep }), reading(1), reading(2));
    await untilLate();
    await send(open, plato({ keep }), reading(3));
    await expect.poll(() => [got, state.entry("A")?.value]).toEqual([[3], reading(3)]);
    supply(harmless());
    await expect.poll(() => [got, state.all("A").length]).toEqual([[3, 1, 2], 2]);
    expect(state.entry("A")?.value).toEqual(reading(3));
    await expect.poll(() => current.at(-1)).toBe(3);
  });

  test("snapshot, which beats no newer value", async () => {
    const { reader, open, hidden, untilLate, supply } = await programs();
    await hidden.transmit(harmless(), reading(1));
    const state = reader.state(plato());
    await untilLate();
    await send(open, plato(), reading(2));
    const newcomer = quietPlexus();
    await newcomer.transmit(plato(), reading(3, "B"));
    await wire(newcomer, reader);
    await Promise.all([untilStatus(state, "A", "fresh"), untilStatus(state, "B", "fresh")]);
    const seen = new Set();
    state.on("change", () => seen.add(state.entry("A").value.value));
    supply(harmless());
    await expect.poll(() => state.all("A")).toHaveLength(2);
    expect([...seen.add(state.entry("A").value.value)]).toEqual([2]);
  });

  test("requests, which take no slot", async () => {
    const { reader, open, hidden, untilLate, supply } = await programs();
    const question = new Question(plato(notKept), Done);
    reader.answer(question, ({ value }) => value, { concurrency: 1 });
    const held = hidden.ask(new Question(harmless(notKept), Done), reading(1), {
      timeoutMs: 60_000,
    });
    await untilLate();
    expect(await open.ask(question, reading(2))).toBe(2);
    supply(harmless());
    expect(await held).toBe(1);
  });

  test("replies", async () => {
    const { reader, open, hidden, untilLate, supply } = await programs();
    const question = new Question(Done, plato(notKept));
    hidden.answer(new Question(Done, harmless(notKept)), () => reading(1));
    open.answer(question, async () => {
      await untilLate();
      return reading(2);
    });
    await reader.ready(Done, { receivers: 2 });
    const replies = [];
    for await (const { value } of reader.askAll(question, 0, { timeoutMs: 60_000 })) {
      replies.push(value);
      supply(harmless());
    }
    expect(replies).toEqual([reading(2), reading(1)]);
  });
});

test("a lenient responder runs a request whose schema does not come, after the search", async () => {
  const { reader, hidden } = await programs();
  reader.answer(new Question(plato({ ...lenient, ...notKept }), Done), ({ value }) => value);
  const question = new Question(harmless(notKept), Done);
  expect(await hidden.ask(question, reading(1), { timeoutMs: 60_000 })).toBe(1);
});

test("a message whose schema is in the table keeps its place, and the incident names its sender", async () => {
  const { reader, hidden, supply, messagesOf } = await programs();
  const got = handled(reader, plato({ ...lenient, ...notKept }));
  const versions = [doubtful(notKept), plato(notKept)];
  supply(versions[0], "probe");
  await hidden.ready(versions[0]);
  await Promise.all([0, 1, 2, 3].map((each) => hidden.transmit(versions[each % 2], reading(each))));
  await expect.poll(() => got).toEqual([0, 1, 2, 3]);
  expect(messagesOf("schema-unchecked")).toEqual([expect.stringMatching(/^the sender probe /)]);
});

describe("by default, a reader", () => {
  test('refuses a doubt that "refuse" delivers, and the old value turns stale', async () => {
    const { reader, open, messagesOf } = await programs();
    const [got, state] = [handled(reader, plato()), reader.state(plato())];
    const delivered = handled(reader, plato(lenient));
    await state.ready;
    await send(open, plato(), reading(12));
    await send(open, doubtful(), reading(48));
    await untilStatus(state, "A", "unreadable");
    await expect.poll(() => delivered).toEqual([12, 48]);
    expect([got, state.entry("A")?.value]).toEqual([[12], reading(12)]);
    expect(messagesOf("dropped")[0]).toMatch(/may give it another meaning: at \/value/);
  });

  test("refuses a doubtful request and a doubtful reply", async () => {
    const { reader, open } = await programs();
    const [Strict, Doubtful] = [plato(notKept), doubtful(notKept)];
    const answering = reader.answer(new Question(Strict, Done), () => 1);
    await expect(open.ask(new Question(Doubtful, Done), reading(48))).rejects.toThrow(
      /may give it another meaning/,
    );
    answering.unsubscribe();
    open.answer(new Question(Done, Doubtful), () => reading(48));
    await expect(reader.ask(new Question(Done, Strict), 0)).rejects.toThrow(
      /may give it another meaning/,
    );
  });

  test("refuses a doubtful stored value, and leaves it in the store", async () => {
    const table = new ValueTable();
    const writer = quietPlexus({ store: memoryStore(table) });
    await writer.transmit(doubtful({ durable: true }), reading(48));
    await writer.close();
    const reader = quietPlexus({ store: memoryStore(table) });
    const state = reader.state(plato({ durable: true }));
    await state.ready;
    expect(state.size).toBe(0);
    expect(table.get(plato().name, "A")).toBeDefined();
  });

  test("refuses a schema that never comes, and takes later messages once it has come", async () => {
    const { reader, hidden, supply, messagesOf } = await programs();
    const Gravity = plato();
    const [got, state] = [handled(reader, Gravity), reader.state(Gravity)];
    await state.ready;
    await send(hidden, plato(), reading(1));
    await send(hidden, harmless(), reading(2));
    await expect.poll(() => messagesOf("dropped")[0]).toMatch(/is not available/);
    expect(state.entry("A")).toMatchObject({ value: reading(1), isStale: true });
    supply(harmless());
    await send(hidden, harmless(), reading(3));
    await untilStatus(state, "A", "fresh");
    expect([got, state.entry("A")?.value]).toEqual([[1, 3], reading(3)]);
  });

  test("takes a valid message without an id", async () => {
    const { reader, open } = await programs();
    const got = handled(reader, plato());
    await send(open, new Neuron("Gravity", brewery, jsonCodec()), reading("high"), reading(12));
    await expect.poll(() => got).toEqual([12]);
  });

  test("reports that its state shares the values of a lenient one", async () => {
    const { reader, messagesOf } = await programs();
    await Promise.all([reader.state(plato(lenient)).ready, reader.state(plato()).ready]);
    expect(messagesOf("option-ignored")).toEqual([expect.stringMatching(/is not strict/)]);
  });
});

describe("a change that harms only some values", () => {
  const withHeatIn = (unit, options) =>
    gravityIn("°P", options, { heat: z.number().meta({ unit }).optional() });
  const celsius = (options = {}) => withHeatIn("°C", options);
  const fahrenheit = (options = {}) => withHeatIn("°F", options);
  const [right, wrong] = [reading(1, "A"), { ...reading(2, "B"), heat: 68 }];
  const reasonsOf = (state) => ["A", "B"].map((key) => state.entry(key)?.stale?.reason);

  test.each(["open", "reader"])("is reported with the first harmed value from %s", async (from) => {
    const all = await programs();
    const { reader, messagesOf } = all;
    const Celsius = celsius();
    const [got, state] = [handled(reader, Celsius), reader.state(Celsius)];
    await state.ready;
    await send(all[from], fahrenheit(), right);
    await untilStatus(state, "A", "fresh");
    expect(messagesOf("schema-mismatch")).toEqual([]);
    await send(all[from], fahrenheit(), wrong, wrong, right);
    await expect.poll(() => got).toEqual([1, 1]);
    expect([...state.keys()]).toEqual(["A"]);
    expect(messagesOf("schema-mismatch")).toHaveLength(1);
  });

  test("makes only those stale when the verdict is late", async () => {
    const { reader, hidden, supply } = await programs();
    for (const each of [right, wrong]) await hidden.transmit(fahrenheit(), each);
    const state = reader.state(celsius(lenient));
    await untilStatus(state, "B", "delayed");
    supply(fahrenheit());
    expect([state.size, reasonsOf(state)]).toEqual([2, [undefined, "mismatch"]]);
  });

  test("refuses only those in a store", async () => {
    const table = new ValueTable();
    const writer = quietPlexus({ store: memoryStore(table) });
    for (const each of [right, wrong]) await writer.transmit(fahrenheit({ durable: true }), each);
    await writer.close();
    const state = quietPlexus({ store: memoryStore(table) }).state(celsius({ durable: true }));
    expect([state.size, state.fresh("A")]).toEqual([1, right]);
    await state.ready;
    expect([state.size, state.fresh("A")]).toEqual([1, right]);
  });

  test("fails only those requests", async () => {
    const { reader, open } = await programs();
    reader.answer(new Question(celsius(notKept), Done), ({ value }) => value);
    const question = new Question(fahrenheit(notKept), Done);
    expect(await open.ask(question, right)).toBe(1);
    await expect(open.ask(question, wrong)).rejects.toMatchObject({ status: 400 });
  });
});
