import { expect, test } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../codec/json.ts";
import { msgpackCodec } from "../../codec/msgpack.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { compatible } from "./compatible.ts";

const brewery = new Namespace("dev.brewery");
const first = z.object({ tank: z.string(), celsius: z.number() });
const First = new Neuron("Temperature", brewery, jsonCodec(first));

test("a new optional property is compatible in both directions", () => {
  const more = first.extend({ sensor: z.string().optional() });
  const More = new Neuron("Temperature", brewery, jsonCodec(more));
  expect(compatible(First, More)).toEqual({ backward: true, forward: true, obstacles: [] });
});

test("with a new required property, new readers cannot read old messages", () => {
  const more = first.extend({ sensor: z.string() });
  const More = new Neuron("Temperature", brewery, jsonCodec(more));
  expect(compatible(First, More)).toEqual({
    backward: false,
    forward: true,
    obstacles: [
      {
        direction: "backward",
        path: "/sensor",
        reason: "the reader requires it, and the writer may leave it out",
      },
    ],
  });
});

test("neurons with different names are never compatible", () => {
  const Other = new Neuron("Celsius", brewery, jsonCodec(first));
  const { backward, forward, obstacles } = compatible(First, Other);
  expect({ backward, forward }).toEqual({ backward: false, forward: false });
  expect(obstacles[0]?.reason).toMatch(/^dev\.brewery\.Temperature\.json and .* are two addresses/);
});

test("without a schema, the result is uncertain", () => {
  const Untold = new Neuron("Temperature", brewery, jsonCodec<{ tank: string }>());
  const { backward, obstacles } = compatible(First, Untold);
  expect(backward).toBe(false);
  expect(obstacles).toMatchObject([{ isDoubt: true }, { isDoubt: true }]);
});

test("a reader with int64 bigint refuses the numbers beyond 32 bits of a writer without it", () => {
  const pathsOf = (older, newer, int64: "auto" | "bigint" = "auto") =>
    compatible(
      new Neuron("Batch", brewery, msgpackCodec(z.object(older), { int64 })),
      new Neuron("Batch", brewery, msgpackCodec(z.object(newer), { int64: "bigint" })),
    ).obstacles.map(({ direction, path }) => `${direction} ${path}`);
  const fields = { atMs: z.number(), count: z.int32(), kind: z.literal([1, 2]) };
  const serial = z.bigint();
  expect(pathsOf(fields, fields)).toEqual(["backward /atMs"]);
  expect(pathsOf(fields, { ...fields, serial: serial.optional() })).toEqual(["backward /atMs"]);
  expect(pathsOf(fields, { ...fields, serial: serial.optional() }, "bigint")).toEqual([]);
  const coerced = { atMs: z.coerce.number().nullable() };
  expect(pathsOf(coerced, coerced)).toEqual([]);
  const either = { atMs: z.union([z.number(), serial]) };
  expect(pathsOf(either, either)).not.toContain("backward /atMs");
  // The old reader gets a small bigint as a number.
  expect(pathsOf({ serial }, { serial })).toEqual(["forward /serial"]);
});
