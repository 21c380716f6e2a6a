import { describe, expect, test } from "vitest";
import { startAdapter } from "../../../../test/support/routed.ts";
import { CommandRefused, Flag, Reading, SetFlag } from "../../discovery/types.ts";
import { routesAdapter } from "../adapter.ts";
import { firmwaresOf } from "../devices/firmwares.ts";

const [beer, wort] = ["00000566CC39", "0000059352D4"];
async function settle() {
  for (const _ of [1, 2]) await new Promise((resolve) => setImmediate(resolve));
}

function start({ devices = {}, limitMs = Infinity, options = {} } = {}) {
  const scene = startAdapter(
    (clock) => routesAdapter([], clock, limitMs, firmwaresOf(devices)),
    options,
  );
  const refusals = [];
  scene.plexus.react(CommandRefused, (each) => void refusals.push([each.reason, each.message]));
  return {
    ...scene,
    refusals,
    values: (neuron = Reading) => scene.kept(neuron, ({ value }) => value),
    /** Lets time pass, and returns what the adapter has published meanwhile. */
    after: async (ms) => {
      scene.clock.advance(ms);
      await settle();
      return scene.published.splice(0);
    },
    set: async (entity, value) => {
      await settle();
      await scene.plexus.transmit(SetFlag, { entity, value });
      await settle();
      return scene.published.splice(0);
    },
  };
}

const probes = (...list) => ({
  ...Object.fromEntries(
    list.map(([Id, Temperature], at) => [
      list.length === 1 ? "DS18B20" : `DS18B20-${at + 1}`,
      { Id, Temperature },
    ]),
  ),
  TempUnit: "C",
});
const statusRequest = (prefix) => [
  `${prefix}/rpc`,
  `{"id":0,"src":"${prefix}/status","method":"Shelly.GetStatus"}`,
];
const status = {
  sys: { uptime: 5 },
  "switch:0": { id: 0, output: true },
  "temperature:100": { id: 100, tC: 11.2 },
};
const reply = (result = status) => ({ id: 0, src: "shelly1g3-020000aabb01", result });

describe("keys", () => {
  test("a Tasmota's key follows its probe when the probes are renumbered", async () => {
    const { send, values } = start();
    send("tele/fridge/SENSOR", probes([beer, 9.9], [wort, 18.1]));
    send("tele/fridge/LWT", "Offline");
    send("tele/fridge/LWT", "Online");
    send("stat/fridge/STATUS10", { StatusSNS: probes([wort, 18.2]) });
    expect(await values()).toEqual({
      [`tasmota/fridge/DS18B20-${beer}/Temperature`]: { stale: 9.9 },
      [`tasmota/fridge/DS18B20-${wort}/Temperature`]: 18.2,
    });
  });

  test("a probe that its owner has named keeps that name", async () => {
    const { send, values } = start();
    send("tele/fridge/SENSOR", { Wort: { Id: wort, Temperature: 18 }, TempUnit: "C" });
    expect(await values()).toEqual({ "tasmota/fridge/Wort/Temperature": 18 });
  });

  test("a first Shelly's probes have numbers only until it sends their ids", async () => {
    const { send, values } = start();
    const report = (hwID, tC) => {
      send("shellies/uni/ext_temperature/0", `${tC}`);
      send("shellies/uni/ext_temperature_f/0", "50");
      if (hwID) send("shellies/uni/ext_temperatures", { 0: { hwID, tC } });
    };
    report(undefined, 10);
    expect(await values()).toMatchObject({ "shelly/uni/ext_temperature:0/ext_temperature": 10 });
    report("28a1", 10);
    report("28b2", 18);
    report("28a1", 11);
    report(undefined, 999);
    expect(await values()).toEqual({
      "shelly/uni/probe-28a1/ext_temperature": { stale: 11 },
      "shelly/uni/probe-28b2/ext_temperature": 18,
    });
  });

  test("a field that an iSpindel's report lacks is stale", async () => {
    const { send, values, after } = start();
    for (const temperature of ["18.25", "-273"]) {
      send("ispindel/float/temperature", temperature);
      send("ispindel/float/gravity", "1.048");
      await after(1_000);
    }
    expect(await values()).toEqual({
      "ispindel/float/celsius": { stale: 18.25 },
      "ispindel/float/gravity": 1.048,
    });
  });

  test("a number without a known meaning is never a flag", async () => {
    const { send, values } = start();
    send("tele/fridge/SENSOR", { Switch1: "ON", Level: 17 });
    expect([await values(), await values(Flag)]).toEqual([
      { "tasmota/fridge/Level/State": 17 },
      { "tasmota/fridge/Switch1/State": true },
    ]);
  });

  test("another FullTopic replaces the default one", async () => {
    const devices = { tasmotaFullTopics: ["{device}/{prefix}"] };
    const { send, values, after, set } = start({ devices });
    send("fridge/tele/LWT", "Online");
    send("fridge/tele/SENSOR", probes([beer, 9.9]));
    send("tele/other/SENSOR", probes([wort, 18]));
    expect(await values()).toEqual({ [`tasmota/fridge/DS18B20-${beer}/Temperature`]: 9.9 });
    expect((await after(1_000)).map(([topic]) => topic)).toEqual(
      Array(2).fill("fridge/cmnd/STATUS"),
    );
    expect(await set("tasmota/fridge/1", true)).toEqual([["fridge/cmnd/POWER1", "ON"]]);
  });
});

describe("by default", () => {
  const hourMs = 3_600_000;

  test("an unplugged probe is stale after two hours, and a silent device's relay is not", async () => {
    const { send, values, after } = start();
    const [ofBeer, ofWort] = [beer, wort].map((id) => `tasmota/fridge/DS18B20-${id}/Temperature`);
    send("tele/fridge/STATE", { POWER: "ON" });
    send("tele/fridge/SENSOR", probes([beer, 9.9], [wort, 18]));
    await after(2 * hourMs - 1);
    expect(await values()).toEqual({ [ofBeer]: 9.9, [ofWort]: 18 });
    send("tele/fridge/SENSOR", probes([wort, 18]));
    await after(1);
    expect(await values()).toEqual({ [ofBeer]: { stale: 9.9 }, [ofWort]: 18 });
    await after(24 * hourMs);
    expect(await values(Flag)).toEqual({ "tasmota/fridge/1": true });
  });

  test.each([
    ["shelly/ht/sensor/humidity", 13 * hourMs, { "shellies/ht/sensor/humidity": "70" }],
    [
      "ispindel/a/gravity",
      4 * hourMs + 200_000,
      { "ispindel/a/gravity": "70", "ispindel/a/interval": "7200" },
    ],
  ])("%s has its own longer period", async (key, periodMs, messages) => {
    const { send, values, after } = start();
    for (const [topic, payload] of Object.entries(messages)) send(topic, payload);
    await after(1_000);
    await after(periodMs - 1_001);
    expect((await values())[key]).toBe(70);
    await after(1_001);
    expect((await values())[key]).toEqual({ stale: 70 });
  });
});

describe("names", () => {
  const cardOf = async ({ kept }) => {
    const pick = ({ name, category }) => [name.replace(/^\S+ /, ""), category];
    const rows = Object.values({ ...(await kept(Reading, pick)), ...(await kept(Flag, pick)) });
    const namesOf = (wanted) =>
      rows
        .filter(([, category]) => category === wanted)
        .map(([name]) => String(name))
        .sort((one, other) => (one < other ? -1 : 1));
    return { main: namesOf(undefined), folded: namesOf("diagnostic") };
  };

  test("a Tasmota plug with a probe", async () => {
    const scene = start();
    const ENERGY = { Total: 3.1, Today: 0.2, Power: 88, ApparentPower: 90, Factor: 0.9 };
    scene.send("tele/a/SENSOR", { ...probes([beer, 9.9]), ENERGY, ESP32: { Temperature: 41 } });
    scene.send("tele/a/SENSOR", { SCD30: { eCO2: 500, DewPoint: 3, CarbonDioxide: 480 } });
    scene.send("tele/a/STATE", { POWER: "ON" });
    expect(await cardOf(scene)).toEqual({
      main: [
        "Carbon dioxide (SCD30)",
        "Energy",
        "Power",
        "Relay 1",
        "Temperature (566CC39)",
        "eCO2 (SCD30)",
      ],
      folded: [
        "Apparent power",
        "Device temperature",
        "Dew point (SCD30)",
        "Energy today",
        "Power factor",
      ],
    });
  });

  test("a Shelly with a meter and an add-on", async () => {
    const scene = start();
    const meter = { apower: 88, freq: 50, ret_aenergy: { total: 0 }, aenergy: { total: 2 } };
    const result = {
      "input:0": { id: 0, state: false },
      "switch:0": { id: 0, output: true, ...meter, temperature: { tC: 41 } },
      "temperature:100": { id: 100, tC: 11.2, tF: 52.2 },
    };
    scene.send("plug/status/rpc", reply(result));
    expect(await cardOf(scene)).toEqual({
      main: ["Energy", "Input", "Power", "Relay 0", "Temperature (100)"],
      folded: [
        "Device temperature",
        "Frequency",
        "Returned energy total",
        "Temperature in °F (100)",
      ],
    });
  });
});

describe("a missing relay", () => {
  test("is refused once a Tasmota has listed its relays, and until it restarts", async () => {
    const { send, set, refusals } = start();
    send("tele/fridge/LWT", "Online");
    send("stat/fridge/RESULT", { POWER1: "ON" });
    expect(await set("tasmota/fridge/3", true)).toEqual([["cmnd/fridge/POWER3", "ON"]]);
    send("stat/fridge/STATUS11", { StatusSTS: { POWER1: "ON", POWER2: "OFF" } });
    expect(await set("tasmota/fridge/3", true)).toEqual([]);
    expect(await set("tasmota/fridge/0", true)).toEqual([]);
    expect(await set("tasmota/fridge/2", true)).toHaveLength(1);
    expect(refusals).toEqual([
      ["unknown-entity", expect.stringContaining("its device has no relay 3, only 1, 2")],
      ["unknown-entity", expect.anything()],
    ]);
    send("tele/fridge/LWT", "Offline");
    send("tele/fridge/LWT", "Online");
    expect(await set("tasmota/fridge/3", true)).toHaveLength(1);
  });

  test("is refused for a later Shelly, whose command is followed by a status request", async () => {
    const { send, set, refusals } = start();
    send("plug/online", "true");
    send("plug/status/rpc", reply());
    expect([await set("shelly/plug/1", true), refusals.length]).toEqual([[], 1]);
    expect((await set("shelly/plug/0", false)).slice(-2)).toEqual([
      ["plug/rpc", expect.stringContaining('"Switch.Set","params":{"id":0,"on":false}')],
      statusRequest("plug"),
    ]);
  });

  test("is refused for a first Shelly only after it was asked", async () => {
    const { send, set, after, refusals } = start({ devices: { shellyGeneration: 1 } });
    send("shellies/two/relay/0", "on");
    send("shellies/two/online", "true");
    expect(await set("shelly/two/2", true)).toHaveLength(1);
    expect(await after(1_000)).toEqual([["shellies/two/command", "update"]]);
    send("shellies/two/relay/1", "off");
    expect([await set("shelly/two/2", true), refusals.length]).toEqual([[], 1]);
  });
});

describe("status requests", () => {
  const name = "shelly1g3-020000aabb01";

  test("a Tasmota is asked once each time it comes online", async () => {
    const { replay, send, after, incidents } = start({ limitMs: 6_000 });
    const requests = ["10", "11"].map((payload) => ["cmnd/fridge/STATUS", payload]);
    replay("tele/fridge/LWT", "Online");
    replay("tele/gone/LWT", "Offline");
    expect(await after(1_000)).toEqual(requests);
    send("tele/fridge/SENSOR", probes([beer, 9.9]));
    expect(await after(600_000)).toEqual([]);
    send("tele/fridge/LWT", "Online");
    expect([await after(1_000), incidents]).toEqual([requests, []]);
  });

  test.each([
    [900_000, 300_000],
    [6_000, 2_000],
    [Infinity, 300_000],
  ])("with a limit of %d ms, a steady Shelly is asked every %d ms", async (limitMs, intervalMs) => {
    const { replay, send, after, values } = start({ limitMs });
    replay(`${name}/online`, "true");
    expect(await after(1_000)).toEqual([statusRequest(name)]);
    for (let count = 0; count < 5; count++) {
      send(`${name}/status/rpc`, reply());
      expect(await after(intervalMs - 1)).toEqual([]);
      expect(await after(1)).toEqual([statusRequest(name)]);
    }
    expect(await values()).toEqual({ [`shelly/${name}/temperature:100/tC`]: 11.2 });
    send(`${name}/online`, "false");
    expect(await after(10 * intervalMs)).toEqual([]);
  });

  test("a device with another name is asked only after it has proved to be a Shelly", async () => {
    const { replay, send, after } = start();
    for (const each of ["garage", "chiller"]) replay(`${each}/online`, "true");
    expect(await after(1_000)).toEqual([["shellies/command", "announce"]]);
    send("chiller/announce", { id: name, gen: 3 });
    send("shellies/announce", { id: name, gen: 3 });
    send("garage/online", "true");
    send("garage/announce", { gen: 2 });
    send("garage/status/door", { gen: 2 });
    expect(await after(1_000)).toEqual([statusRequest("chiller")]);
    expect(await after(300_000)).toEqual([statusRequest("chiller")]);
  });

  test("two requests without a reply end the asking, until the device reports", async () => {
    const { send, after, incidents } = start({ limitMs: 6_000 });
    send(`${name}/online`, "true");
    for (const count of [1, 1, 0, 0]) expect(await after(2_000)).toHaveLength(count);
    expect(incidents).toEqual([expect.stringMatching(/has not replied.*"RPC over MQTT"/)]);
    send(`${name}/status/rpc`, reply());
    expect(await after(0)).toEqual([statusRequest(name)]);
  });

  test("the remedy for a later Shelly under the prefix shellies keeps the others, and ends the incident", async () => {
    async function runCellar(shellyPrefixes) {
      const { replay, send, after, values, incidents } = start({
        devices: { shellyPrefixes },
        limitMs: 6_000,
      });
      for (const prefix of [name, "shellies/ale", "shellies/first"])
        replay(`${prefix}/online`, "true");
      for (let second = 0; second < 12; second++) {
        for (const [topic] of await after(1_000)) {
          if (topic === "shellies/command") send("shellies/ale/announce", { id: name, gen: 3 });
          if (topic === "shellies/first/command") send("shellies/first/relay/0/power", "7");
          if (topic === `${name}/rpc` || topic === "shellies/ale/rpc")
            send(topic.replace("/rpc", "/status/rpc"), reply());
        }
      }
      const devices = Object.keys(await values()).map((key) => key.split("/")[1]);
      return { devices: new Set(devices), incidents };
    }
    const before = await runCellar(undefined);
    expect(before.devices).toEqual(new Set(["first", name]));
    const [remedy] = /(?<=shellyPrefixes=).*/.exec(before.incidents.join("\n"));
    expect(await runCellar(remedy.split(","))).toEqual({
      devices: new Set(["ale", "first", name]),
      incidents: [],
    });
  });

  test("two failures at the broker end the asking, also after a reconnect", async () => {
    const { replay, after, incidents, broker, setConnected } = start();
    let attemptCount = 0;
    broker.publish = async () => {
      attemptCount += 1;
      setConnected(false);
      throw new Error("the connection was lost");
    };
    for (let count = 0; count < 4; count++) {
      setConnected(true);
      replay(`${name}/online`, "true");
      await after(1_000);
    }
    expect([attemptCount, incidents]).toEqual([2, [expect.stringContaining(`"${name}/rpc"`)]]);
  });

  test.each([
    [["a"], ["a", "a", "b", "c", "d"]],
    [
      ["b", "c", "d"],
      ["a", "b", "a", "b", "a", "c", "a", "a"],
    ],
  ])("a broker that ends the connection at %j is asked for %j", async (forbidden, expected) => {
    const { replay, after, broker, setConnected } = start();
    const attempts = [];
    broker.publish = async (topic) => {
      attempts.push(/shelly-(.)/.exec(topic)[1]);
      if (!forbidden.includes(attempts.at(-1))) return;
      setConnected(false);
      throw new Error("the connection was lost");
    };
    for (let count = 0; count < 5 && attempts.length < expected.length; count++) {
      setConnected(true);
      for (const each of "abcd") replay(`shelly-${each}/online`, "true");
      await after(1_000);
    }
    expect(attempts).toEqual(expected);
  });

  test("a passive program and a closed adapter ask nothing", async () => {
    const [passive, closed] = [start({ options: { watches: "messages" } }), start()];
    for (const scene of [passive, closed]) {
      scene.send("tele/fridge/LWT", "Online");
      for (const each of [name, "garage"]) scene.send(`${each}/online`, "true");
      if (scene === closed) scene.adapter.close();
      scene.clock.advance(600_000);
      await settle();
      expect(scene.published).toEqual([]);
    }
  });
});

describe("the routes of the firmwares", () => {
  test("skip a Shelly's status that is no reply to a request", () => {
    const { send, dropped } = start();
    send("plug/status/rpc", { result: status });
    expect(dropped).toEqual({ unclaimed: 1 });
  });

  test.each([
    ["-273", "C", undefined],
    ["-459.4", "F", undefined],
    ["-126.5", "C", undefined],
    ["85", "C", 85],
    ["-20", "C", -20],
  ])("read a hydrometer's %s °%s as %s", async (temperature, unit, expected) => {
    const { send, clock, values } = start();
    for (const [part, text] of Object.entries({ temperature, temp_units: unit, gravity: "1.05" }))
      send(`ispindel/float/${part}`, text);
    clock.advance(1_000);
    expect((await values())["ispindel/float/celsius"]).toBe(expected);
  });
});
