/** Other models than those of the samples, which test/services/mqtt/routes.test.ts sends through a broker. */
import { describe, expect, test } from "vitest";
import { startDevices } from "../../../../test/support/routed.ts";
import { Flag, Reading, SetFlag } from "../../discovery/types.ts";

const withUnit = ({ value, unit }) => (unit === undefined ? value : `${value} ${unit}`);
const position = ({ value }) => value;

describe("Tasmota", () => {
  test("several probes, phases, switches and Zigbee devices", async () => {
    const { send, kept, incidents } = startDevices();
    send("tele/a/SENSOR", {
      Time: "2026-12-01T10:00:00",
      Switch1: "ON",
      "DS18B20-2": { Id: "01", Temperature: 50 },
      BME280: { Humidity: 40, Pressure: 1001 },
      ENERGY: { TotalStartTime: "2026", Total: 2, Power: [3, 4] },
      PressureUnit: "hPa",
      TempUnit: "F",
    });
    send("tele/b/SENSOR", { ZbReceived: { "0x12AB": { Device: "0x12AB", Temperature: 9 } } });
    send("stat/c/STATUS10", { StatusSNS: { ANALOG: { A0: 7 } } });
    expect(await kept(Reading, withUnit)).toEqual({
      "tasmota/a/DS18B20-01/Temperature": "50 °F",
      "tasmota/a/BME280/Humidity": "40 %",
      "tasmota/a/BME280/Pressure": "1001 hPa",
      "tasmota/a/ENERGY/Total": "2 kWh",
      "tasmota/a/ENERGY/Power.1": "3 W",
      "tasmota/a/ENERGY/Power.2": "4 W",
      "tasmota/b/0x12AB/Temperature": "9 °C",
      "tasmota/c/ANALOG/A0": 7,
    });
    expect(incidents).toEqual([]);
  });

  test("a probe that fails or is unplugged becomes stale while its device is online", async () => {
    const { send, kept, clock } = startDevices({}, 100);
    send("tele/a/SENSOR", { X: { N: 1 }, Y: { N: 2 }, Z: { N: 3 } });
    clock.advance(50);
    send("tele/a/SENSOR", { X: { N: null }, Z: { N: 4 } });
    const values = () => kept(Reading, withUnit);
    expect(await values()).toEqual({
      "tasmota/a/X/N": { stale: 1 },
      "tasmota/a/Y/N": 2,
      "tasmota/a/Z/N": 4,
    });
    clock.advance(50);
    expect(await values()).toEqual({
      "tasmota/a/X/N": { stale: 1 },
      "tasmota/a/Y/N": { stale: 2 },
      "tasmota/a/Z/N": 4,
    });
  });

  test("several relays, under another FullTopic", async () => {
    const { send, replay, kept, plexus, published } = startDevices({
      tasmotaFullTopics: ["home/{device}/{prefix}/"],
    });
    replay("home/a/tele/LWT", "Online");
    replay("home/a/stat/POWER3", "ON");
    send("home/a/tele/STATE", { POWER1: "ON", POWER2: "ON", Wifi: { RSSI: 70 } });
    send("home/a/stat/RESULT", { POWER2: "OFF" });
    expect(await kept(Flag, position)).toEqual({
      "tasmota/a/1": true,
      "tasmota/a/2": false,
      "tasmota/a/3": true,
    });
    await plexus.transmit(SetFlag, { entity: "tasmota/a/2", value: false });
    await expect.poll(() => published).toEqual([["home/a/cmnd/POWER2", "OFF"]]);
  });
});

describe("Shelly", () => {
  test("the first generation, whose battery sensors stay fresh while they sleep", async () => {
    const { send, kept, clock, incidents } = startDevices();
    const messages = {
      "a/relay/0": "on",
      "a/relay/1": "overpower",
      "a/relay/0/power": "5.56",
      "a/relay/0/command": "off",
      "a/roller/0/command/pos": "50",
      "a/emeter/1/total": "12",
      "a/temperature": "41",
      "a/ext_temperature/0": "11",
      "a/ext_temperature/1": "999",
      "a/announce": { id: "a" },
      "a/online": "true",
      "ht/sensor/temperature": "20",
      "ht/sensor/state": "open",
      "ht/online": "false",
    };
    for (const [topic, payload] of Object.entries(messages)) send(`shellies/${topic}`, payload);
    expect(await kept(Flag, position)).toEqual({
      "shelly/a/0": true,
      "shelly/a/1": false,
      "shelly/ht/sensor/state": true,
    });
    expect(await kept(Reading, withUnit)).toEqual({
      "shelly/a/relay:0/power": "5.56 W",
      "shelly/a/emeter:1/total": "12 Wh",
      "shelly/a/device/temperature": "41 °C",
      "shelly/a/ext_temperature:0/ext_temperature": "11 °C",
      "shelly/ht/sensor/temperature": 20,
    });
    send("shellies/a/online", "false");
    clock.advance(13 * 3_600_000);
    expect(Object.values(await kept(Reading)).every(({ stale }) => stale)).toBe(true);
    expect(incidents).toEqual([]);
  });

  test("later generations, with a prefix", async () => {
    const { send, kept } = startDevices({ shellyPrefixes: ["home/{device}"] });
    send("home/cellar/events/rpc", {
      src: "shellyhtg3-01",
      method: "NotifyFullStatus",
      params: {
        ts: 1,
        sys: { uptime: 2 },
        "humidity:0": { id: 0, rh: 70 },
        "devicepower:0": { id: 0, battery: { V: 5.9, percent: 95 } },
      },
    });
    send("home/cellar/online", "false");
    send("home/pro/status/em:0", { id: 0, a_act_power: 3, n_current: null });
    send("home/pro/status/switch:1", { output: false, aenergy: { total: 4, by_minute: [1] } });
    send("home/pro/events/rpc", { method: "NotifyEvent", params: { "em:0": { a_act_power: 9 } } });
    expect(await kept(Reading, withUnit)).toEqual({
      "shelly/cellar/humidity:0/rh": "70 %",
      "shelly/cellar/devicepower:0/battery.V": "5.9 V",
      "shelly/cellar/devicepower:0/battery.percent": "95 %",
      "shelly/pro/em:0/a_act_power": "3 W",
      "shelly/pro/switch:1/aenergy.total": "4 Wh",
    });
    expect(await kept(Flag, position)).toEqual({ "shelly/pro/1": false });
  });

  const rpc = '{"id":0,"src":"plexo-shelly","method":"Switch.Set","params":{"id":1,"on":true}}';
  test.each([
    [1, "shellies/a/online", ["shellies/a/relay/1/command", "on"]],
    [2, "a/online", ["a/rpc", rpc]],
  ])("a command for generation %i", async (shellyGeneration, presence, message) => {
    const { send, plexus, published } = startDevices({ shellyGeneration });
    send(presence, "true");
    await plexus.transmit(SetFlag, { entity: "shelly/a/1", value: true });
    const commands = () => published.filter(([, payload]) => !payload.includes("GetStatus"));
    await expect.poll(commands).toEqual([message]);
  });
});

test("an iSpindel in Fahrenheit is stale after two of its own intervals", async () => {
  const { send, kept, clock } = startDevices();
  const parts = { temperature: "53.6", temp_units: "F", gravity: "1.05", interval: "60" };
  for (const [part, payload] of Object.entries(parts)) send(`ispindel/a/${part}`, payload);
  clock.advance(1_000);
  clock.advance(319_999);
  expect((await kept(Reading, withUnit))["ispindel/a/celsius"]).toBe("12 °C");
  clock.advance(1);
  expect((await kept(Reading, withUnit))["ispindel/a/celsius"]).toEqual({ stale: "12 °C" });
});

test("deviceKeysMax limits the keys", async () => {
  const { send, kept, dropped } = startDevices({ deviceKeysMax: 2 });
  send("tele/a/SENSOR", { X: { N: 1 }, Y: { N: 2 }, Z: { N: 3 } });
  expect([Object.keys(await kept(Reading)).length, dropped]).toEqual([2, { "topic-limit": 1 }]);
});

test.each([
  [{ tasmotaFullTopics: ["%prefix%/%topic%/"] }, "with {device} and {prefix}"],
  [{ tasmotaFullTopics: ["+/{prefix}/{device}"] }, "with {device} and {prefix}"],
  [{ shellyPrefixes: ["home"] }, "such as home/{device}"],
  [{ shellyPrefixes: ["{...device}"] }, "such as home/{device}"],
  [{ shellyGeneration: 3 }, "shellyGeneration"],
])("%j gets a clear error", (options, text) => {
  expect(() => startDevices(options)).toThrow(text);
});
