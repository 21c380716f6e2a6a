/** Thermostats, covers, valves, locks, lights and buttons, against a real mosquitto. */
import { expect, test } from "vitest";
import {
  CommandRefused,
  DeviceEvent,
  Press,
  SetFlag,
  SetNumber,
  SetText,
} from "../../../src/brokers/mqtt/index.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { discover, expectSoon, startHouse } from "./house.ts";

test("one config gives several entities, which change and go with it", async () => {
  const { broker, announce, send, ...house } = await startHouse();
  const jacket = {
    "~": "tank",
    name: "Jacket",
    modes: ["off", "cool"],
    mode_stat_t: "~/mode",
    mode_cmd_t: "set/mode",
    curr_temp_t: "~/current",
    temp_stat_t: "~/target",
    temp_cmd_t: "set/target",
    temp_unit: "C",
  };
  await announce("climate/tank", jacket);
  const commands = await house.record("set/#");
  const { plexus, values, get, incidents } = await discover(broker);
  const refusals = [];
  plexus.react(CommandRefused, ({ reason }) => void refusals.push(reason));
  await Promise.all([
    send("tank/mode", "cool"),
    send("tank/current", "11.4"),
    send("tank/target", "9.5"),
  ]);
  const all = {
    "climate/tank": "cool",
    "climate/tank:current_temperature": 11.4,
    "climate/tank:target_temperature": 9.5,
  };
  await expectSoon(values).toEqual(all);
  const entity = "climate/tank:target_temperature";
  expect(get(entity)).toMatchObject({
    name: "Jacket Target temperature",
    unit: "°C",
    min: 7,
    max: 35,
    command: "SetNumber",
  });
  await plexus.transmit(SetNumber, { entity, value: 2 });
  await plexus.transmit(SetNumber, { entity, value: 8 });
  await plexus.transmit(SetText, { entity: "climate/tank", value: "off" });
  await expectSoon(() => commands).toEqual(["set/target 8.0", "set/mode off"]);
  expect(refusals).toEqual(["invalid-value"]);

  await announce("climate/tank", { ...jacket, precision: 3 });
  await expectSoon(() => incidents.at(-1)).toContain("precision");
  expect(values()).toEqual(all);
  await announce("climate/tank", { ...jacket, curr_temp_t: undefined });
  await expectSoon(values).toEqual({ "climate/tank": "cool", [entity]: 9.5 });
  await announce("climate/tank", "");
  await expectSoon(values).toEqual({});
});

test("a dimmer and a blind follow two topics, also from retained messages", async () => {
  const { broker, announce, retain, send, ...house } = await startHouse();
  const avty_t = "up";
  await announce("light/a", {
    stat_t: "a",
    bri_stat_t: "a/level",
    cmd_t: "set/a",
    bri_cmd_t: "set/level",
    bri_scl: 100,
    avty_t,
  });
  await announce("cover/b", { stat_t: "b", pos_t: "b/position", cmd_t: "set/b", avty_t });
  await announce("cover/c", { stat_t: "c", avty_t });
  const retained = { up: "online", a: "ON", "a/level": "50", b: "stopped", "b/position": "0" };
  for (const [topic, payload] of Object.entries(retained)) await retain(topic, payload);
  const commands = await house.record("set/#");
  const { plexus, values, get } = await discover(broker);
  expect(values()).toMatchObject({ "light/a:brightness": 128, "cover/b": "closed" });
  await send("a", "OFF");
  await send("c", "closing");
  await send("c", "stopped");
  await expectSoon(values).toMatchObject({ "light/a:brightness": null, "cover/c": "closed" });
  await announce("cover/c", { stat_t: "c", name: "Hatch", avty_t });
  await expectSoon(() => get("cover/c")).toMatchObject({ name: "Hatch", value: "closed" });

  await plexus.transmit(SetNumber, { entity: "light/a:brightness", value: 51 });
  await plexus.transmit(SetFlag, { entity: "light/a", value: false });
  await plexus.transmit(Press, { entity: "cover/b:stop" });
  await expectSoon(() => commands).toEqual(["set/level 20", "set/a ON", "set/a OFF", "set/b STOP"]);
});

test("each live press is one message, also if its device announces an event and a trigger", async () => {
  const { broker, announce, retain, send } = await startHouse();
  const trigger = (id, t, stype, more = {}) => ({
    atype: "trigger",
    type: "action",
    stype,
    pl: stype,
    t,
    dev: { ids: id, name: id },
    ...more,
  });
  const event = (id, val_tpl) => ({
    stat_t: id,
    evt_typ: ["single", "double"],
    val_tpl,
    dev: { ids: id },
  });
  const readable = '{"event_type": "{{ value_json.action }}", "side": "left"}';
  await announce("device_automation/door/single", trigger("door", "door/action", "single"));
  await announce("device_automation/door/hold", trigger("door", "door/action", "hold"));
  await announce("event/door", event("door", readable));
  await announce(
    "device_automation/wall",
    trigger("wall", "wall", "button_1", { type: "button_short_press", pl: null }),
  );
  await announce("event/wall", event("wall", readable));
  await announce("device_automation/odd", trigger("odd", "odd/action", "single"));
  await announce("event/odd", event("odd", "{{ now() }}"));
  await retain("door", { action: "double" });
  await retain("door/action", "hold");
  const { plexus, get } = await discover(broker);
  const panel = quietPlexus();
  const presses = [];
  panel.react(DeviceEvent, (each) => void presses.push(each));
  await wire(plexus, panel);
  await plexus.ready(DeviceEvent);
  // A later config gets the last message of its topic, which is no press.
  await announce("device_automation/late", trigger("late", "door/action", "hold", { pl: "hold" }));
  await expectSoon(() => get("device_automation/late")).toBeDefined();
  await announce("device_automation/late", "");

  // As in Koenkk/zigbee2mqtt#32066, each press comes in the state, and again on a topic of its own.
  for (let count = 0; count < 2; count += 1) {
    await Promise.all([send("door", { action: "single" }), send("door/action", "single")]);
  }
  await send("door", { battery: 90 });
  await send("door/action", "hold");
  await send("wall", { action: "single" });
  await send("odd", { action: "single" });
  await send("odd/action", "single");
  await expectSoon(() => presses.map(({ entity, value }) => `${entity} ${value}`)).toEqual([
    "event/door single",
    "event/door single",
    "device_automation/door/hold hold",
    "event/wall single",
    "device_automation/odd single",
  ]);
  expect(presses[0]).toMatchObject({ device: "door", attributes: { side: "left" } });
  expect(get("event/odd").problem).toContain("now()");
});

test("a retained value is not relabeled when its sensor changes the unit", async () => {
  const { broker, announce, send, retain } = await startHouse();
  await announce("sensor/probe", { stat_t: "probe", unit_of_meas: "°F" });
  await retain("probe", "68");
  const { get } = await discover(broker);
  const reading = () => [get("sensor/probe").value, get("sensor/probe").unit];
  await expectSoon(reading).toEqual([68, "°F"]);
  await announce("sensor/probe", { stat_t: "probe", unit_of_meas: "°C" });
  await expectSoon(reading).toEqual([null, "°C"]);
  await announce("sensor/probe", { stat_t: "probe", unit_of_meas: "°C", name: "Wort" });
  await expectSoon(() => get("sensor/probe").name).toBe("Wort");
  expect(reading()).toEqual([null, "°C"]);
  await send("probe", "20");
  await expectSoon(reading).toEqual([20, "°C"]);
});

test("a null has a problem for as long as Home Assistant would show a value", async () => {
  const { broker, announce, send, retain } = await startHouse();
  const probe = { stat_t: "probe", unit_of_meas: "°C" };
  await announce("sensor/probe", probe);
  await announce("siren/horn", { cmd_t: "horn" });
  await retain("probe", "4");
  const { plexus, get, incidents } = await discover(broker);
  const expectEntity = (key: string, value: unknown, problem?: string) =>
    expectSoon(() => [get(key).value, get(key).problem]).toEqual([value, problem]);
  await expectEntity("siren/horn", null, "plexo assumes no initial value");
  await plexus.transmit(SetFlag, { entity: "siren/horn", value: false });
  await expectEntity("siren/horn", false);

  await retain("probe", "");
  await expectEntity("sensor/probe", null, "it was cleared");
  await send("probe", "nan");
  await expectEntity("sensor/probe", null, 'it reports "nan"');
  await send("probe", "None");
  await expectEntity("sensor/probe", null);
  await send("probe", "5");
  await expectEntity("sensor/probe", 5);
  await announce("sensor/probe", { ...probe, stat_t: "other" });
  await expectEntity("sensor/probe", null, "its config has changed since its last value");
  expect(incidents).toEqual([]);
});
