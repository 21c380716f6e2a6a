/** The age, the silence limit and the order of discovered values. */
import { describe, expect, test } from "vitest";
import { discoveryAdapter } from "../../../src/devices/discovery/adapter.ts";
import { Flag, Reading } from "../../../src/devices/discovery/types.ts";
import { Monitor } from "../../../src/inspect/monitor/monitor.ts";
import { contentsOf, startAdapter } from "../../../test/support/routed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const tank = { device: { ids: "tank" } };
const configs = {
  "sensor/celsius": { stat_t: "celsius", unit_of_meas: "°C", ...tank },
  "switch/valve": { stat_t: "valve", cmd_t: "valve/set", ...tank },
  "switch/relay": { stat_t: "relay", cmd_t: "relay/set" },
  "number/target": { stat_t: "target", cmd_t: "target/set" },
};

async function startHouse({ staleAfterMs, retained = {}, ...options } = {}) {
  const house = startAdapter(() => discoveryAdapter({ staleAfterMs }), options);
  for (const [path, config] of Object.entries(configs))
    house.replay(`homeassistant/${path}/config`, { ...config, avty_t: "status" });
  await sleep(10);
  for (const [topic, payload] of Object.entries({ status: "online", ...retained }))
    house.replay(topic, payload);
  await sleep(10);
  return house;
}

function valuesIn(plexus, options = {}) {
  const states = [Reading, Flag].map((neuron) => plexus.state(neuron, options));
  return () => Object.assign({}, ...states.map((each) => contentsOf(each, ({ value }) => value)));
}

test("an entity has its category, and whether it is enabled by default", async () => {
  const { plexus, send } = await startHouse();
  send("homeassistant/switch/led/config", { cmd_t: "led", ent_cat: "config", en: false });
  const flags = plexus.state(Flag);
  await sleep(10);
  const of = (key) => flags.entry(key).value;
  expect(of("switch/led")).toMatchObject({ category: "config", isEnabledByDefault: false });
  expect(of("switch/valve").isEnabledByDefault).toBeUndefined();
});

describe("by default", () => {
  const hourMs = 3_600_000;

  test("a measurement is stale after two silent hours, and a switch or a set point is not", async () => {
    const retained = { celsius: "5", valve: "ON", relay: "ON", target: "12" };
    const { plexus, send } = await startHouse({ retained });
    const values = valuesIn(plexus);
    await sleep(10);
    const others = { "switch/valve": true, "switch/relay": true, "number/target": 12 };
    expect(values()).toEqual({ ...others, "sensor/celsius": { stale: 5 } });
    send("celsius", 16);
    await sleep(2 * hourMs - 100);
    expect(values()).toEqual({ ...others, "sensor/celsius": 16 });
    await sleep(200);
    expect(values()).toEqual({ ...others, "sensor/celsius": { stale: 16 } });
  });

  test.each([
    ["its device's longer period", undefined, 5],
    ["a shorter limit of the adapter", 3 * hourMs, 3],
  ])("a measurement is stale after %s", async (_, staleAfterMs, hours) => {
    const { plexus, send } = await startHouse({ staleAfterMs });
    send("homeassistant/sensor/z/config", { stat_t: "z", unit_of_meas: "°C", exp_aft: 5 * 3_600 });
    const values = valuesIn(plexus);
    await sleep(10);
    send("z", 9);
    await sleep(hours * hourMs - 100);
    expect(values()["sensor/z"]).toBe(9);
    await sleep(200);
    expect(values()["sensor/z"]).toEqual({ stale: 9 });
  });
});

describe("a silence limit", () => {
  test("at the adapter makes a silent device stale elsewhere, and spares lone switches", async () => {
    const retained = { celsius: "5", valve: "ON", relay: "ON", target: "12" };
    const { plexus, send } = await startHouse({ staleAfterMs: 1_000, retained });
    const panel = quietPlexus();
    await wire(plexus, panel, "pair");
    const values = valuesIn(panel);
    await sleep(500);
    const others = { "switch/valve": true, "switch/relay": true, "number/target": 12 };
    expect(values()).toEqual({ ...others, "sensor/celsius": { stale: 5 } });
    for (const celsius of [16, 16, 17]) {
      send("celsius", celsius);
      await sleep(900);
      expect(values()).toEqual({ ...others, "sensor/celsius": celsius });
    }
    await sleep(200);
    const silent = { "sensor/celsius": { stale: 17 }, "switch/valve": { stale: true } };
    expect(values()).toEqual({ ...others, ...silent });
    send("celsius", 18);
    await sleep(100);
    expect(values()).toEqual({ ...others, "sensor/celsius": 18 });
  });

  test.each([
    ["ISO 8601", (ms) => new Date(ms).toISOString()],
    ["milliseconds", (ms) => ms],
  ])("counts from last_seen in %s", async (_, format) => {
    const { plexus, send } = await startHouse({ staleAfterMs: 900_000 });
    const config = { stat_t: "z", val_tpl: "{{ value_json.t }}", unit_of_meas: "°C" };
    send("homeassistant/sensor/z/config", config);
    const values = valuesIn(plexus);
    await sleep(10);
    const report = async (t, ageMs) => {
      send("z", { t, last_seen: format(Date.now() - ageMs) });
      await sleep(10);
      return values()["sensor/z"];
    };
    expect(await report(20, 9 * 86_400_000)).toEqual({ stale: 20 });
    expect(await report(19, 899_000)).toBe(19);
    await sleep(1_100);
    expect(values()["sensor/z"]).toEqual({ stale: 19 });
    expect(await report(18, 0)).toBe(18);
  });

  test("of one state counts from the reading, also after its device was offline", async () => {
    const { plexus, send } = await startHouse({ retained: { celsius: "5", target: "12" } });
    const [limited, all] = [plexus.state(Reading, { staleAfterMs: 1_000 }), plexus.state(Reading)];
    const entry = () => limited.entry("sensor/celsius");
    for (const _ of ["loading", "loaded"]) {
      expect(entry()).toMatchObject({ isStale: true, isStored: true });
      const setPoint = limited.entry("number/target");
      expect(setPoint).toMatchObject({ stale: { reason: "expired" }, isStored: true });
      expect(entry().ageMs).toBeUndefined();
      await limited.ready;
    }
    send("celsius", 16);
    for (const status of ["offline", "online", "online"]) {
      await sleep(300);
      send("status", status);
    }
    expect([entry().isStale, entry().isStored, entry().ageMs]).toEqual([false, false, 900]);
    await sleep(200);
    expect([entry().stale?.reason, entry().ageMs]).toEqual(["expired", 1_100]);
    expect(all.entry("sensor/celsius").isStale).toBe(false);
  });

  test.each([{ staleAfterMs: 0 }, { staleAfter: 5 }])("%j is refused", (options) => {
    expect(() => quietPlexus().state(Reading, options)).toThrow(/staleAfter/);
  });
});

describe("an adapter that starts later", () => {
  const retained = { celsius: "5", valve: "ON" };
  const live = { "sensor/celsius": 20, "switch/valve": true, "switch/relay": false };

  async function startPanel() {
    const [first, panel] = [await startHouse({ retained }), quietPlexus()];
    await wire(first.plexus, panel, "pair");
    const values = valuesIn(panel);
    const [handled, monitored] = [[], []];
    panel.react(Reading, ({ value }) => handled.push(value), { kept: true });
    const monitor = new Monitor(panel, { onEvent: (event) => monitored.push(event) });
    await Promise.all([monitor.ready, sleep(500)]);
    for (const [topic, payload] of Object.entries({ celsius: "20", valve: "ON", relay: "OFF" }))
      first.send(topic, payload);
    await sleep(1_500);
    handled.length = monitored.length = 0;
    /** The values that the monitor has reported since. */
    const reported = () =>
      monitored
        .filter(({ kind, key }) => kind === "message" && key in live)
        .map(({ payload }) => JSON.parse(Buffer.from(payload).toString()).value);
    return { first, panel, values, handled, reported };
  }

  test.each(["before", "after"])("%s the first has closed replaces no reading", async (when) => {
    const { first, panel, values, handled, reported } = await startPanel();
    if (when === "after") await first.plexus.close();
    await sleep(100);
    const second = await startHouse({ retained });
    await wire(second.plexus, panel, "pair");
    await sleep(1_500);
    if (when === "before") expect(values()).toMatchObject(live);
    await first.plexus.close();
    await sleep(1_500);
    expect(values()).toMatchObject({
      "sensor/celsius": { stale: 20 },
      "switch/relay": { stale: false },
      "switch/valve": true,
    });
    expect([handled.filter((each) => each !== null), reported()]).toEqual([[], [true]]);

    second.send("celsius", "21");
    second.send("homeassistant/switch/relay/config", "");
    await sleep(100);
    expect(values()).toEqual({ "sensor/celsius": 21, "switch/valve": true, "number/target": null });
  });

  test("and is passive changes nothing, and leaves nothing behind", async () => {
    const { first, panel, values, handled } = await startPanel();
    const echo = await startHouse({ retained, watches: "messages" });
    await wire(echo.plexus, panel, "pair");
    const seen = valuesIn(echo.plexus);
    await sleep(500);
    echo.send("target", "9");
    await sleep(1_500);
    expect(seen()).toEqual({ ...live, "number/target": 9 });
    expect([values(), handled]).toEqual([{ ...live, "number/target": null }, []]);
    const late = quietPlexus();
    await wire(echo.plexus, late, "pair");
    expect(await late.state(Reading).ready).toEqual({ isComplete: true, missingCount: 0 });
    await echo.plexus.close();
    first.send("homeassistant/number/target/config", "");
    await sleep(100);
    expect(values()).toEqual(live);
  });
});
