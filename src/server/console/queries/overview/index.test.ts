import { expect, test } from "vitest";
import { keptByTank, openHistory } from "../../../../../test/support/console/events.ts";

function openOverview() {
  const history = openHistory();
  const query = async (more = {}) =>
    await history.queries.overview({ search: "", limit: 24, selected: [], ...more });
  return {
    ...history,
    query,
    keep: (type: string, key: string, value: unknown, sender = "a") =>
      history.send(0, value, { topic: `${type}.json`, key, sender }),
    texts: async (more = {}) =>
      (await query(more)).cards.map(({ title, rows }) => [
        title,
        ...rows.map(
          (row) => `${row.isFolded ? "> " : ""}${row.name} = ${row.text}${row.unit ?? ""}`,
        ),
      ]),
  };
}

test("a device has one card, with its diagnostics folded, and plexo's own types have none", async () => {
  const { keep, texts } = openOverview();
  const device = "Probe";
  keep("plexo.devices.Reading", "a", {
    device,
    name: "Probe Battery",
    value: 80,
    category: "diagnostic",
  });
  keep("plexo.devices.Reading", "b", { device, name: "Probe Temperature", value: 9.3, unit: "°C" });
  keep("plexo.devices.Flag", "c", { device, name: "Probe", platform: "switch", value: null });
  keep("plexo.devices.tasmota.Relay", "plug/1", { device: "plug", channel: 1, isOn: false });
  keep("plexo.devices.FallbackLease", "x", { lease: "x" });
  expect(await texts()).toEqual([
    ["plug", "Relay 1 = Off"],
    ["Probe", "Switch = no value", "Temperature = 9.3°C", "> Battery = 80"],
  ]);
});

test("types share the card of a key, unless it stands for different things", async () => {
  const { keep, describe, texts } = openOverview();
  describe(0, { topic: "dev.SetPoint.json", kept: keptByTank });
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  keep("dev.Gravity", "A", { name: "A", temperature: 18.2, gravity: 1.052, rssi: -70 });
  expect(await texts()).toEqual([
    [
      "Tank A",
      "Set point = 9",
      "Gravity = 1.052",
      "Gravity: temperature = 18.2",
      "> Gravity: rssi = -70",
    ],
  ]);
  keep("plexo.devices.Flag", "lid", {
    device: "Tank A",
    name: "Lid",
    deviceClass: "door",
    value: true,
  });
  expect(await texts()).toEqual([expect.arrayContaining(["Lid = Open", "Gravity = 1.052"])]);
  keep("dev.Humidity", "A", { room: "A", percent: 70 });
  expect((await texts()).map(([title]) => title)).toEqual(["A", "Room A", "Tank A"]);
});

test.each([
  [{ status: "armed" }, false, "thermostat controls it", undefined],
  [{ status: "armed", isResting: true }, false, "thermostat controls it; resting", undefined],
  [{ status: "not-armed", isDiffering: true }, false, "thermostat controls it", "why"],
  [{ status: "firing" }, false, undefined, "fail-safe is firing: why"],
  [{ status: "fired", isResting: true }, false, "resting", "fail-safe has fired: why"],
  [{ status: "fired" }, true, undefined, "fail-safe has fired: why"],
])("a relay with the fallback %j has a switch: %s", async (fallback, ...expected) => {
  const { keep, program, query } = openOverview();
  program(0, "t", "thermostat", "running");
  keep("plexo.devices.Flag", "shelly/plug/0", { name: "plug", command: "SetFlag", value: true });
  keep("plexo.devices.FallbackLease", "x", { lease: "x" }, "t");
  keep("plexo.devices.Fallback", "shelly/plug/0", { lease: "x", reason: "why", ...fallback });
  const [{ command, note, warning }] = (await query()).cards[0].rows;
  expect([command !== undefined, note, warning]).toEqual(expected);
});

test("the search, the problems and the selection cover all of 1,500 entities", async () => {
  const { keep, status, query, texts } = openOverview();
  for (let value = 0; value < 1_500; value += 1) {
    keep("plexo.devices.Reading", `k${value}`, { device: `Probe ${value}`, name: "Heat", value });
  }
  const last = { topic: "plexo.devices.Reading.json", key: "k1499" };
  status(1, "expired", last);
  const { cards, ...rest } = await query({ selected: [last] });
  expect(cards).toHaveLength(24);
  expect(rest).toMatchObject({
    foundCount: 1_500,
    problemCount: 1,
    selected: [{ name: "Probe 1499 Heat" }],
  });
  expect(await texts({ search: "heat 777" })).toEqual([["Probe 777", "Heat = 777"]]);
  expect(await texts({ onlyProblems: true })).toEqual([["Probe 1499", "Heat = 1,499"]]);
});

test("a tank's card comes first, takes the rows of its entities, and warns of an unknown one", async () => {
  const { keep, texts, query } = openOverview();
  const entities = { temperature: "sensor/a", cooling: "tasmota/plug/1" };
  keep("dev.Tank", "A", { tank: "A", entities });
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  keep("plexo.devices.tasmota.Relay", "plug/1", { device: "plug", channel: 1, isOn: true });
  expect((await query()).cards[0].rows[0].warning).toBe("no device reports sensor/a");
  keep("plexo.devices.Reading", "sensor/a", { device: "Probe", name: "Heat", value: 9.3 });
  keep("plexo.devices.Reading", "sensor/b", { device: "Probe", name: "Humidity", value: 70 });
  expect(await texts()).toEqual([
    ["Tank A", "Temperature = 9.3", "Set point = 9", "Cooling = On"],
    ["Probe", "Humidity = 70"],
  ]);
});

test("a linked row's line names its device, because it has that device's whole past", async () => {
  const { keep, query } = openOverview();
  keep("plexo.devices.Reading", "sensor/a", { device: "Probe", name: "Heat", value: 9.3 });
  keep("dev.Tank", "A", { tank: "A", entities: { temperature: "sensor/a" } });
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  const { selected } = await query({ selected: (await query()).cards[0].rows });
  expect(selected.map(({ name }) => name)).toEqual([
    "Tank A Temperature: sensor/a",
    "Tank A Set point",
  ]);
});

test("a hydrometer shows its gravity first, and diagnostics displace no measurement", async () => {
  const { keep, texts } = openOverview();
  const diagnostics = { tiltDegrees: 52, batteryVolts: 4, intervalSeconds: 900 };
  keep("plexo.devices.ispindel.Reading", "a", { ...diagnostics, celsius: 11.8, gravity: 1.048 });
  const [card] = await texts();
  expect(card.slice(1, 4)).toEqual([
    "Gravity = 1.048",
    "Temperature = 11.8",
    "> Tilt degrees = 52",
  ]);
});

test.each([
  [
    [11.9, 12, -0.5, 0, 1200],
    ["12.0", "-0.5", "0.0", "1,200.0"],
  ],
  [
    [1.051, 1.05, 2.5e-11, 1],
    ["1.050", "2.5e-11", "1.000"],
  ],
  [
    [31 / 3, 29 / 3, 10, 0.001],
    ["9.67", "10.00", "0.001"],
  ],
])("the decimals of %j do not jump", async (values, expected) => {
  const { send, query } = openOverview();
  const shown = [];
  for (const [at, celsius] of values.entries()) {
    send(1_000 * at, { celsius }, { key: "A" });
    if (at > 0) shown.push((await query()).cards[0].rows[0].text);
  }
  expect(shown).toEqual(expected);
});

test.each([
  [{ celsius: 9, unit: "°C" }, "Probe = 9°C"],
  [{ hPa: 9, unit: "hPa" }, "Probe = 9hPa"],
  [{ cone: 9, unit: "°C" }, "Probe: cone = 9°C"],
  [{ celsius: 9 }, "Probe: celsius = 9"],
])("the name of the row of %j does not repeat its unit", async (value, expected) => {
  const { keep, texts } = openOverview();
  keep("dev.Probe", "A", { tank: "A", ...value, n: 1 });
  expect(await texts()).toEqual([["Tank A", expected, "> Probe: n = 1"]]);
});

test("a card offers each stale value and each setting for removal, whatever the search", async () => {
  const { keep, describe, status, query } = openOverview();
  describe(0, { topic: "dev.SetPoint.json", kept: { ...keptByTank, isDurable: true } });
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  keep("dev.Gravity", "A", { tank: "A", gravity: 1.052, rssi: -70 });
  keep("dev.Tank", "A", { tank: "A", entities: { heat: "sensor/a", lid: "sensor/missing" } });
  keep("plexo.devices.Reading", "sensor/a", { device: "Probe", name: "Heat", value: 9.3 });
  expect((await query()).cards[0].removal).toBeUndefined();
  for (const topic of ["dev.Gravity.json", "dev.Tank.json", "dev.SetPoint.json"])
    status(1, "closed", { topic, key: "A" });
  expect((await query({ search: "heat" })).cards[0].removal).toEqual({
    stale: [
      { topic: "dev.Gravity.json", key: "A", label: "Gravity: 1.052" },
      { topic: "dev.Tank.json", key: "A", label: "List of devices" },
    ],
    settings: [{ topic: "dev.SetPoint.json", key: "A", label: "Set point: 9" }],
  });
});

test("a card with nothing but settings offers them for removal", async () => {
  const { keep, describe, query } = openOverview();
  describe(0, { topic: "dev.SetPoint.json", kept: { ...keptByTank, isDurable: true } });
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  expect((await query()).cards[0].removal).toEqual({
    stale: [],
    settings: [{ topic: "dev.SetPoint.json", key: "A", label: "Set point: 9" }],
  });
});

test("a triggered fallback is offered for removal only while its lease is gone", async () => {
  const { keep, status, query } = openOverview();
  keep("dev.Tank", "A", { tank: "A", entities: { cooling: "switch/unreported" } });
  keep("plexo.devices.FallbackLease", "x", { lease: "x" });
  keep("plexo.devices.Fallback", "switch/unreported", { lease: "x", status: "fired" });
  expect((await query()).cards[0].removal).toBeUndefined();
  status(1, "closed", { topic: "plexo.devices.FallbackLease.json", key: "x" });
  expect((await query()).cards[0].removal?.fallbacks).toEqual([
    { topic: "plexo.devices.Fallback.json", key: "switch/unreported", label: "Cooling" },
  ]);
  keep("plexo.devices.Flag", "switch/unreported", { value: true });
  expect((await query()).cards[0].removal?.fallbacks).toMatchObject([
    { label: "Cooling", warning: "the device is on, and stays on" },
  ]);
});

test.each([
  [undefined, "restored", "On"],
  ["expired", "restored", "On"],
  [undefined, "closed", "On"],
  ["restored", "expired", "Off"],
  ["restored", undefined, "Off"],
] as const)("of a Flag that is %s and a Relay that is %s, a tank shows %s", async (...row) => {
  const [flagStatus, relayStatus, shown] = row;
  const { keep, status, texts } = openOverview();
  const entity = "tasmota/fridge/1";
  keep("dev.Tank", "A", { tank: "A", entities: { cooling: entity } });
  keep("plexo.devices.Flag", entity, { device: "fridge", name: "fridge Relay 1", value: true });
  keep("plexo.devices.tasmota.Relay", "fridge/1", { device: "fridge", channel: 1, isOn: false });
  if (flagStatus) status(1, flagStatus, { topic: "plexo.devices.Flag.json", key: entity });
  if (relayStatus)
    status(1, relayStatus, { topic: "plexo.devices.tasmota.Relay.json", key: "fridge/1" });
  expect(await texts()).toEqual([
    ["Tank A", `Cooling = ${shown}`],
    ["fridge", `Relay 1 = ${shown === "On" ? "Off" : "On"}`],
  ]);
});

test("a text that only names a unit is folded, after the numbers", async () => {
  const { keep, texts } = openOverview();
  const value = { name: "A", temp_units: "C", gravity: 1.052, units: 3, battery: 4, rssi: -70 };
  keep("dev.Gravity", "A", value);
  expect(await texts()).toEqual([
    [
      "A",
      "Gravity = 1.052",
      "Gravity: units = 3",
      "> Gravity: battery = 4",
      "> Gravity: rssi = -70",
      "> Gravity: temp units = C",
    ],
  ]);
});

test("a device's card has its switches and main readings first", async () => {
  const { keep, query } = openOverview();
  const device = "Box";
  for (const name of ["Battery", "Energy", "Power", "Temperature 1", "Gravity"])
    keep("plexo.devices.Reading", `${name.length}${name}`, { device, name, value: 1 });
  for (const name of ["Input", "Relay 1"])
    keep("plexo.devices.Flag", name, { device, name, value: true });
  expect((await query()).cards[0].rows.map(({ name }) => name)).toEqual([
    "Relay 1",
    "Gravity",
    "Temperature 1",
    "Power",
    "Energy",
    "Input",
    "Battery",
  ]);
});

test("an iSpindel joins the card of the tank whose key is its name", async () => {
  const { keep, texts } = openOverview();
  keep("dev.SetPoint", "A", { tank: "A", celsius: 9 });
  const gravity = { device: "A", deviceId: "ispindel/A", name: "A Gravity", value: 1.048 };
  keep("plexo.devices.Reading", "ispindel/A/gravity", gravity);
  expect(await texts()).toEqual([["Tank A", "Set point = 9", "Gravity = 1.048"]]);
});
