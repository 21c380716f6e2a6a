/** The values and commands of each platform. The expected ones follow Home Assistant 2026.12. */
import { expect, test } from "vitest";
import { componentsOf, Options } from "./config.ts";
import { define } from "./definition.ts";
import { TemplateCache } from "./template/cache.ts";
import { UnknownStateError } from "./template/values.ts";
import { Payload } from "./topics.ts";

/** The main entity has the key "", and the others `:part`. */
function device(platform, config) {
  const options = new Options({ stat_t: "s", cmd_t: "c", ...config }, "config");
  const all = define("", platform, options, new TemplateCache(() => {}));
  const get = (key) => all.find(({ description }) => description.entity === key);
  const values = Object.fromEntries(all.map(({ description }) => [description.entity, null]));
  const attempt = (read) => {
    try {
      return read();
    } catch (cause) {
      return cause instanceof UnknownStateError ? null : undefined;
    }
  };
  return {
    get,
    values,
    /** @param message The topic, a space, and the payload. */
    receive: (message) => {
      const on = (sources) =>
        sources.filter((each) => each && message.startsWith(`${each.topic} `));
      const payload = new Payload(message.slice(message.indexOf(" ") + 1), false, undefined);
      for (const {
        description: { entity },
        inputs,
        state,
        otherStates,
      } of all) {
        for (const input of on(inputs)) attempt(() => input.read(payload));
        for (const source of on([state, ...otherStates])) {
          const value = attempt(() => source.read(payload, values[entity]));
          if (value !== undefined) values[entity] = value;
        }
      }
    },
    send: (key, value) => {
      const { command } = get(key);
      const messages = command.messagesOf(value).map(({ topic, payload }) => `${topic} ${payload}`);
      Object.assign(values, Object.fromEntries(command.assume(value)));
      return messages;
    },
  };
}

const blind = { pos_t: "p", set_pos_t: "sp" };
const oneTopic = {
  pos_t: "s",
  pos_tpl: "{{ value_json.position }}",
  val_tpl: "{{ value_json.moving }}",
  stat_stopped: "STOP",
};
const inverted = {
  ...blind,
  stat_t: null,
  pos_open: 0,
  pos_clsd: 100,
  set_pos_tpl: "{{ position }}/{{ value }}",
};
const thermostat = {
  mode_stat_t: "s",
  curr_temp_t: "s",
  val_tpl: "{{ value_json.mode }}",
  curr_temp_tpl: "{{ value_json.t }}",
};
const both = { modes: ["heat", "heat_cool"], temp_stat_t: "t", temp_lo_stat_t: "lo" };
const dimmer = { bri_cmd_t: "b", bri_stat_t: "bs", bri_scl: 100 };
const bulb = { schema: "JSON", sup_clrm: ["xy"], bri_scl: 254 };
const colours = { schema: "json", sup_clrm: ["xy", "color_temp"] };
const lit = (more) => `s ${JSON.stringify({ state: "ON", brightness: 7, ...more })}`;
const templated = {
  schema: "template",
  cmd_on_tpl: "{{ state }}{% if brightness is defined %},{{ brightness }}{% endif %}{{ red }}",
  cmd_off_tpl: "{{ state }}",
  stat_tpl: "{{ value.split(',')[0] }}",
  bri_tpl: "{{ value.split(',')[1] }}",
};

test.each([
  ["cover", blind, ["s opening", "p 60", "s stopped"], { "": "open", ":position": 60 }],
  [
    "cover",
    blind,
    ["s closing", 'p {"position":0.9}', "s stopped"],
    { "": "closed", ":position": 0 },
  ],
  ["cover", {}, ["s closing", "s stopped", "s stopped"], { "": "closed" }],
  ["cover", {}, ["s opening", "s stopped", "s none"], { "": "open" }],
  // home-assistant/core#178174: the state must not lag behind the position of the same message.
  [
    "cover",
    oneTopic,
    ['s {"moving":"STOP","position":100}', 's {"moving":"STOP","position":0}'],
    { "": "closed" },
  ],
  ["cover", inverted, ["p 100"], { "": "closed", ":position": 0 }],
  ["cover", { ...blind, pos_open: 255 }, ["p 128", "p x"], { ":position": 50 }],
  [
    "cover",
    { ...blind, pos_tpl: "{{ position_open - value | int }}" },
    ["p -5"],
    { ":position": 100 },
  ],
  ["valve", { stat_open: "1" }, ['s {"state":"1"}', "s stopped"], { "": "open" }],
  // home-assistant/core#165162: a position between the ends finishes a movement.
  ["valve", { pos: true }, ["s opening", "s 50"], { "": "open", ":position": 50 }],
  [
    "valve",
    { pos: true },
    ['s {"state":"closing","position":10}', 's {"state":"open"}'],
    { "": "closing", ":position": 10 },
  ],
  ["valve", { pos: true }, ["s 0", "s None"], { "": null, ":position": null }],
  [
    "climate",
    thermostat,
    ['s {"mode":"heat","t":21.25}', 's {"mode":"x"}'],
    { "": "heat", ":current_temperature": 21.2 },
  ],
  [
    "climate",
    { curr_temp_t: "t", precision: 0.5, act_t: "a" },
    ["t 21.3", "a idle"],
    { ":current_temperature": 21.5, ":action": "idle" },
  ],
  [
    "climate",
    both,
    ["t 20", "lo 18"],
    { ":target_temperature": null, ":target_temperature_low": 18 },
  ],
  [
    "water_heater",
    { mode_stat_t: "m", temp_stat_t: "t" },
    ["m eco", "t 70"],
    { "": "eco", ":target_temperature": 70 },
  ],
  ["lock", { pl_rst: "?" }, ["s LOCKED", "s ?"], { "": null }],
  ["lock", { stat_jam: "LOCKED" }, ["s LOCKED"], { "": "jammed" }],
  ["light", dimmer, ["bs 50", "s OFF"], { ":brightness": null }],
  ["light", dimmer, ["bs 50", "s OFF", "bs 0", "s ON"], { "": true, ":brightness": 128 }],
  [
    "light",
    bulb,
    ['s {"state":"OFF","brightness":254}', 's {"state":"ON"}'],
    { "": true, ":brightness": 255 },
  ],
  ["light", colours, [lit(), lit({ color_mode: "xy", color: { x: 1 } })], { ":brightness": null }],
  ["light", colours, [lit({ color_mode: "white" })], { "": true, ":brightness": null }],
  ["light", colours, [lit({ color_mode: "xy", color: { x: 1, y: 0 } })], { ":brightness": 7 }],
  [
    "light",
    colours,
    [lit({ color_mode: "color_temp", color_temp: 300 }), lit()],
    { ":brightness": 7 },
  ],
  ["light", templated, ["s on,7"], { "": true, ":brightness": 7 }],
  ["light", { stat_on: "1" }, ["s OFF", "s 1"], { "": false }],
  ["fan", { stat_on: "1" }, ["s ON"], { "": true }],
  ["switch", { stat_on: "" }, ["s ON", "s none"], { "": true }],
  ["select", { ops: ["a", "none"] }, ["s a", "s none"], { "": null }],
  ["text", { max: 4 }, ["s None", "s too long"], { "": "None" }],
  ["sensor", { unit_of_meas: " " }, ["s idle"], { "": "idle" }],
  [
    "sensor",
    { dev_cla: "timestamp" },
    ["s 2026-03-01T01:02:03.9+02:00"],
    { "": "2026-02-28T23:02:03+00:00" },
  ],
  ["sensor", { dev_cla: "DATE" }, ["s 2026-03-01 01:02:03"], { "": "2026-03-01" }],
  ["sensor", { dev_cla: "date" }, ["s 2026-03-01", "s 2026-02-30"], { "": null }],
  ["sensor", { dev_cla: "timestamp" }, ["s 2026-03-01T00:00Z", "s soon"], { "": null }],
])("%s %j reads %j", (platform, config, messages, expected) => {
  const { receive, values } = device(platform, config);
  for (const message of messages) receive(message);
  expect(values).toMatchObject(expected);
});

test.each([
  ["climate", { temp_cmd_t: "t" }, ":target_temperature", 21, ["t 21.0"]],
  [
    "climate",
    { temp_hi_cmd_t: "t", temp_hi_cmd_tpl: "={{ value }}", temp_unit: "F" },
    ":target_temperature_high",
    70.5,
    ["t =70.5"],
  ],
  ["water_heater", { mode_cmd_t: "m" }, "", "eco", ["m eco"]],
  ["cover", { pl_cls: "DOWN", cmd_tpl: "x" }, "", "closed", ["c DOWN"]],
  ["cover", inverted, ":position", 30.9, ["sp 30/70"]],
  ["cover", { ...blind, pos_open: 255 }, ":position", 30, ["sp 76"]],
  ["valve", { cmd_tpl: "{{ value | lower }}" }, "", "open", ["c open"]],
  ["valve", { pos: true, pos_open: 10 }, "", "open", ["c 10"]],
  ["valve", { pl_stop: "HALT" }, ":stop", null, ["c HALT"]],
  ["lock", { cmd_tpl: "{{ value }} {{ code }}" }, "", "unlocked", ["c UNLOCK None"]],
  ["light", { ...dimmer, on_cmd_type: "brightness" }, "", true, ["b 100"]],
  ["light", { ...dimmer, on_cmd_type: "first" }, ":brightness", 1, ["c ON", "b 1"]],
  ["light", dimmer, ":brightness", 0, ["c OFF"]],
  ["light", { cmd_tpl: "x" }, "", true, ["c ON"]],
  ["light", bulb, "", true, ['c {"state":"ON"}']],
  ["light", bulb, ":brightness", 255, ['c {"state":"ON","brightness":254}']],
  ["light", templated, "", false, ["c False"]],
  ["light", templated, "", true, ["c True"]],
  ["light", templated, ":brightness", 9, ["c True,9"]],
  ["number", {}, "", 21, ["c 21"]],
])("%s %j: %j takes %j", (platform, config, key, value, expected) => {
  expect(device(platform, config).send(key, value)).toEqual(expected);
});

test.each([
  ["cover", { pl_open: null }, "", "open", "is none of"],
  ["lock", {}, "", "open", "is none of"],
  ["climate", { mode_cmd_t: "m", modes: ["off"] }, "", "heat", "is none of"],
  ["valve", { pos: true }, ":position", 101, "not between"],
  ["light", { on_cmd_type: "brightness" }, "", true, "brightness_command_topic is missing"],
  ["switch", { cmd_tpl: "b'{{ value }}'" }, "", true, "bytes"],
  ["siren", { cmd_off_tpl: "{{ none }}" }, "", false, "no payload"],
])("%s %j: %j refuses %j", (platform, config, key, value, message) => {
  expect(() => device(platform, config).send(key, value)).toThrow(message);
});

test.each([
  ["lock", { cod_form: "\\d+" }, ""],
  ["light", { rgb_cmd_t: "rgb" }, ":brightness"],
  ["lock", { stat_t: null, pl_open: "OPEN" }, ""],
  ["lock", { opt: true }, ""],
  ["cover", { ...inverted, opt: true }, ""],
  ["light", { ...colours, stat_t: null }, ":brightness"],
  ["light", { ...dimmer, hs_cmd_t: "h", clr_temp_cmd_t: "k" }, ":brightness"],
  ["light", { ...templated, clr_temp_tpl: "1", r_tpl: "1", g_tpl: "1", b_tpl: "1" }, ":brightness"],
  ["sensor", { e: "utf-16" }, ""],
  ["cover", { ...blind, pos_tpl: "{{ now() }}" }, ""],
  ["switch", { cmd_tpl: "{{ position }}" }, ""],
  ["text", { ptrn: "a+" }, ""],
  ["climate", { ...both, opt: true, temp_lo_cmd_t: "c" }, ":target_temperature"],
  ["vacuum", {}, ""],
])("%s %j: %j has a problem", (platform, config, key) => {
  expect(device(platform, config).get(key).description.problem).toBeTypeOf("string");
});

test.each([
  ["lock", { pl_open: "OPEN" }, ""],
  ["cover", inverted, ""],
  ["cover", { ...blind, opt: true, pos_open: 255 }, ""],
  ["light", colours, ":brightness"],
  ["light", { ...dimmer, hs_cmd_t: "h" }, ":brightness"],
])("%s %j: %j has no problem", (platform, config, key) => {
  expect(device(platform, config).get(key).description.problem).toBeUndefined();
});

test("a light that is switched on by its brightness returns to the last one", () => {
  const { receive, send } = device("light", { ...dimmer, on_cmd_type: "brightness" });
  receive("bs 40");
  expect(send("", true)).toEqual(["b 40"]);
  expect(send("", false)).toEqual(["c OFF"]);
});

test("a command to a device that reports nothing sets all its entities", () => {
  const lamp = device("light", { stat_t: null, bri_cmd_t: "b" });
  lamp.send(":brightness", 9);
  expect(lamp.values).toEqual({ "": true, ":brightness": 9 });
  lamp.send("", false);
  expect(lamp.values).toEqual({ "": false, ":brightness": null });
  const byLevel = device("light", { bri_cmd_t: "b", on_cmd_type: "brightness", stat_t: null });
  byLevel.send("", true);
  expect(byLevel.values).toEqual({ "": true, ":brightness": 255 });
  const tap = device("valve", { stat_t: null, pos: true });
  tap.send("", "closed");
  expect(tap.values).toEqual({ "": "closed", ":position": 0 });
  const reporting = device("cover", { ...blind, stat_t: null });
  reporting.send("", "open");
  expect(reporting.values).toMatchObject({ "": null, ":position": null });
});

test.each([
  ["switch", {}, true],
  ["text", {}, "ON"],
  ["sensor", {}, null],
  ["light", { schema: "json" }, null],
])(
  "after a template has failed on a missing field, a %s with %j has %j",
  (platform, config, value) => {
    const { receive, values } = device(platform, { val_tpl: "{{ value_json.state }}", ...config });
    receive("s ON");
    expect(values[""]).toBe(value);
  },
);

test("an availability is its whole payload if its template fails on a missing field", () => {
  const { get } = device("sensor", { avty_t: "a", avty_tpl: "{{ value_json.state }}" });
  expect(get("").availability[0].read(new Payload("online", false, undefined))).toBe(true);
});

const firmware = { l_ver_t: "l" };

test.each([
  ["update", firmware, ["s 1.9.0"], { "": null }],
  ["update", firmware, ["s 1.9.0", "l v1.10"], { "": true }],
  ["update", firmware, ["s 1.9.0", "l 1.10", 's {"installed_version":"1.10.0"}'], { "": false }],
  ["update", firmware, ["s 1", "l 2", "l nightly"], { "": null }],
  ["siren", {}, ["s OFF", 's {"state":"ON"}', 's {"tone":"a"}'], { "": true }],
  ["update", firmware, ["s 1", "l 2", 's {"installed_version":"2","state":"idle"}'], { "": true }],
  ["siren", { stat_on: '{"alarm":1}' }, ['s {"alarm":1}', 's {"state":null}'], { "": true }],
  ["valve", { stat_open: "1" }, ["s closed", 's {"state":1}'], { "": "closed" }],
  ["lock", { pl_rst: "?" }, ["s LOCKED", "s None"], { "": "locked" }],
  ["light", templated, ["s on,7", "s on,9.0"], { ":brightness": 7 }],
  [
    "light",
    bulb,
    ['s {"state":"ON","brightness":254}', 's {"state":"None","brightness":"9"}'],
    { "": true, ":brightness": 255 },
  ],
  [
    "climate",
    { curr_temp_t: "t", val_tpl: "{{ value_json.t }}" },
    ['t {"t":5}', "t nan"],
    { ":current_temperature": null },
  ],
  ["number", {}, ["s 2", "s null", "s inf"], { "": 2 }],
  [
    "light",
    { ...templated, stat_tpl: "{{ value_json.s }}", bri_tpl: "{{ value_json.b | int }}" },
    ['s {"s":"off","b":26}', 's {"s":"on"}'],
    { ":brightness": 26 },
  ],
])("%s %j reads %j", (platform, config, messages, expected) => {
  const { receive, values } = device(platform, config);
  for (const message of messages) receive(message);
  expect(values).toMatchObject(expected);
});

test("a siren sends JSON, or what its templates give", () => {
  expect(device("siren", {}).send("", true)).toEqual(['c {"state":"ON"}']);
  const { send } = device("siren", { cmd_tpl: "{{ tone | d(value) }}", cmd_off_tpl: "stop" });
  expect([...send("", true), ...send("", false)]).toEqual(["c ON", "c stop"]);
});

test("a payload that is a number keeps its fraction and all its digits", () => {
  const text = '{"pl_on": 1.0, "pl_off": 9007199254740993, "name": "\\"pl\\": 1"}';
  const { options } = componentsOf("switch/a", text)[0].read();
  const texts = ["payload_on", "payload_off", "name"].map((name) => options.text(name));
  expect(texts).toEqual(["1.0", "9007199254740993", '"pl": 1']);
});

test.each([
  ["siren", { opt: true }, ""],
  ["lock", { stat_t: null }, ""],
  ["climate", { mode_cmd_t: "m" }, ""],
  ["water_heater", { temp_stat_t: "t", opt: true }, ":target_temperature"],
])("%s %j: %j has a problem until its first value", (platform, config, key) => {
  expect(device(platform, config).get(key).initialProblem).toMatch("no initial value");
});

test("a thermostat without a mode says so", () => {
  expect(device("climate", { temp_stat_t: "t" }).get("").description.problem).toMatch("no mode");
});

test("a sensor's text of more than 255 characters makes its value unknown", () => {
  const { state } = device("sensor", {}).get("");
  const read = (text) => state.read(new Payload(text, false, undefined));
  expect(read("😀".repeat(255))).toBe("😀".repeat(255));
  expect(() => read("a".repeat(256))).toThrow(UnknownStateError);
});
