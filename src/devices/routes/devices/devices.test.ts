/** Other models than those of the samples, which test/services/mqtt/routes.test.ts sends through a broker. */
import { describe, expect, test } from "vitest";
import { startRoutes } from "../../../../test/support/routed.ts";
import {
  ISpindelReading,
  ispindelRoutes,
  SetShellyRelay,
  SetTasmotaRelay,
  ShellyReading,
  ShellyRelay,
  shellyRoutes,
  TasmotaReading,
  TasmotaRelay,
  tasmotaRoutes,
} from "../index.ts";

const withUnit = ({ value, unit }) => (unit === undefined ? value : `${value} ${unit}`);
const position = ({ isOn }) => isOn;

describe("Tasmota", () => {
  test("several probes, phases, switches and Zigbee devices", async () => {
    const { send, kept, incidents } = startRoutes(tasmotaRoutes());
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
    expect(await kept(TasmotaReading, withUnit)).toEqual({
      "a/Switch1/State": 1,
      "a/DS18B20-2/Temperature": "50 °F",
      "a/BME280/Humidity": "40 %",
      "a/BME280/Pressure": "1001 hPa",
      "a/ENERGY/Total": "2 kWh",
      "a/ENERGY/Power.1": "3 W",
      "a/ENERGY/Power.2": "4 W",
      "b/0x12AB/Temperature": "9 °C",
      "c/ANALOG/A0": 7,
    });
    expect(incidents).toEqual([]);
  });

  test("a probe that fails or is unplugged becomes stale while its device is online", async () => {
    const { send, kept, clock } = startRoutes(tasmotaRoutes({ staleAfterMs: 100 }));
    send("tele/a/SENSOR", { X: { N: 1 }, Y: { N: 2 }, Z: { N: 3 } });
    clock.advance(50);
    send("tele/a/SENSOR", { X: { N: null }, Z: { N: 4 } });
    const values = () => kept(TasmotaReading, withUnit);
    expect(await values()).toEqual({ "a/X/N": { stale: 1 }, "a/Y/N": 2, "a/Z/N": 4 });
    clock.advance(50);
    expect(await values()).toEqual({ "a/X/N": { stale: 1 }, "a/Y/N": { stale: 2 }, "a/Z/N": 4 });
  });

  test("several relays, under another FullTopic", async () => {
    const routes = tasmotaRoutes({ fullTopic: "home/%topic%/%prefix%/" });
    const { send, replay, kept, plexus, published } = startRoutes(routes);
    replay("home/a/tele/LWT", "Online");
    replay("home/a/stat/POWER3", "ON");
    send("home/a/tele/STATE", { POWER1: "ON", POWER2: "ON", Wifi: { RSSI: 70 } });
    send("home/a/stat/RESULT", { POWER2: "OFF" });
    expect(await kept(TasmotaRelay, position)).toEqual({ "a/1": true, "a/2": false, "a/3": true });
    await plexus.transmit(SetTasmotaRelay, { device: "a", channel: 2, isOn: false });
    expect(published).toEqual([["home/a/cmnd/POWER2", "OFF"]]);
  });
});

describe("Shelly", () => {
  test("the first generation, whose battery sensors stay fresh while they sleep", async () => {
    const { send, kept, clock, incidents } = startRoutes(shellyRoutes());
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
    expect(await kept(ShellyRelay, position)).toEqual({ "a/0": true, "a/1": false });
    expect(await kept(ShellyReading, withUnit)).toEqual({
      "a/relay:0/power": "5.56 W",
      "a/emeter:1/total": "12 Wh",
      "a/device/temperature": "41 °C",
      "a/ext_temperature:0/ext_temperature": "11 °C",
      "ht/sensor/temperature": 20,
      "ht/sensor/state": 1,
    });
    send("shellies/a/online", "false");
    clock.advance(13 * 3_600_000);
    expect(Object.values(await kept(ShellyReading)).every(({ stale }) => stale)).toBe(true);
    expect(incidents).toEqual([]);
  });

  test("later generations, with a prefix", async () => {
    const { send, kept } = startRoutes(shellyRoutes({ prefix: "home" }));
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
    expect(await kept(ShellyReading, withUnit)).toEqual({
      "cellar/humidity:0/rh": "70 %",
      "cellar/devicepower:0/battery.V": "5.9 V",
      "cellar/devicepower:0/battery.percent": "95 %",
      "pro/em:0/a_act_power": "3 W",
      "pro/switch:1/aenergy.total": "4 Wh",
    });
    expect(await kept(ShellyRelay, position)).toEqual({ "pro/1": false });
  });

  const rpc = '{"id":0,"src":"plexo-shelly","method":"Switch.Set","params":{"id":1,"on":true}}';
  test.each([
    [1, 1, ["shellies/a/relay/1/command", "on"]],
    [1, undefined, ["shellies/a/relay/0/command", "on"]],
    [2, 1, ["a/rpc", rpc]],
  ])("a command for generation %i and channel %s", async (generation, channel, message) => {
    const { plexus, published } = startRoutes(shellyRoutes({ generation }));
    await plexus.transmit(SetShellyRelay, { device: "a", channel, isOn: true });
    expect(published).toEqual([message]);
  });
});

test("an iSpindel in Fahrenheit is stale after two of its own intervals", async () => {
  const { send, kept, clock } = startRoutes(ispindelRoutes());
  const parts = { temperature: "53.6", temp_units: "F", gravity: "1.05", interval: "60" };
  for (const [part, payload] of Object.entries(parts)) send(`ispindel/a/${part}`, payload);
  clock.advance(1_000);
  clock.advance(319_999);
  const value = { device: "a", celsius: 12, gravity: 1.05, intervalSeconds: 60 };
  expect(await kept(ISpindelReading)).toEqual({ a: value });
  clock.advance(1);
  expect(await kept(ISpindelReading)).toEqual({ a: { stale: value } });
});

test("the shipped neurons validate their values, and have a JSON Schema", () => {
  const { codec } = SetTasmotaRelay;
  expect(() => codec.encode({ device: "a", channel: 1.5, isOn: true })).toThrow(/channel/);
  expect(() => codec.decode(Buffer.from('{"device":"a","isOn":"no"}'))).toThrow(/isOn/);
  expect(JSON.parse(codec.schema.text).required).toEqual(["device", "isOn"]);
});
