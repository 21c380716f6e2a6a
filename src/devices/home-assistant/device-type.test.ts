import { type } from "arktype";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../codec/json.ts";
import { msgpackCodec } from "../../codec/msgpack.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { UsageError } from "../../util/errors.ts";
import { DeviceType } from "./device-type.ts";
import { Topics } from "./topics.ts";

const brewery = new Namespace("dev.brewery");
const kept = (codec) => new Neuron("Tank", brewery, codec, { keep: true });
const commandOf = (shape) => new Neuron("Set", brewery, jsonCodec(z.object(shape)));
const Tank = kept(
  jsonCodec(z.object({ celsius: z.number(), note: z.string(), isOpen: z.boolean() })),
);

function componentsOf(options) {
  const config = new DeviceType(options).configOf("", new Topics("cellar", "homeassistant"));
  return JSON.parse(config).components;
}

describe("entities", () => {
  test("come from nullable, nested, referenced and recursive schemas", () => {
    const pump = z.object({ isOn: z.boolean() }).meta({ id: "Pump" });
    const schema = z.object({
      level: z.number().nullable().meta({ title: "Fill", unit: "L", deviceClass: "volume" }),
      mode: z.enum(["idle", "cooling"]).nullish(),
      pump,
      history: z.array(z.number()),
      either: z.union([z.string(), z.number()]),
      get next() {
        return schema.optional();
      },
    });
    const components = componentsOf({ state: kept(jsonCodec(schema)) });
    expect(Object.keys(components)).toEqual([
      "sensor-level",
      "sensor-mode",
      "binary_sensor-pump_2eisOn",
    ]);
    expect(components["sensor-level"]).toMatchObject({ name: "Fill", unit_of_measurement: "L" });
    // Home Assistant does not allow "measurement" for a volume.
    expect(components["sensor-level"]).not.toHaveProperty("state_class");
    expect(components["sensor-mode"].options).toEqual(["idle", "cooling"]);
  });

  test("come from arktype, from a bare value, and from declared fields", () => {
    const ark = kept(jsonCodec(type({ mode: "'a' | 'b'", isOn: "boolean" })));
    expect(componentsOf({ state: ark })).toMatchObject({
      "sensor-mode": { options: ["a", "b"] },
      "binary_sensor-isOn": {},
    });
    expect(new DeviceType({ state: kept(jsonCodec(z.number())) }).stateOf(3)).toBe('{"value":3}');
    const declared = new DeviceType({
      state: kept(jsonCodec()),
      fields: { "a.b": { type: "number" } },
    });
    expect(declared.stateOf({ a: { b: 1 }, secret: 2 })).toBe('{"a.b":1}');
  });

  test("a number's range comes from the options, the command's schema, or is unlimited", () => {
    const numberOf = (celsius, fields = {}) =>
      componentsOf({ state: Tank, commands: { celsius }, fields })["number-celsius"];
    const limited = commandOf({ celsius: z.int().gt(0).max(30) });
    expect(numberOf(limited)).toMatchObject({ min: 1, max: 30, step: 1 });
    expect(numberOf(limited, { celsius: { max: 20 } })).toMatchObject({ min: 1, max: 20 });
    expect(numberOf(() => {})).toMatchObject({ min: Number.MIN_SAFE_INTEGER, step: 0.001 });
  });

  test("a state has only JSON, and strings of at most 255 code points", () => {
    const schema = z.object({ big: z.bigint(), at: z.date(), fits: z.string(), long: z.string() });
    const value = { big: 5n, at: new Date(0), fits: "🍺".repeat(255), long: "🍺".repeat(256) };
    expect(
      JSON.parse(new DeviceType({ state: kept(msgpackCodec(schema)) }).stateOf(value)),
    ).toEqual({
      big: 5,
      at: "1970-01-01T00:00:00.000Z",
      fits: value.fits,
      long: `${"🍺".repeat(254)}…`,
    });
  });
});

test.for([
  [{ fields: { celsius: { unit: "C", deviceClass: "temperature" } } }, "needs one of: K, °C, °F"],
  [{ fields: { celsius: { deviceClass: "temperature" } } }, "has no unit"],
  [{ fields: { celsius: { deviceClass: "temprature" } } }, "did you mean temperature?"],
  [{ fields: { isOpen: { deviceClass: "humidity" } } }, "cannot have the deviceClass"],
  [
    { fields: { celsius: { deviceClass: "energy", stateClass: "measurement" } } },
    "total_increasing",
  ],
  [{ fields: { note: { unit: "m" } } }, "is not a number"],
  [{ fields: { note: { icon: "barrel" } } }, "mdi:barrel"],
  [{ fields: { celcius: {} } }, "did you mean celsius?"],
  [{ fields: { celsius: { units: "K" } } }, "did you mean unit?"],
  [{ fields: { celsius: { step: 0 } }, commands: { celsius: () => {} } }, "at least 0.001"],
  [{ commands: { celsius: commandOf({ celsius: z.string() }) } }, "no top-level field celsius"],
  [
    { commands: { celsius: commandOf({ celsius: z.number(), by: z.string() }) } },
    "needs the field by",
  ],
  [{ buttons: { flush: "Flush" } }, "give a Neuron"],
  [{ state: commandOf({}) }, "has no keep option"],
  [{ state: kept(jsonCodec()) }, "has no field to announce"],
  [{ state: kept({ ...jsonCodec(), isSecret: true }) }, "is encrypted"],
])("mistake %# is a UsageError", ([options, message]) => {
  const make = () => new DeviceType({ state: Tank, ...options });
  expect(make).toThrow(UsageError);
  expect(make).toThrow(message);
});
