import { describe, expect, test } from "vitest";
import * as z from "zod";
import { startRoutes } from "../../../test/support/routed.ts";
import { jsonCodec } from "../../codec/json.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { routesAdapter } from "./adapter.ts";
import { routeIn, routeOut } from "./index.ts";

const brewery = new Namespace("dev.brewery");
const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const Temperature = new Neuron("Temperature", brewery, codec, { keep: ({ tank }) => tank });
const SetPoint = new Neuron("SetPoint", brewery, codec);
const presence = { topic: "t/{tank}/status", online: "online" };

function start(options = { field: "celsius" }, topic = "t/{tank}/c", plexusOptions = {}) {
  const scene = startRoutes([routeIn(topic, Temperature, options)], plexusOptions);
  const messages = [];
  scene.plexus.react(Temperature, (value) => void messages.push(value));
  return { ...scene, messages, values: () => scene.kept(Temperature, ({ celsius }) => celsius) };
}

describe("payloads", () => {
  test("an object is joined with the captures, and other shapes are skipped quietly", () => {
    const { send, messages, dropped, incidents } = start({});
    send("t/A/c", { tank: "B", celsius: 1, battery: 90 });
    for (const other of [{ contact: false }, "[1]", "{broken"]) send("t/A/c", other);
    expect(messages).toEqual([{ tank: "A", celsius: 1 }]);
    expect([dropped, incidents]).toEqual([{ unclaimed: 3 }, []]);
  });

  test("a member that read returns, but the schema does not declare, is reported once", async () => {
    const Level = new Neuron("Level", brewery, jsonCodec(z.object({ litres: z.number() })));
    const read = (litres) => ({ litres, battery: 90 });
    const { send, incidents } = startRoutes([routeIn("level", Level, { read })]);
    send("level", "1");
    send("level", "2");
    await Promise.resolve();
    expect(incidents).toEqual([expect.stringContaining("/battery")]);
  });

  test("a z.codec decodes the device's data, but not the value that read returns", () => {
    const celsius = z.codec(z.number(), z.number(), {
      decode: (n) => n / 10,
      encode: (n) => n * 10,
    });
    const Tenths = new Neuron("Tenths", brewery, jsonCodec(z.object({ celsius })));
    const { plexus, send } = startRoutes([
      routeIn("raw", Tenths),
      routeIn("read", Tenths, { read: (payload) => ({ celsius: payload }) }),
    ]);
    const values = [];
    plexus.react(Tenths, (value) => void values.push(value.celsius));
    send("raw", { celsius: 115 });
    send("read", "11.5");
    expect(values).toEqual([11.5, 11.5]);
  });

  test("read gets the schema's output, the captures and the text", () => {
    const { send, messages, dropped } = start({
      payload: z.number().transform((number) => number * 2),
      read: (celsius, { tank }, text) => ({ tank: tank + text, celsius }),
    });
    send("t/A/c", "1.50");
    send("t/A/c", "warm");
    expect([messages, dropped]).toEqual([[{ tank: "A1.50", celsius: 3 }], { unclaimed: 1 }]);
  });

  test.each(["nan", "-nan", "None", "null"])("%s makes the key stale", async (payload) => {
    const { send, values, incidents } = start({ field: "celsius", presence });
    send("t/A/c", "1");
    send("t/A/c", payload);
    send("t/A/status", "online");
    expect([await values(), incidents]).toEqual([{ A: { stale: 1 } }, []]);
  });

  test("an empty payload withdraws the values of its topic only", async () => {
    const { send, values } = start({
      read: (celsius, { tank }) => ({ tank: `${tank}!`, celsius }),
    });
    send("t/A/c", "1");
    send("t/B/c", "2");
    send("t/A/c", "");
    expect(await values()).toEqual({ "B!": 2 });
  });
});

describe("stale keys", () => {
  test("an offline device makes its own keys stale, until their next message", async () => {
    const { send, values } = start({ field: "celsius", presence });
    send("t/A/c", "1");
    send("t/B/c", "2");
    send("t/A/status", "offline");
    send("t/A/status", "online");
    expect(await values()).toEqual({ A: { stale: 1 }, B: 2 });
    send("t/A/c", "3");
    expect(await values()).toEqual({ A: 3, B: 2 });
  });

  test("a live value is fresh even if an old will is still retained", async () => {
    const { send, replay, values } = start({ field: "celsius", presence });
    replay("t/A/status", "offline");
    send("t/A/c", "1");
    expect(await values()).toEqual({ A: 1 });
  });

  test("a replay is no message, and is fresh only while its device is online", async () => {
    const { send, replay, values, messages } = start({ field: "celsius", presence });
    replay("t/A/status", "online");
    for (const tank of ["A", "B", "C"]) replay(`t/${tank}/c`, "1");
    replay("t/B/status", "online");
    expect(await values()).toEqual({ A: 1, B: 1, C: { stale: 1 } });
    send("t/A/status", "");
    expect([(await values()).A, messages]).toEqual([{ stale: 1 }, []]);
  });

  test("a repeated replay does not replace a live value", async () => {
    const { send, replay, values } = start();
    send("t/A/c", "2");
    replay("t/A/c", "1");
    expect(await values()).toEqual({ A: 2 });
  });

  test("after an outage, only values that the broker still retains become fresh", async () => {
    const { replay, setConnected, values } = start({ field: "celsius", presence });
    const tanks = ["A", "B", "C"];
    for (const tank of tanks) replay(`t/${tank}/status`, "online");
    for (const tank of tanks) replay(`t/${tank}/c`, "1");
    setConnected(false);
    setConnected(true);
    for (const tank of ["A", "B"]) replay(`t/${tank}/status`, "online");
    for (const tank of ["A", "C"]) replay(`t/${tank}/c`, "2");
    expect(await values()).toEqual({ A: 2, B: { stale: 1 }, C: { stale: 2 } });
  });

  test("staleAfterMs counts for each key from its last message", async () => {
    const { send, clock, values, adapter } = start({ field: "celsius", staleAfterMs: 100 });
    send("t/A/c", "1");
    send("t/B/c", "1");
    clock.advance(99);
    send("t/B/c", "2");
    clock.advance(1);
    expect([await values(), clock.referencedCount]).toEqual([{ A: { stale: 1 }, B: 2 }, 0]);
    adapter.close();
    expect([(await values()).B, clock.timerCount]).toEqual([{ stale: 2 }, 0]);
  });

  test("a spanning capture does not read its own presence topic", async () => {
    const online = ({ state }) => state === "online";
    const options = { field: "celsius", presence: { topic: "z/{...tank}/availability", online } };
    const { replay, values, dropped } = start(options, "z/{...tank}");
    replay("z/cellar/north", "1");
    replay("z/cellar/north/availability", { state: "online" });
    expect([await values(), dropped]).toEqual([{ "cellar/north": 1 }, {}]);
  });
});

describe("gather", () => {
  const gathering = () =>
    start(
      {
        gather: "part",
        read: ({ a = 0, b = 0 }, { tank }) => ({ tank, celsius: a + b }),
        presence,
      },
      "t/{tank}/{part}",
    );

  test("joins the burst of each device when it is quiet", async () => {
    const { send, clock, values } = gathering();
    send("t/A/a", "1");
    send("t/B/a", "10");
    clock.advance(999);
    send("t/A/b", "2");
    clock.advance(1);
    expect(await values()).toEqual({ B: 10 });
    clock.advance(999);
    expect(await values()).toEqual({ A: 3, B: 10 });
  });

  test("a repeated part ends a burst, and retained parts stay out of a live one", () => {
    const { send, replay, messages } = gathering();
    replay("t/A/b", "100");
    send("t/A/a", "1");
    send("t/A/a", "2");
    expect(messages).toEqual([{ tank: "A", celsius: 1 }]);
  });

  test("a burst that ends with an outage stays stale", async () => {
    const { send, clock, values, setConnected } = gathering();
    send("t/A/a", "1");
    send("t/A/status", "offline");
    clock.advance(1_000);
    expect(await values()).toEqual({ A: { stale: 1 } });
    send("t/B/a", "2");
    setConnected(false);
    clock.advance(1_000);
    expect((await values()).B).toEqual({ stale: 2 });
  });

  test("bursts and their parts are limited, and counted at close", () => {
    const { send, dropped, adapter, clock } = gathering();
    for (let index = 0; index < 102; index++) send(`t/A/${index}`, "1");
    for (let index = 0; index < 1_002; index++) send(`t/${index}/a`, "1");
    adapter.close();
    expect([dropped, clock.timerCount]).toEqual([{ "queue-full": 5, closed: 1_000 }, 0]);
  });
});

describe("bad input", () => {
  test("is counted, and the next message arrives", async () => {
    const { send, values, dropped, incidents } = start();
    send("t/A/c", "1".repeat(65_537));
    send("t/A/c", Uint8Array.of(0xff));
    send(`t/${"A".repeat(2_000)}/c`, "1");
    for (const payload of ["warm", "1e999", "[".repeat(30_000) + "]".repeat(30_000)]) {
      send("t/\u001b[2J/c", payload);
    }
    send("t/A/c", "1");
    expect([await values(), dropped]).toEqual([{ A: 1 }, { malformed: 3, undecodable: 3 }]);
    expect(incidents[0]).toMatch(/t\/A\/c and dev.brewery.Temperature.json.*65537 bytes/);
    expect(incidents.join()).not.toContain("\u001b");
  });

  const fail = () => {
    throw new Error("planted");
  };
  test.each([
    [{ read: fail }, /planted/],
    [{ read: async () => fail() }, /must be synchronous/],
    [{ readAll: () => 1 }, /give an array/],
    [{ readAll: () => Array.from({ length: 1_001 }) }, /more than 1000/],
    [{ field: "celsius", staleAfterMs: () => Number.NaN }, /staleAfterMs/],
    [{ field: "celsius", presence: { topic: "t/{tank}/c", online: fail } }, /planted/],
  ])("a failing function is counted each time, and reported rarely: %#", (options, text) => {
    const { send, dropped, limited, limiter } = start(options);
    for (let count = 0; count < 100; count++) send("t/A/c", "1");
    limiter.end();
    expect([dropped, limited.length, limited[20].count]).toEqual([{ undecodable: 100 }, 21, 80]);
    expect(limited[0].message).toMatch(text);
  });

  test("a route that fails for many devices does not hide the first failure of another", () => {
    const { send, limited } = startRoutes([
      routeIn("t/{tank}/c", Temperature, { read: fail }),
      routeIn("s/{tank}/c", SetPoint, { read: fail }),
    ]);
    for (let tank = 0; tank < 100; tank++) send(`t/${tank}/c`, "1");
    send("s/A/c", "1");
    expect(limited).toHaveLength(21);
    expect(limited[20].message).toContain(SetPoint.name);
  });

  test("at keysMax, stale keys make room, and known keys are still updated", async () => {
    const { send, values, dropped } = start({ field: "celsius", keysMax: 2 });
    for (const tank of ["A", "B", "C"]) send(`t/${tank}/c`, "1");
    send("t/A/c", "2");
    send("t/B/c", "nan");
    send("t/D/c", "3");
    expect([await values(), dropped["topic-limit"]]).toEqual([{ A: 2, D: 3 }, 2]);
  });

  test("floods leave room for the program's own kept values", { tags: "long" }, async () => {
    const { send, plexus, dropped } = start({
      read: (text, { tank }) => ({ tank: tank + text, celsius: 1 }),
      presence,
    });
    for (let index = 0; index < 300; index++) send(`t/${index}/c`, "x".repeat(60_000));
    expect(dropped["topic-limit"]).toBeGreaterThan(200);
    const before = dropped["topic-limit"];
    for (let index = 0; index < 10_003; index++) send(`t/${index}/status`, "online");
    expect(dropped["topic-limit"]).toBe(before + 3);
    await plexus.transmit(Temperature, { tank: "x".repeat(100_000), celsius: 1 });
  });

  test("a value that the plexus refuses is counted", () => {
    const { send, dropped } = start(undefined, undefined, { kept: { keysMax: 1 } });
    send("t/A/c", "1");
    send("t/B/c", "1");
    expect(dropped).toEqual({ unsendable: 1 });
  });
});

describe("commands", () => {
  test("are text, a field or JSON", async () => {
    const { plexus, published } = startRoutes([
      routeOut(SetPoint, "a/{tank}", { write: ({ celsius }) => `set ${celsius}` }),
      routeOut(SetPoint, "b/{tank}", { field: "celsius" }),
      routeOut(SetPoint, "c"),
      routeOut(SetPoint, "d", { write: () => undefined }),
    ]);
    await plexus.transmit(SetPoint, { tank: "A", celsius: 1 });
    expect(Object.fromEntries(published)).toEqual({
      "a/A": "set 1",
      "b/A": "1",
      c: '{"tank":"A","celsius":1}',
    });
  });

  test("that cannot be published are reported, and not sent later", async () => {
    const scene = startRoutes([routeOut(SetPoint, "a/{tank}")]);
    await scene.plexus.transmit(SetPoint, { tank: "A/+", celsius: 1 });
    scene.setConnected(false);
    await scene.plexus.transmit(SetPoint, { tank: "A", celsius: 1 });
    scene.setConnected(true);
    await expect.poll(() => scene.dropped).toEqual({ unsendable: 2 });
    expect(scene.incidents).toEqual([
      expect.stringContaining("the field tank"),
      expect.stringContaining("not connected"),
    ]);
    expect(scene.published).toEqual([]);
  });

  test("routed both ways do not loop, and are not run when retained", () => {
    const { send, replay, published } = startRoutes([
      routeIn("a/{tank}", SetPoint, { field: "celsius" }),
      routeOut(SetPoint, "a/{tank}", { field: "celsius" }),
      routeOut(SetPoint, "b/{tank}", { field: "celsius" }),
    ]);
    replay("a/A", "1");
    send("a/A", "2");
    expect(published).toEqual([["b/A", "2"]]);
  });
});

test.each([
  ["a number", 4, {}, {}, true],
  ["a nested number", { probes: [4] }, {}, {}, true],
  ["a contact", true, {}, {}, false],
  ["a text", "open", {}, {}, false],
  ["a route's longer limit", 4, {}, { staleAfterMs: 86_400_000 }, false],
  ["a route without a limit", 4, {}, { staleAfterMs: Infinity }, false],
  ["a type's longer limit", 4, { staleAfterMs: 86_400_000 }, {}, false],
])("two silent hours with %s", async (_, value, ofType, ofRoute, isStale) => {
  const schema = z.object({ id: z.string(), value: z.unknown() });
  const Report = new Neuron("Report", brewery, jsonCodec(schema), { keep: "id", ...ofType });
  const { send, clock, kept } = startRoutes([
    routeIn("r/{id}", Report, { field: "value", ...ofRoute }),
  ]);
  send("r/a", value);
  clock.advance(2 * 3_600_000 - 1);
  expect(await kept(Report, ({ id }) => id)).toEqual({ a: "a" });
  clock.advance(1);
  expect(await kept(Report, ({ id }) => id)).toEqual({ a: isStale ? { stale: "a" } : "a" });
});

test.each([
  [() => routeIn("a", "Temperature"), /give a Neuron/],
  [() => routeIn("a", Temperature, null), /give an object/],
  [() => routeIn("a", Temperature, { feild: "celsius" }), /did you mean field/],
  [() => routeIn("a", Temperature, { payload: {} }), /Standard Schema/],
  [() => routeIn("a", Temperature, { field: "celsius", read: () => {} }), /only one of/],
  [() => routeIn("a/{b}", Temperature, { gather: "c" }), /a capture of a\/{b}/],
  [() => routeIn("a/{b}", Temperature, { quietMs: 5 }), /add gather/],
  [() => routeIn("a/{b}", Temperature, { presence }), /captures: {b}/],
  [() => routeIn("a", Temperature, { presence: { topic: "b" } }), /presence.online/],
  [() => routeIn("a", SetPoint, { staleAfterMs: 5 }), /add keep/],
  [() => routeOut(SetPoint, "a/+"), /without \+/],
  [() => routeOut(SetPoint, "a", { retain: true }), /at each reconnect/],
  [() => routesAdapter([[routeIn("a", Temperature)]]), /spread a list/],
])("a wrong call gets a clear error: %#", (call, text) => {
  expect(call).toThrow(text);
});
