import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { avroCodec } from "../codec/avro.ts";
import { cborCodec } from "../codec/cbor.ts";
import type { Codec } from "../codec/codec.ts";
import { jsonCodec } from "../codec/json.ts";
import { msgpackCodec } from "../codec/msgpack.ts";
import { pickleCodec } from "../codec/pickle.ts";
import { messageSchema, protobufCodec } from "../codec/protobuf.ts";
import { structuredCloneCodec } from "../codec/structured-clone.ts";
import { decodeValue, encodeValue } from "./class-values.ts";
import { Impulse } from "./impulse.ts";
import { Namespace } from "./namespace.ts";
import { Neuron, type ValueClass } from "./neuron.ts";

class Box {
  width = 2;
  get area(): number {
    return this.width ** 2;
  }
  volume(): number {
    return this.width ** 3;
  }
}

const shop = "dev.shop";
const fields = z.object({ width: z.number() });
const anyJson = jsonCodec(z.unknown());

function receive(type: ValueClass<unknown>, value: unknown, codec = anyJson): unknown {
  return decodeValue(new Neuron(type, shop, codec), codec.encode(value));
}

describe.each<Codec<unknown>>([
  jsonCodec(fields),
  msgpackCodec(fields),
  cborCodec(fields),
  structuredCloneCodec(),
  pickleCodec("any"),
  avroCodec({ type: "record", name: "Box", fields: [{ name: "width", type: "int" }] }),
  protobufCodec(messageSchema('// Box\nsyntax = "proto3";\nmessage Box {\nint32 width = 1;\n}')),
])("$name", (codec) => {
  test("carries an instance, which can be sent on without its neuron", () => {
    const neuron = new Neuron(Box, shop, codec);
    const sent = Object.assign(new Box(), codec.name === "protobuf" ? { $typeName: "Box" } : {});
    const box = decodeValue(neuron, encodeValue(neuron, sent));
    expect((box as Box).volume()).toBe(8);
    expect(codec.decode(codec.encode(box))).toMatchObject({ width: 2 });
    expect(anyJson.decode(anyJson.encode([box]))).toMatchObject([{ width: 2 }]);
  });
});

test("a getter is refused if the receiver would miss it", () => {
  const neuron = new Neuron(Box, shop, jsonCodec(fields.extend({ area: z.number() })));
  expect(() => encodeValue(neuron, new Box())).toThrow(/area/);
  expect(() => neuron.codec.encode(new Box())).toThrow(/area is inherited/);
});

test("a getter is refused if the schema would replace it with a default", () => {
  const neuron = new Neuron(Box, shop, jsonCodec(z.object({ area: z.number().default(0) })));
  expect(() => encodeValue(neuron, new Box())).toThrow(/area is inherited/);
});

test.each([Symbol("width"), "hiddenWidth"])("a getter is refused beside the unsent %s", (key) => {
  const box = Object.defineProperty(new Box(), key, { value: 3 });
  expect(() => encodeValue(new Neuron(Box, shop, anyJson), box)).toThrow(/area is inherited/);
});

test("fields stay data, whatever the class has under their names", () => {
  class Guarded extends Box {
    get depth(): number {
      return 0;
    }
    set depth(_: number) {
      throw new Error("the setter was called");
    }
  }
  const text = '{"area":7,"depth":1,"__proto__":{"a":1}}';
  const box = receive(Guarded, JSON.parse(text));
  expect(box).toBeInstanceOf(Guarded);
  expect(JSON.stringify(box)).toBe(text);
});

test.each([shop, new Namespace(shop)])("a received value in %o is a true instance", (namespace) => {
  const neuron = new Neuron(Box, namespace, anyJson);
  const box = decodeValue(neuron, encodeValue(neuron, new Box())) as Box;
  expect(Object.getPrototypeOf(box)).toBe(Box.prototype);
  expect(() => Object.assign(box, { area: 5 })).toThrow(TypeError);
  expect(box.area).toBe(4);
});

test("another neuron of the class takes a received value", () => {
  const codec = jsonCodec(z.record(z.string(), z.number()));
  const [one, other] = ["a", "b"].map((name) => new Neuron(Box, new Namespace(name), codec));
  const box = decodeValue(one, codec.encode({ width: 2 }));
  expect(codec.decode(encodeValue(other, box))).toEqual({ width: 2 });
});

test("a frozen result becomes a frozen instance", () => {
  const box = receive(Box, { width: 2 }, jsonCodec(fields.readonly()));
  expect(box).toStrictEqual(new Box());
  expect(Object.isFrozen(box)).toBe(true);
});

test("a cycle leads back to the instance", () => {
  const sent = { self: {} };
  sent.self = sent;
  const box = receive(Box, sent, structuredCloneCodec()) as typeof sent;
  expect(box.self).toBe(box);
});

test("a schema for plain objects takes back what it has decoded", () => {
  const codec: Codec<unknown> = jsonCodec(z.record(z.string(), z.number()));
  const neuron = new Neuron(Box, shop, codec);
  const bytes = codec.encode({ width: 2 });
  expect(encodeValue(neuron, decodeValue(neuron, bytes))).toEqual(bytes);
});

test.each([[null], [1], [[1]]])("%j is not changed", (value) => {
  expect(receive(Box, value)).toStrictEqual(value);
});

test("neurons with one codec and different classes do not share a value", () => {
  const plain = new Neuron("Box", shop, anyJson);
  const impulse = Impulse.ofBytes(plain, anyJson.encode({ width: 2 }));
  const first = impulse.valueBy(plain);
  expect(impulse.valueBy(new Neuron(Box, shop, anyJson))).toStrictEqual(new Box());
  expect(first).toStrictEqual({ width: 2 });
});

class Safe {
  readonly #code = 1;
  code(): number {
    return this.#code;
  }
}
class Printed extends Box {
  toJSON(): number {
    return this.width;
  }
}

test.each<[ValueClass<unknown>, string]>([
  [Safe, "private fields"],
  [class Vault extends Safe {}, "private fields"],
  [class Day extends Date {}, "private fields"],
  [Printed, "toJSON"],
])("%o stays plain, with one incident", (type, reason) => {
  const incidents: unknown[] = [];
  const listener = (incident: unknown): void => void incidents.push(incident);
  subscribe("plexo:incident", listener);
  onTestFinished(() => void unsubscribe("plexo:incident", listener));
  const neuron = new Neuron(type, shop, anyJson);
  for (const width of [1, 2])
    expect(decodeValue(neuron, anyJson.encode({ width }))).toStrictEqual({ width });
  expect(incidents).toEqual([
    { kind: "class-not-restored", topic: neuron.name, message: expect.stringContaining(reason) },
  ]);
});
