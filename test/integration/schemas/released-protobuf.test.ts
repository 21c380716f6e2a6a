/** A protobuf field is `int32` in one program and `int64` in the other, and one of them is a release. */
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import * as protobuf from "../../../src/codec/protobuf.ts";
import * as current from "../../../src/index.ts";
import { ReleasedPackage } from "../../support/released-package.ts";

const releases = {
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

async function libraryOf(version) {
  const release = releases[version];
  if (release === undefined) return { ...current, ...protobuf };
  return { ...(await release.load("index")), ...(await release.load("codec/protobuf")) };
}

async function start(version, scalar, url) {
  const library = await libraryOf(version);
  const ganglion = await library.openGanglion(url);
  const plexus = new library.Plexus({ ganglia: [ganglion] });
  const incidents = [];
  plexus.on("incident", ({ kind }) => void incidents.push(kind));
  onTestFinished(() => plexus.close());
  const text = `// a.Stock\nsyntax = "proto3";\npackage a;\nmessage Stock {\n${scalar} bottles = 1;\n}\n`;
  const codec = library.protobufCodec(library.messageSchema(text));
  const namespace = new library.Namespace("dev");
  const Bottles = new library.Neuron("Bottles", namespace, codec);
  const Text = new library.Neuron("Text", namespace, library.stringCodec);
  return {
    plexus,
    ganglion,
    incidents,
    Stock: new library.Neuron("Stock", namespace, codec, { keep: true }),
    Order: new library.Question(Bottles, Text),
    Count: new library.Question(Text, Bottles),
    stockOf: (count) => ({
      $typeName: "a.Stock",
      bottles: scalar === "int64" ? BigInt(count) : count,
    }),
  };
}

async function connect(writerVersion, written, readerVersion, read) {
  const writer = await start(writerVersion, written, "pair://127.0.0.1:0?bind");
  const url = `pair://127.0.0.1:${writer.ganglion.address.port}`;
  const reader = await start(readerVersion, read, url);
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

// plexo 0.5 refuses every `int64` that it reads as `int32`, whichever version has written it.
describe.each([
  ["0.4", "int32", "current", "int64"],
  ["0.4", "int64", "current", "int32"],
  ["0.5", "int32", "current", "int64"],
  ["0.5", "int64", "current", "int32"],
  ["0.6", "int32", "current", "int64"],
  ["0.6", "int64", "current", "int32"],
  ["0.7", "int32", "current", "int64"],
  ["0.8", "int32", "current", "int64"],
  ["0.9", "int32", "current", "int64"],
  ["0.7", "int64", "current", "int32"],
  ["0.8", "int64", "current", "int32"],
  ["0.9", "int64", "current", "int32"],
  ["current", "int32", "0.4", "int64"],
  ["current", "int64", "0.4", "int32"],
  ["current", "int32", "0.5", "int64"],
  ["current", "int32", "0.6", "int64"],
  ["current", "int64", "0.6", "int32"],
  ["current", "int32", "0.7", "int64"],
  ["current", "int32", "0.8", "int64"],
  ["current", "int32", "0.9", "int64"],
  ["current", "int64", "0.7", "int32"],
  ["current", "int64", "0.8", "int32"],
  ["current", "int64", "0.9", "int32"],
])("%s writes an %s, and %s reads an %s", (...cast) => {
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

test("an int64 of 0.5 that does not fit is stale as a kept value, and fails as a request", async () => {
  const { writer, reader } = await connect("0.5", "int64", "current", "int32");
  const count = 2 ** 32 + 5;
  expect((await entryAfter({ writer, reader }, count)).stale?.reason).toBe("mismatch");
  await reader.plexus.answer(reader.Order, ({ bottles }) => `${bottles}`).ready;
  const reply = writer.plexus.ask(writer.Order, writer.stockOf(count), patient);
  await expect(reply).rejects.toThrow(/another schema/);
});
