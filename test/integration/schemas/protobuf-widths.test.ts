/** A protobuf field is `int32` in one program and `int64` in the other. */
import { describe, expect, onTestFinished, test } from "vitest";
import { messageSchema, protobufCodec } from "../../../src/codec/protobuf.ts";
import {
  Namespace,
  Neuron,
  openGanglion,
  Plexus,
  Question,
  stringCodec,
} from "../../../src/index.ts";

async function start(scalar, url) {
  const ganglion = await openGanglion(url);
  const plexus = new Plexus({ ganglia: [ganglion] });
  const incidents = [];
  plexus.on("incident", ({ kind }) => void incidents.push(kind));
  onTestFinished(() => plexus.close());
  const text = `// a.Stock\nsyntax = "proto3";\npackage a;\nmessage Stock {\n${scalar} bottles = 1;\n}\n`;
  const codec = protobufCodec(messageSchema(text));
  const namespace = new Namespace("dev");
  const Bottles = new Neuron("Bottles", namespace, codec);
  const Text = new Neuron("Text", namespace, stringCodec);
  return {
    plexus,
    ganglion,
    incidents,
    Stock: new Neuron("Stock", namespace, codec, { keep: true }),
    Order: new Question(Bottles, Text),
    Count: new Question(Text, Bottles),
    stockOf: (count) => ({
      $typeName: "a.Stock",
      bottles: scalar === "int64" ? BigInt(count) : count,
    }),
  };
}

async function connect(written, read) {
  const writer = await start(written, "pair://127.0.0.1:0?bind");
  const url = `pair://127.0.0.1:${writer.ganglion.address.port}`;
  const reader = await start(read, url);
  // A listener without a peer has nobody to ask.
  await expect.poll(() => writer.ganglion.remote && reader.ganglion.remote).toBeDefined();
  return { writer, reader };
}

async function entryAfter({ writer, reader }, count) {
  await writer.plexus.transmit(writer.Stock, writer.stockOf(count));
  const state = reader.plexus.state(reader.Stock);
  await expect.poll(() => state.entry()).toBeDefined();
  return state.entry();
}

const patient = { timeoutMs: 60_000 };

describe.each([
  ["int32", "int64"],
  ["int64", "int32"],
])("one program writes an %s, and the other reads an %s", (...cast) => {
  test("a kept value is fresh", async () => {
    const { writer, reader } = await connect(...cast);
    const { value, stale } = await entryAfter({ writer, reader }, -5);
    expect([value, stale, reader.incidents]).toEqual([reader.stockOf(-5), undefined, []]);
  });

  test("a request runs", async () => {
    const { writer, reader } = await connect(...cast);
    await reader.plexus.answer(reader.Order, ({ bottles }) => `${bottles}`).ready;
    expect(await writer.plexus.ask(writer.Order, writer.stockOf(5), patient)).toBe("5");
    expect(reader.incidents).toEqual([]);
  });

  test("a reply arrives", async () => {
    const { writer, reader } = await connect(...cast);
    await writer.plexus.answer(writer.Count, () => writer.stockOf(5)).ready;
    expect(await reader.plexus.ask(reader.Count, "A", patient)).toEqual(reader.stockOf(5));
    expect(reader.incidents).toEqual([]);
  });
});

test("an int64 that does not fit is refused as a kept value and as a request", async () => {
  const { writer, reader } = await connect("int64", "int32");
  const count = 2 ** 32 + 5;
  await writer.plexus.transmit(writer.Stock, writer.stockOf(count));
  const state = reader.plexus.state(reader.Stock);
  await expect.poll(() => reader.plexus.stats().dropped.undecodable).toBeGreaterThan(0);
  expect(state.size).toBe(0);
  await reader.plexus.answer(reader.Order, ({ bottles }) => `${bottles}`).ready;
  const reply = writer.plexus.ask(writer.Order, writer.stockOf(count), patient);
  await expect(reply).rejects.toThrow(/another schema/);
});
