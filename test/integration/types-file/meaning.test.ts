/** A generated type has the units and defaults of its source. */
import { compatible, Namespace, Neuron } from "plexo";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { expect, test } from "vitest";
import * as z from "zod";
import { writeTypes } from "./written-file.ts";

function neuronsIn(unit, tries) {
  const schema = z.object({ degrees: z.number().meta({ unit }), tries: z.int().default(tries) });
  return Object.entries({ Json: jsonCodec, Msgpack: msgpackCodec, Cbor: cborCodec }).map(
    ([name, codecOf]) => new Neuron(name, new Namespace("dev.brewery"), codecOf(schema)),
  );
}

test("a generated type notices another unit and another default", {
  timeout: 120_000,
}, async () => {
  const sources = neuronsIn("°C", 3);
  const { faults, neurons } = await writeTypes(
    sources.map(({ name, codec }) => ({
      topic: name,
      notation: "json-schema",
      text: codec.schema.text,
    })),
  );
  expect(faults).toBe("");
  const changesOf = (other) =>
    new Set(compatible(neurons[other.typeName], other).obstacles.map(({ change }) => change));
  const value = { degrees: 20, tries: 1 };
  for (const source of sources) {
    expect(changesOf(source)).toEqual(new Set());
    expect(source.codec.decode(neurons[source.typeName].codec.encode(value))).toEqual(value);
  }
  for (const other of neuronsIn("°F", 5))
    expect(changesOf(other)).toEqual(new Set(["unit", "default"]));
});

test("a generated type marks the same field as a problem", { timeout: 120_000 }, async () => {
  const { schema } = jsonCodec(z.object({ reason: z.string().meta({ problem: true }) }));
  const { faults, neurons } = await writeTypes([
    { topic: "dev.brewery.Tank.json", notation: "json-schema", text: schema.text },
  ]);
  expect(faults).toBe("");
  const { codec } = neurons.Tank;
  expect(JSON.parse(codec.schema.text).properties.reason).toMatchObject({ problem: true });
  expect(codec.decode(codec.encode({ reason: "no probe" }))).toEqual({ reason: "no probe" });
});

test("a generated type notices a renumbered enum", { timeout: 120_000 }, async () => {
  const neuronsWith = (modes) =>
    Object.entries({ Json: jsonCodec, Msgpack: msgpackCodec }).map(
      ([name, codecOf]) => new Neuron(name, "dev", codecOf(z.object({ mode: z.enum(modes) }))),
    );
  const sources = neuronsWith({ Heat: 1, Cool: 2 });
  const { faults, neurons } = await writeTypes(
    sources.map(({ name, codec }) => ({
      topic: name,
      notation: "json-schema",
      text: codec.schema.text,
    })),
  );
  expect(faults).toBe("");
  const changesOf = (other) =>
    compatible(neurons[other.typeName], other).obstacles.map(({ change }) => change);
  expect(sources.flatMap(changesOf)).toEqual([]);
  for (const other of neuronsWith({ Cool: 1, Heat: 2 }))
    expect(new Set(changesOf(other))).toEqual(new Set(["field"]));
});
