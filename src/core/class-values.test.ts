import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { avroCodec } from "../codec/avro.ts";
import { cborCodec } from "../codec/cbor.ts";
import type { Codec } from "../codec/codec.ts";
import { compressedCodec } from "../codec/compressed.ts";
import { jsonCodec } from "../codec/json.ts";
import { msgpackCodec } from "../codec/msgpack.ts";
import { pickleCodec } from "../codec/pickle.ts";
import { messageSchema, protobufCodec } from "../codec/protobuf.ts";
import { dataClass, structuredCloneCodec } from "../codec/structured-clone.ts";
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

describe.each(["dev", new Namespace("dev")])(
  "a received value in the namespace %o",
  (namespace) => {
    test.each<Codec<unknown>>([
      anyJson,
      jsonCodec(z.record(z.string(), z.number())),
      pickleCodec("any"),
    ])("is sent again as a copy or proxy, with $name", (codec) => {
      class Tank {
        celsius = 30;
        get isTooWarm(): boolean {
          return this.celsius > 15;
        }
      }
      const neuron = new Neuron<unknown>(Tank, namespace, codec);
      const list = new Neuron("Tanks", namespace, anyJson);
      const bytes = codec.encode({ celsius: 1 });
      const tank = decodeValue(neuron, bytes) as Tank;
      for (const copy of [
        new Proxy(tank, {}),
        Object.assign(Object.create(Object.getPrototypeOf(tank)), tank),
      ]) {
        expect(encodeValue(neuron, copy)).toEqual(bytes);
        expect(anyJson.decode(encodeValue(list, [copy]))).toEqual([{ celsius: 1 }]);
      }
    });
  },
);

test("a default never replaces a getter, even after an instance was received", () => {
  class Tank {
    celsius = 30;
    get warm(): boolean {
      return this.celsius > 20;
    }
  }
  decodeValue(new Neuron<unknown>(Tank, "dev", anyJson), anyJson.encode({}));
  const tank = z.object({ celsius: z.number(), warm: z.boolean().default(false) });
  const neuron = new Neuron<unknown>(
    "Report",
    "dev",
    jsonCodec(z.union([tank, z.object({ tank })])),
  );
  for (const value of [new Tank(), { tank: new Tank() }])
    expect(() => encodeValue(neuron, value)).toThrow("warm is inherited");
});

describe("a subclass", () => {
  class Cask {
    litres = 50;
    price(): number {
      return this.litres * 2;
    }
  }
  class OakCask extends Cask {
    override price(): number {
      return this.litres * 3;
    }
  }
  const litres = z.object({ litres: z.number() });
  const refusal = /OakCask would arrive as its base class; give it its own neuron/;
  const restoring = (Class) =>
    z.codec(litres, z.instanceof(Class), {
      encode: (cask) => ({ ...cask }),
      decode: (data) => Object.assign(new Class(), data),
    });

  test.each<Codec<unknown>>([
    jsonCodec(litres),
    jsonCodec(),
    msgpackCodec(litres),
    cborCodec(litres),
    structuredCloneCodec(),
    compressedCodec(anyJson),
    avroCodec({ type: "record", name: "Cask", fields: [{ name: "litres", type: "int" }] }),
  ])("is refused each time with $name, unlike the class and a plain object", (codec) => {
    const neuron = new Neuron<unknown>(Cask, shop, codec);
    const received = receive(OakCask, { litres: 50 });
    for (const value of [new OakCask(), new Proxy(new OakCask(), {}), received])
      expect(() => encodeValue(neuron, value)).toThrow(refusal);
    for (const value of [new Cask(), { litres: 50 }])
      expect(decodeValue(neuron, encodeValue(neuron, value))).toStrictEqual(new Cask());
  });

  test.each<Codec<unknown>>([
    jsonCodec(restoring(OakCask)),
    structuredCloneCodec(dataClass(OakCask, { litres: "number" })),
  ])("is sent if the $name codec restores it", (codec) => {
    const neuron = new Neuron<unknown>(Cask, shop, codec);
    expect(decodeValue(neuron, encodeValue(neuron, new OakCask()))).toStrictEqual(new OakCask());
  });

  test("is refused inside a value, if a z.codec restores only its base class", () => {
    const codec = jsonCodec(z.object({ casks: z.array(restoring(Cask)) }));
    expect(() => codec.encode({ casks: [new Cask(), new OakCask()] })).toThrow(refusal);
    const plain = { casks: [new Cask()] };
    expect(codec.decode(codec.encode(plain))).toStrictEqual(plain);
  });

  test("of a built-in class is sent", () => {
    const neuron = new Neuron<unknown>(Uint8Array, shop, msgpackCodec());
    expect([...decodeValue(neuron, encodeValue(neuron, Buffer.of(1)))]).toEqual([1]);
  });

  test("never makes a sender call a program's own decode", () => {
    const decode = vi.fn<() => unknown>();
    const own = { name: "own", encode: () => Uint8Array.of(1), decode };
    for (const codec of [own, compressedCodec(own), { ...anyJson, decode }])
      encodeValue(new Neuron<unknown>(Cask, shop, codec), new OakCask());
    expect(decode).not.toHaveBeenCalled();
  });
});
