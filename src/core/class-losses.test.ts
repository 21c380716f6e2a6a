import { describe, expect, test, vi } from "vitest";
import * as z from "zod";
import { avroCodec } from "../codec/avro.ts";
import { cborCodec } from "../codec/cbor.ts";
import type { Codec } from "../codec/codec.ts";
import { compressedCodec } from "../codec/compressed.ts";
import { jsonCodec } from "../codec/json.ts";
import { msgpackCodec } from "../codec/msgpack.ts";
import { pickleCodec } from "../codec/pickle.ts";
import {
  dataClass,
  mapOf,
  setOf,
  structuredCloneCodec,
  tupleOf,
} from "../codec/structured-clone.ts";
import { instances } from "../util/plain-instances.ts";
import { markStateless } from "../util/stateless-codecs.ts";
import { checkClasses } from "./class-losses.ts";
import { decodeValue, encodeValue } from "./class-values.ts";
import { Namespace } from "./namespace.ts";
import { Neuron } from "./neuron.ts";

class Alarm {
  causes: unknown[];
  constructor(...causes: unknown[]) {
    this.causes = causes;
  }
}
class Fire extends Alarm {}

async function lossesOf(codec: Codec<unknown>, ...values: unknown[]): Promise<unknown[]> {
  const neuron = new Neuron<unknown>(Alarm, "dev", codec);
  const losses: unknown[] = [];
  for (const value of values)
    checkClasses(neuron, value, encodeValue(neuron, value), {
      report: ({ message }) => losses.push(/of (.*) arrive/.exec(message)?.[1]),
    });
  await Promise.resolve();
  return losses;
}

const anyJson = jsonCodec(z.unknown());
const sendsNothing = { ...anyJson, encode: () => anyJson.encode({}) };
const ownCodec: Codec<unknown> = {
  name: "own",
  encode: (value) => new TextEncoder().encode(JSON.stringify(value, ["causes"])),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)),
};

describe.each<Codec<unknown>>([
  anyJson,
  msgpackCodec(z.unknown()),
  cborCodec(z.unknown()),
  structuredCloneCodec(),
  compressedCodec(anyJson),
  avroCodec({
    type: "record",
    name: "Alarm",
    fields: [{ name: "causes", type: { type: "array", items: "Alarm" } }],
  }),
])("$name", (codec) => {
  test("reports a subclass once", async () => {
    expect(await lossesOf(codec, new Alarm(), new Fire(), new Fire())).toEqual(["Fire"]);
  });

  test("reports a nested instance in a later value, also of the neuron's class", async () => {
    const nested = { causes: [{ causes: [] }, new Alarm()] };
    expect(await lossesOf(codec, { causes: [] }, new Alarm(), nested)).toEqual([
      'Alarm in "causes"',
    ]);
  });
});

test.each([new Set([new Fire()]), new Map([[1, new Fire()]]), new Map([[new Fire(), 1]])])(
  "an instance in %o is found behind a cycle",
  async (collection) => {
    const alarm = new Alarm();
    alarm.causes.push(alarm, alarm, collection);
    expect(await lossesOf(structuredCloneCodec(), alarm)).toEqual(['Fire in "causes"']);
  },
);

test("built-in classes are not reported", async () => {
  const alarm = new Alarm(new Date(), /a/, new TypeError("a"), Buffer.of(1), Object.create(null));
  expect(await lossesOf(structuredCloneCodec(), alarm)).toEqual([]);
});

test("instances that a shape restores are not reported, and are compared only once", async () => {
  const fire = dataClass(Fire, { causes: tupleOf() }, { python: "alarms:Fire" });
  const shape = tupleOf(setOf(fire), mapOf("string", fire));
  const value = [new Set([new Fire()]), new Map([["a", new Fire()]])];
  for (const codec of [structuredCloneCodec(shape), pickleCodec(shape)]) {
    const decode = vi.spyOn(codec, "decode");
    markStateless(codec);
    expect(await lossesOf(codec, value, value)).toEqual([]);
    expect(decode).toHaveBeenCalledOnce();
  }
});

test("a class that a z.codec restores in one field is reported in another", async () => {
  const first = z.codec(z.null(), z.instanceof(Fire), {
    encode: () => null,
    decode: () => new Fire(),
  });
  const codec = jsonCodec(
    z.object({ first, second: z.object({ causes: z.tuple([]) }).optional() }),
  );
  const values = [{ first: new Fire() }, { first: new Fire(), second: new Fire() }];
  expect(await lossesOf(codec, ...values)).toEqual(['Fire in "second"']);
});

test("parts that are not sent are neither reported nor refused", async () => {
  const value = {
    unsent: new Fire(),
    get broken(): never {
      throw new Error("not loaded");
    },
  };
  expect(await lossesOf(sendsNothing, value)).toEqual([]);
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

test("a sender never calls a program's own decode", async () => {
  const decode = vi.fn<() => unknown>();
  const own = { ...ownCodec, decode };
  for (const codec of [own, compressedCodec(own), { ...anyJson, decode }])
    await lossesOf(codec, new Fire());
  expect(decode).not.toHaveBeenCalled();
});

test("the search stops early in a large collection that is not sent", async () => {
  const cache = new Set(Array.from({ length: 5000 }, (_, index) => index));
  const values = cache.values();
  cache.values = cache[Symbol.iterator] = () => values;
  await lossesOf(sendsNothing, { cache });
  expect([...values].length).toBeGreaterThan(3000);
});

test("dates and bytes cause no search", () => {
  const value = [new Date(), Uint8Array.of(1)];
  msgpackCodec(z.unknown()).encode(value);
  expect(instances.plainValue).toBe(value);
});

test("an unrelated class is reported only if it has or inherits methods", async () => {
  class Data {
    litres = 1;
  }
  class Vessel extends Data {
    drain(): void {
      this.litres = 0;
    }
  }
  class Keg extends Vessel {}
  expect(await lossesOf(anyJson, [new Data(), new Keg()])).toEqual(["Keg"]);
});

test("a neuron without a class reports nested instances, but not the root", async () => {
  class Keg {
    spare: Keg | null = null;
    drain(): void {}
  }
  const neuron = new Neuron<unknown>("Stock", "dev", jsonCodec());
  const report = vi.fn<(incident: { message: string }) => void>();
  for (const value of [new Keg(), Object.assign(new Keg(), { spare: new Keg() })])
    checkClasses(neuron, value, encodeValue(neuron, value), { report });
  await Promise.resolve();
  expect(report.mock.calls).toMatchObject([
    [{ message: expect.stringContaining('Keg in "spare"') }],
  ]);
});

test("the incident says how to keep the class", async () => {
  const neuron = new Neuron<unknown>(Alarm, "dev", anyJson);
  const advice = await new Promise((resolve) => {
    checkClasses(neuron, new Fire(), anyJson.encode({}), {
      report: ({ message }) => resolve(message),
    });
  });
  expect(advice).toMatch(/own neuron.*z\.codec or a shape/);
});
