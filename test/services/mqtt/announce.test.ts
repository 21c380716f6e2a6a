/** What `announce` publishes on a real mosquitto, and what it does with commands. */
import { connectAsync } from "mqtt";
import { type Incident, Namespace, Neuron, Plexus } from "plexo";
import { announce } from "plexo/home-assistant";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { startMosquitto } from "./broker.ts";

const brewery = new Namespace("dev.brewery");
const tank = z.object({ tank: z.string(), celsius: z.number(), isOpen: z.boolean() });
const Tank = new Neuron("Tank", brewery, jsonCodec(tank), { keep: (value) => value.tank });
const notThirteen = z
  .number()
  .min(-2)
  .max(30)
  .refine((celsius) => celsius !== 13);
const SetPoint = new Neuron(
  "SetPoint",
  brewery,
  jsonCodec(z.object({ tank: z.string(), celsius: notThirteen })),
);

const status = "plexo-ha/cellar/status";
const configOf = (key) => `homeassistant/device/cellar/dev-brewery-Tank--${key}/config`;
const topicOf = (key, rest) => `plexo-ha/cellar/dev-brewery-Tank--${key}/${rest}`;
const valueOf = (key, celsius = 11) => ({ tank: key, celsius, isOpen: false });

/** A plain MQTT client that logs all messages, as Home Assistant would get them. */
async function observe(url, filter = "#") {
  const client = await connectAsync(url, { reconnectPeriod: 0 });
  client.on("error", () => {});
  onTestFinished(() => client.endAsync(true));
  const log = [];
  client.on("message", (topic, payload) => log.push([topic, payload.toString()]));
  await client.subscribeAsync(filter);
  const on = (topic) => log.filter(([each]) => each === topic).map(([, payload]) => payload);
  const publish = (topic, payload, retain = false) =>
    client.publishAsync(topic, payload, { qos: 1, retain });
  /** Resolves when everything that the broker has accepted so far has arrived. */
  const caughtUp = async () => {
    const count = on("marker").length;
    await publish("marker", "x");
    await expect.poll(() => on("marker"), { interval: 5 }).toHaveLength(count + 1);
  };
  return { log, on, publish, caughtUp };
}

async function retained(url) {
  const { log, caughtUp } = await observe(url);
  await caughtUp();
  return Object.fromEntries(log.filter(([topic]) => topic !== "marker"));
}

/** A plexus that has these keys, and announces them. */
async function start(url, keys, type = {}, options = {}) {
  const plexus = new Plexus();
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  for (const key of keys) await plexus.transmit(Tank, valueOf(key));
  const types = [{ state: Tank, ...type }];
  const announcement = await announce(plexus, url, { id: "cellar", types, ...options });
  onTestFinished(async () => {
    await announcement.close();
    await plexus.close();
  });
  return { plexus, announcement, incidents };
}

describe("devices", () => {
  test("the broker has config, state and availability when announce resolves", async () => {
    const { url } = await startMosquitto();
    await start(url, ["A"], { fields: { tank: false } });
    const { [configOf("A")]: config, ...others } = await retained(url);
    expect(others).toEqual({
      [status]: "online",
      [topicOf("A", "availability")]: "online",
      [topicOf("A", "state")]: '{"celsius":11,"isOpen":false}',
    });
    expect(JSON.parse(config)).toMatchObject({
      device: { name: "Tank A" },
      origin: { name: "plexo" },
      state_topic: topicOf("A", "state"),
      availability: [{ topic: status }, { topic: topicOf("A", "availability") }],
      availability_mode: "all",
      components: {
        // A change to this id would cost users their history.
        "sensor-celsius": { unique_id: "plexo:cellar:dev-brewery-Tank--A:sensor-celsius" },
        "binary_sensor-isOpen": { platform: "binary_sensor", name: "Is open" },
      },
    });
  });

  test("follow changes, staleness and withdrawal", async () => {
    const { url } = await startMosquitto();
    const { plexus } = await start(url, ["A"]);
    const { on } = await observe(url);
    for (let celsius = 1; celsius <= 500; celsius++)
      await plexus.transmit(Tank, valueOf("A", celsius));
    await expect.poll(() => on(topicOf("A", "state")).at(-1)).toContain('"celsius":500');
    plexus.markStale(Tank, "A");
    await expect.poll(() => on(topicOf("A", "availability"))).toEqual(["online", "offline"]);
    expect(on(configOf("A"))).toHaveLength(1);
    plexus.withdraw(Tank, "A");
    await expect.poll(() => retained(url)).toEqual({ [status]: "online" });
  });

  test("many keys with any characters are all announced; an overlong one is reported", async () => {
    const { url } = await startMosquitto();
    const odd = ["", "a b", "a_20b", "a-b", "a/b", "+", "#", "ü", "🍺", "\ud800", "\0"];
    const keys = [...odd, ...Array.from({ length: 200 }, (_, index) => `${index}`)];
    const { announcement, incidents } = await start(url, [...keys, "x".repeat(1_001)]);
    const valid = /^homeassistant\/device\/cellar\/[\w-]+\/config$/;
    const topics = Object.keys(await retained(url));
    expect(topics.filter((topic) => valid.test(topic))).toHaveLength(keys.length);
    expect(announcement.stats().devices).toBe(keys.length);
    expect(incidents[0]).toMatchObject({ reason: "unsendable", topic: Tank.name });
  });

  test("are unavailable, but stay, when the plexus closes", async () => {
    const { url } = await startMosquitto();
    const { plexus } = await start(url, ["A"]);
    await plexus.close();
    await expect.poll(() => retained(url)).toMatchObject({ [status]: "offline" });
    expect(await retained(url)).toHaveProperty([configOf("A")]);
  });
});

describe("restarts", () => {
  test("a key of an earlier run is unavailable before the announcer is online", async () => {
    const { url } = await startMosquitto();
    await (await start(url, ["A", "B"])).announcement.close();
    const { log, on, caughtUp } = await observe(url);
    const { plexus } = await start(url, ["A"]);
    await caughtUp();
    const lines = log.map((message) => message.join(" "));
    const offlineAt = lines.indexOf(`${topicOf("B", "availability")} offline`);
    expect(offlineAt).toBeGreaterThan(-1);
    expect(offlineAt).toBeLessThan(lines.indexOf(`${status} online`));
    // Its sender starts late.
    await plexus.transmit(Tank, valueOf("B"));
    await expect.poll(() => on(topicOf("B", "availability")).at(-1)).toBe("online");
    expect(on(configOf("B"))).not.toContain("");
  });

  test.for([0, 1])(
    "the sweep after %i ms removes only this announcer's leftovers",
    async (sweepAfterMs) => {
      const { url } = await startMosquitto();
      await start(url, ["B"], {}, { id: "attic" });
      const first = await start(url, ["A"]);
      const expected = await retained(url);
      await first.plexus.transmit(Tank, valueOf("B"));
      await expect.poll(() => retained(url)).toHaveProperty([configOf("B")]);
      await first.announcement.close();
      const { publish } = await observe(url);
      await publish(configOf("A"), "not JSON", true);
      await publish(topicOf("C", "state"), "{}", true);
      await start(url, ["A"], {}, { sweepAfterMs });
      await expect.poll(() => retained(url)).toEqual(expected);
    },
  );

  test("an entity that an earlier run had is removed explicitly", async () => {
    const { url } = await startMosquitto();
    await (await start(url, ["A"])).announcement.close();
    const { on, caughtUp } = await observe(url);
    await start(url, ["A"], { fields: { celsius: false } });
    await caughtUp();
    const sensors = on(configOf("A")).map((text) => JSON.parse(text).components["sensor-celsius"]);
    expect(sensors.slice(1)).toEqual([{ platform: "sensor" }, undefined]);
  });

  test("a broker that has lost its retained messages gets the current ones", async () => {
    const broker = await startMosquitto();
    const { plexus } = await start(broker.url, ["A"]);
    const expected = await retained(broker.url);
    await plexus.transmit(Tank, valueOf("B"));
    await broker.stop();
    plexus.withdraw(Tank, "B");
    await broker.restart();
    await expect.poll(() => retained(broker.url)).toEqual(expected);
  });

  test("Home Assistant's birth message repeats the devices, and the removals that it missed", async () => {
    const { url } = await startMosquitto();
    const { plexus } = await start(url, ["A", "B"]);
    const { on, publish } = await observe(url);
    plexus.withdraw(Tank, "B");
    await expect.poll(() => on(configOf("B"))).toHaveLength(2);
    await publish("homeassistant/status", "online");
    const [config] = on(configOf("B"));
    await expect.poll(() => on(configOf("B"))).toEqual([config, "", config, ""]);
    await expect.poll(() => on(configOf("A"))).toHaveLength(2);
    await expect.poll(() => on(topicOf("A", "state"))).toHaveLength(2);
  });

  test("the late will of an earlier connection is corrected", async () => {
    const { url } = await startMosquitto();
    await start(url, ["A"]);
    const { on, publish } = await observe(url);
    await publish(status, "offline", true);
    await expect.poll(() => on(status).slice(-2)).toEqual(["offline", "online"]);
  });
});

describe("commands", () => {
  const setCelsius = topicOf("A", "set/number-celsius");

  test("only valid, live commands for available devices are transmitted", async () => {
    const { url } = await startMosquitto();
    const { publish } = await observe(url);
    await publish(setCelsius, "5", true);
    const { plexus, announcement, incidents } = await start(url, ["A", "B"], {
      commands: { celsius: SetPoint },
    });
    const received = [];
    plexus.react(SetPoint, (command) => void received.push(command));
    plexus.markStale(Tank, "B");
    const invalid = ["", "warm", "0x10", "31", "13", "1e999", "1".repeat(100_000)];
    for (const payload of invalid) await publish(setCelsius, payload);
    await publish(topicOf("B", "set/number-celsius"), "6");
    await publish(topicOf("C", "set/number-celsius"), "7");
    await publish(topicOf("A", "set/sensor-celsius"), "8");
    await publish(setCelsius, "-1.5");
    await expect.poll(() => received).toEqual([{ tank: "A", celsius: -1.5 }]);
    expect(announcement.stats()).toEqual({ devices: 2, commands: 1, droppedCommands: 11 });
    const messages = incidents.map(({ message }) => message).join("\n");
    expect(messages).toContain("is retained");
    expect(messages).toContain("it must be a number from -2 to 30");
  });

  test("a function gets typed values, and its failure is an incident", async () => {
    const { url } = await startMosquitto();
    const calls = [];
    const { incidents } = await start(url, ["A"], {
      commands: { isOpen: (...args) => calls.push(args) },
      buttons: { flush: () => Promise.reject(new Error("the valve is stuck")) },
    });
    const { publish } = await observe(url);
    await publish(topicOf("A", "set/button-flush"), "PRESS");
    await publish(topicOf("A", "set/switch-isOpen"), "OFF");
    await expect.poll(() => calls).toEqual([[false, valueOf("A")]]);
    expect(incidents).toMatchObject([
      { kind: "reactant-failed", message: expect.stringContaining("the valve is stuck") },
    ]);
  });

  test("at most 100 are pending", async () => {
    const { url } = await startMosquitto();
    const buttons = { flush: () => new Promise(() => {}) };
    const { announcement } = await start(url, ["A"], { buttons });
    const { publish } = await observe(url);
    const press = () => publish(topicOf("A", "set/button-flush"), "PRESS");
    await Promise.all(Array.from({ length: 110 }, press));
    await expect
      .poll(() => announcement.stats())
      .toMatchObject({ commands: 100, droppedCommands: 10 });
  });
});

describe("announce rejects", () => {
  test("if the broker refuses the discovery topic", async () => {
    const { url } = await startMosquitto({ acl: "topic readwrite plexo-ha/#" });
    await expect(start(url, ["A"])).rejects.toThrow(configOf("A"));
    const { on } = await observe(url, "plexo-ha/#");
    await expect.poll(() => on(status)).toEqual(["offline"]);
  });

  test.for([
    [{ id: "my/cellar" }, "letters, digits"],
    [{ id: undefined }, "the option id"],
    [{ discoveryPrefix: "home/#" }, "an MQTT topic"],
    [{ sweepAfterMS: 1 }, "did you mean sweepAfterMs?"],
    [{ types: [{ state: Tank }, { state: Tank }] }, "twice"],
  ])("invalid options %#", async ([options, message]) => {
    const { url } = await startMosquitto();
    await expect(start(url, [], {}, options)).rejects.toThrow(message);
  });
});
