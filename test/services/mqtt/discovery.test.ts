/** Discovery against a real mosquitto: values, configs and availability. */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { Flag, Reading } from "../../../src/brokers/mqtt/index.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { connectDevices, discover, expectSoon, stale, startHouse } from "./house.ts";

const { devices } = JSON.parse(
  readFileSync(new URL("../../golden/mqtt-devices.json", import.meta.url), "utf8"),
);
const messages = devices.filter((device) => device.home_assistant).flatMap((each) => each.messages);
const byName = (left, right) => left.name.localeCompare(right.name);
const shown = devices.flatMap((device) => device.home_assistant ?? []).sort(byName);

function asHomeAssistantShows({ name, platform, value, unit }) {
  if (typeof value === "boolean") return { name, platform, state: value ? "on" : "off" };
  if (unit !== "°F") return { name, platform, state: String(value), unit };
  return { name, platform, state: (((value - 32) * 5) / 9).toPrecision(15), unit: "°C" };
}

const meter = (more = {}) => ({ name: "Meter", stat_t: "meter", unit_of_meas: "W", ...more });

test("the samples have the values that Home Assistant shows, also on another transport", async () => {
  const { broker, send } = await startHouse();
  const { plexus, entries, incidents } = await discover(broker);
  for (const { topic, payload } of messages.filter((each) => each.retain))
    await send(topic, payload, true);
  await expectSoon(() => entries().length).toBe(shown.length);
  for (const { topic, payload, retain } of messages) await send(topic, payload, retain);
  const fresh = (all) =>
    all
      .filter(({ isStale }) => !isStale)
      .map(({ value }) => asHomeAssistantShows(value))
      .sort(byName);
  await expectSoon(() => fresh(entries())).toEqual(shown);
  expect(incidents).toEqual([]);

  const panel = quietPlexus();
  await wire(plexus, panel);
  const states = [panel.state(Reading), panel.state(Flag)];
  await expectSoon(() => fresh(states.flatMap((state) => [...state.entries()]))).toEqual(shown);
  const fits = new Ajv2020().compile(JSON.parse(Reading.codec.schema.text));
  expect([...states[0].entries()].filter(({ value }) => !fits(value))).toEqual([]);
  expect(fits({ entity: "a", name: "a", platform: "sensor", value: "1" })).toBe(false);
});

test.each([">", Reading.name])(
  "plexo echo --kept %s shows retained and live values",
  async (target) => {
    const { broker, send } = await startHouse();
    for (const { topic, payload, retain } of messages) await send(topic, payload, retain);
    const shell = new TestShell();
    const [retained, live] = [shell.printed(/"value":31\.5/), shell.printed(/"value":12\.9,/)];
    const running = shell.run(
      "echo",
      "--kept",
      target,
      Flag.name,
      "--events",
      "--via",
      `${broker.url}?discover`,
    );
    await retained;
    await send("ispindel/iSpindel001/gravity", "12.9");
    await live;
    const withdrawn = shell.printed(
      /"event":"withdrawn".*"key":"sensor\/iSpindel_a1b2c3\/gravity"/,
    );
    await send("homeassistant/sensor/iSpindel_a1b2c3/gravity/config", "", true);
    await withdrawn;
    shell.interrupt();
    const lines = linesOf((await running).stdout).filter(
      ({ topic, value }) => value && topic.startsWith("plexo.devices."),
    );
    expect(new Set(lines.map(({ value }) => value.name))).toEqual(
      new Set(shown.map(({ name }) => name)),
    );
    expect(lines.filter(({ key }) => key === "sensor/koji/bed_temperature")).toMatchObject([
      { topic: Reading.name, value: { value: 31.5, unit: "°C", manufacturer: "Espressif" } },
    ]);
  },
);

test("a retained value is no message, and is stale unless it is a state of an online device", async () => {
  const { broker, announce, retain, send } = await startHouse();
  await announce("sensor/bare", meter());
  await announce("sensor/known", meter({ avty_t: "status" }));
  const setPoint = meter({ cmd_t: "meter/set" });
  await announce("number/bare", setPoint);
  await announce("number/known", { ...setPoint, avty_t: "status" });
  await retain("meter", "1");
  await retain("status", "online");
  const { plexus, values } = await discover(broker);
  // The states are ready, so the retained messages have been read.
  const sensors = { "sensor/bare": stale(1), "sensor/known": stale(1) };
  expect(values()).toEqual({ ...sensors, "number/bare": stale(1), "number/known": 1 });
  for (const name of ["bare", "known"]) await retain(`homeassistant/number/${name}/config`, "");
  await expectSoon(values).toEqual(sensors);
  const news = [];
  plexus.react(Reading, ({ value }) => void news.push(value));
  await announce("sensor/late", meter({ avty_t: "status" }));
  await expectSoon(() => values()["sensor/late"]).toEqual(stale(1));
  await retain("meter", "");
  await expectSoon(() => Object.values(values())).toEqual([null, null, null]);
  await send("meter", "2");
  await expectSoon(() => news).toEqual([null, null, null, 2, 2, 2]);
});

test("a config can change, change its type, and be removed", async () => {
  const { broker, announce, send } = await startHouse();
  await announce("sensor/a", meter());
  const { values, get } = await discover(broker);
  await expectSoon(values).toEqual({ "sensor/a": null });
  await send("meter", "5");
  await announce("sensor/a", meter({ name: "Power" }));
  await expectSoon(() => get("sensor/a")).toMatchObject({ name: "Power", value: 5 });
  await announce("sensor/a", { "~": "new", stat_t: "state/~" });
  await expectSoon(values).toEqual({ "sensor/a": null });
  await send("state/new", "idle");
  await send("meter", "6");
  await expectSoon(values).toEqual({ "sensor/a": "idle" });
  await announce("sensor/a", "");
  await expectSoon(values).toEqual({});
});

test("components inherit from their device, and are removed one by one", async () => {
  const { broker, send, retain } = await startHouse();
  const device = {
    dev: { ids: "d", name: "Kettle" },
    stat_t: "k",
    avty: [{ t: "up" }],
    pl_avail: "1",
  };
  const t = { p: "sensor", dev_cla: "temperature", val_tpl: "{{ value_json.t }}" };
  const lid = { p: "binary_sensor", name: null, val_tpl: "{{ value_json.lid }}", pl_on: 1 };
  await retain("my/home/device/n/d/config", { ...device, cmps: { t, lid, bad: 5 } });
  await retain("my/home/sensor/other/config", meter({ dev: { ids: ["d"] } }));
  await retain("my/home/sensor/own/config", meter({ o: { name: "plexo" } }));
  await retain("my/home/tag/reader/config", { t: "k" });
  await retain("up", "1");
  const { values, entries, incidents } = await discover(broker, "discover=my/home");
  await expectSoon(() => new Set(entries().map(({ value }) => value.name))).toEqual(
    new Set(["Kettle", "Kettle Meter", "Kettle Temperature"]),
  );
  expect(incidents).toEqual([expect.stringContaining("device/n/d:bad")]);
  await send("k", { t: 80, lid: 1 });
  await expectSoon(values).toEqual({
    "device/n/d:t": 80,
    "device/n/d:lid": true,
    "sensor/other": null,
  });
  await retain("my/home/device/n/d/config", {
    ...device,
    cmps: { t, lid: { p: "binary_sensor" } },
  });
  await expectSoon(values).toEqual({ "device/n/d:t": 80, "sensor/other": null });
  await retain("my/home/device/n/d/config", "");
  await expectSoon(values).toEqual({ "sensor/other": null });
});

test("availability modes combine their topics", async () => {
  const { broker, announce, send } = await startHouse();
  const availability = [{ topic: "a" }, { topic: "b", payload_available: "up" }];
  const modes = ["all", "any", "latest"];
  for (const mode of modes)
    await announce(`sensor/${mode}`, meter({ availability, availability_mode: mode }));
  const { values } = await discover(broker);
  const fresh = () => modes.filter((mode) => values()[`sensor/${mode}`] === 1);
  await expectSoon(() => Object.keys(values())).toHaveLength(3);
  await send("meter", "1");
  await expectSoon(() => Object.values(values())).toEqual([stale(1), stale(1), stale(1)]);
  await send("a", "online");
  await expectSoon(fresh).toEqual(["any", "latest"]);
  await send("b", "up");
  await expectSoon(fresh).toEqual(modes);
  await send("a", "offline");
  await expectSoon(fresh).toEqual(["any"]);
});

test("expire_after makes a value stale, and off_delay turns a flag off", async () => {
  const { broker, announce, send } = await startHouse();
  await announce("sensor/short", meter({ exp_aft: 1 }));
  await announce("sensor/long", meter({ exp_aft: "3600" }));
  await announce("binary_sensor/motion", { stat_t: "meter", pl_on: "1", off_dly: 1 });
  const { plexus, values } = await discover(broker);
  await expectSoon(values).toEqual({
    "sensor/short": stale(null),
    "sensor/long": stale(null),
    "binary_sensor/motion": null,
  });
  const flags = [];
  plexus.react(Flag, ({ value }) => void flags.push(value));
  await send("meter", "1");
  await expectSoon(values).toEqual({
    "sensor/short": stale(1),
    "sensor/long": 1,
    "binary_sensor/motion": false,
  });
  await expectSoon(() => flags).toEqual([true, false]);
});

test("a message without an entity's field leaves its value, and None clears it", async () => {
  const { broker, announce, send } = await startHouse();
  const stat_t = "+/+/BTtoMQTT/A4";
  await announce("sensor/a", meter({ stat_t, val_tpl: "{{ value_json.a }}" }));
  await announce("sensor/b", { stat_t, val_tpl: "{{ value_json.b | is_defined }}" });
  await announce("sensor/c", meter({ stat_t, val_tpl: "{{ value_json.c }}" }));
  const { values, incidents } = await discover(broker);
  await expectSoon(() => Object.keys(values())).toHaveLength(3);
  await send("home/one/BTtoMQTT/A4", { a: 1, b: "x", c: 3 });
  await expectSoon(values).toEqual({ "sensor/a": 1, "sensor/b": "x", "sensor/c": 3 });
  await send("home/two/BTtoMQTT/A4", { c: null });
  await expectSoon(values).toEqual({ "sensor/a": 1, "sensor/b": "x", "sensor/c": null });
  expect(incidents).toEqual([]);
});

test("values are stale while the broker is gone, until their devices are back", async () => {
  const { broker, announce, retain, send } = await startHouse();
  await announce("sensor/back", meter({ avty_t: "status" }));
  await announce("sensor/gone", meter({ avty_t: "status", stat_t: "gone" }));
  await retain("status", "online");
  const { values } = await discover(broker);
  await retain("gone", "7");
  await expectSoon(() => values()["sensor/gone"]).toBe(7);
  await send("meter", "1");
  await expectSoon(values).toEqual({ "sensor/back": 1, "sensor/gone": 7 });
  await broker.restart();
  await expectSoon(values).toEqual({ "sensor/back": stale(1), "sensor/gone": stale(7) });
  const again = await connectDevices(broker);
  await again.announce("sensor/back", meter({ avty_t: "status" }));
  await again.retain("status", "online");
  await expectSoon(values).toEqual({ "sensor/back": 1, "sensor/gone": stale(7) });
  await again.send("meter", "2");
  await expectSoon(values).toEqual({ "sensor/back": 2, "sensor/gone": stale(7) });
});

test("a template that cannot be read is reported once", async () => {
  const { broker, announce, send } = await startHouse();
  const val_tpl = "{{ process.exit(1) }}";
  await announce("sensor/a", meter({ val_tpl }));
  await announce("sensor/b", meter({ val_tpl }));
  await announce("sensor/good", meter());
  const { values, get, incidents } = await discover(broker);
  await expectSoon(() => Object.keys(values())).toHaveLength(3);
  await announce("sensor/a", meter({ val_tpl, name: "Renamed" }));
  for (const value of ["1", "2"]) await send("meter", value);
  await expectSoon(values).toEqual({ "sensor/a": null, "sensor/b": null, "sensor/good": 2 });
  expect(incidents).toEqual([expect.stringContaining('"process" is not supported')]);
  expect(get("sensor/b").problem).toContain(val_tpl);
});

test("malformed and huge messages are counted, and change nothing", async () => {
  const { broker, announce, send } = await startHouse();
  await announce("sensor/a", meter());
  const { ganglion, values, incidents } = await discover(broker);
  await expectSoon(values).toEqual({ "sensor/a": null });
  const configs = [
    "{",
    "[]",
    "[".repeat(100_000),
    Buffer.from([0xff]),
    meter({ padding: "x".repeat(1_100_000) }),
    meter({ stat_t: "a/#/b" }),
    meter({ stat_t: "a\u0000" }),
    meter({ stat_t: undefined }),
    meter({ name: {} }),
    meter({ avty: [5] }),
    meter({ exp_aft: "soon" }),
  ];
  for (const config of configs) await announce("sensor/a", config);
  await announce("sensor/a b", meter());
  await send("meter", "1".repeat(70_000));
  await Promise.all(Array.from({ length: 500 }, () => send("meter", "junk")));
  await send("meter", "3");
  await expectSoon(values).toEqual({ "sensor/a": 3 });
  expect(ganglion.stats().dropped).toMatchObject({
    malformed: configs.length + 2,
    undecodable: 500,
  });
  expect(incidents.filter((message) => message.includes("junk"))).toHaveLength(1);
});

test("entities beyond the limit are counted, and leave the program its own keys", async () => {
  const { broker, announce } = await startHouse();
  const cmps = Object.fromEntries(
    Array.from({ length: 9_010 }, (_, id) => [id, { p: "sensor", name: "n" }]),
  );
  await announce("device/many", { stat_t: "many", cmps });
  const { ganglion, plexus, entries } = await discover(broker);
  await expectSoon(() => entries().length).toBe(9_000);
  expect(ganglion.stats().dropped["topic-limit"]).toBe(10);
  await plexus.transmit(Flag, { entity: "own", name: "Own", platform: "switch", value: true });
  await announce("device/many", "");
  await expectSoon(() => entries().length).toBe(1);
});
