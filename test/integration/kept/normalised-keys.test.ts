/** A schema may change the key of a value on its way to the subscriber. */
import { expect, test, vi } from "vitest";
import { z } from "zod";
import { compressedCodec } from "../../../src/codec/compressed.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { quietPlexus, wire } from "../../support/wired.ts";

const brewery = new Namespace("dev.brewery");
const levelBy = (codec, options = {}) =>
  new Neuron("Level", brewery, codec, { keep: "tank", ...options });
const schemaWith = (tank) => z.object({ tank, percent: z.number() });
const byToWire = jsonCodec(schemaWith(z.string().toUpperCase()), { toWire: (value) => value });
const upperCase = z.codec(z.string(), z.string(), {
  decode: (text) => text.toUpperCase(),
  encode: (text) => text,
});

async function stateAt(sender, neuron) {
  const panel = quietPlexus();
  await wire(sender, panel);
  const state = panel.state(neuron);
  await state.ready;
  return state;
}

const valuesOf = (state) => [...state.entries()].map(({ value }) => value);

test.each([
  ["toWire", byToWire],
  ["a z.codec", jsonCodec(schemaWith(upperCase))],
  ["a wrapped codec", compressedCodec(byToWire)],
])("early and late subscribers agree on a key from %s", async (_, codec) => {
  const [Level, sender] = [levelBy(codec), quietPlexus()];
  const early = await stateAt(sender, Level);
  await sender.transmit(Level, { tank: "a", percent: 1 });
  await sender.transmit(Level, { tank: "A", percent: 2 });
  await expect.poll(() => valuesOf(early)).toEqual([{ tank: "A", percent: 2 }]);
  expect(sender.withdraw(Level, "A")).toBe(true);
  await expect.poll(() => valuesOf(early)).toEqual([]);
  expect(valuesOf(await stateAt(sender, Level))).toEqual([]);
});

test("a durable value is stored under its normalised key", async () => {
  const [Level, store] = [levelBy(byToWire, { durable: true }), memoryStore()];
  const first = quietPlexus({ store });
  await first.transmit(Level, { tank: "a", percent: 1 });
  first.withdraw(Level, "A");
  await first.close();
  expect(quietPlexus({ store }).state(Level).size).toBe(0);
});

test("the sender decodes only the values that the schema changes", async () => {
  const decode = vi.fn((bytes) => byToWire.decode(bytes));
  const [Level, sender] = [levelBy({ ...byToWire, decode }), quietPlexus()];
  for (const tank of ["A", "b", "C"]) await sender.transmit(Level, { tank, percent: 1 });
  expect(decode).toHaveBeenCalledOnce();
});
