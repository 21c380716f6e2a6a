/** The configs that the comparison adds to those of Zigbee2MQTT. */
import { expressions, payloads, unsupported } from "./edge-templates.ts";

type Message = readonly [topic: string, payload: string];

export interface Case {
  /** Unique, and a level of each of its own topics. */
  readonly id: string;
  readonly platform: string;
  readonly config: Readonly<Record<string, unknown>>;
  /** One for each round. */
  readonly messages: readonly Message[];
  /** How many entities of all models have this shape. */
  readonly count: number;
}

type Row = readonly [platform: string, config: object, payloads?: readonly string[]];

/** A payload that begins with `NAME ` goes to the topic `~/NAME`, and any other to the state topic. */
function casesOf(prefix: string, rows: readonly Row[]): readonly Case[] {
  return rows.map(([platform, config, texts = []], index) => {
    const id = `${prefix}${index}`;
    const messages = texts.map((text): Message => {
      const [, topic = "s", payload = text] = /^([a-z]{1,2}) (.*)/s.exec(text) ?? [];
      return [`d/${id}/${topic}`, payload];
    });
    const topics = { "~": `d/${id}`, stat_t: "~/s", cmd_t: "~/c" };
    return { id, platform, config: { ...topics, ...config }, messages, count: 1 };
  });
}

const range = { min: -1e6, max: 1e6, step: 0.5 };
const templateOf = (expression: string, field: string): string =>
  `{{ ${expression.replaceAll("X", field)} }}`;
const ofEachPlatform = ["X", "X.b", "X | float(0)", "X | is_defined", "'ON' if X > 1 else 'OFF'"];

/** Home Assistant assumes, keeps or hides a value. plexo must do the same, or have a problem. */
// biome-ignore format: a table.
const differing: readonly Row[] = [
  ["lock", { stat_t: undefined }],
  ["siren", { cmd_off_tpl: "{{ none }}" }, ["ON"]],
  ["climate", { mode_cmd_t: "~/m", temp_cmd_t: "~/tc", curr_temp_t: "~/s", init: 18 }, ["20", "unknown", "21", "null"]],
  ["water_heater", { opt: true, mode_stat_t: "~/s", mode_cmd_t: "~/m", temp_stat_t: "~/t", temp_cmd_t: "~/tc" }, ["eco", "t 50"]],
  ["sensor", { unit_of_meas: "°C" }, ["20", "nan", "21", "unavailable", "22", "null", "None"]],
  ["sensor", { dev_cla: "timestamp" }, ["20260102T030405Z", "2026-01-02T03:04:05+01", "2026-01-02T03:04:05+0100"]],
  ["update", { l_ver_t: "~/l" }, ["1.4.4", "l 1.5.0-beta1", "l 1.5.0", '{"installed_version":"1.5.0","state":"idle"}']],
  ["sensor", { val_tpl: "{{ value | float(0) }}", unit_of_meas: "L" }, ["1", "٣"]],
  ["lock", { stat_t: undefined, pl_open: "OPEN" }],
  ["lock", { opt: true, pl_open: "OPEN" }, ["OPEN"]],
  ["lock", { opt: true, pl_open: "OPEN" }, ["JAMMED"]],
  ["lock", { opt: true }, ["UNLOCKING"]],
  ...[{ pos_clsd: 100, pos_open: 0 }, { pos_clsd: 33 }, { pos_clsd: -10 }, { pos_open: 255 }].flatMap((ends): Row[] => [
    ["cover", { ...ends, opt: true, pos_t: "~/p", set_pos_t: "~/sp" }],
    ["valve", { ...ends, opt: true, pos: true }],
  ]),
  ["light", { schema: "json", sup_clrm: ["xy", "color_temp"] }, ['{"state":"ON","brightness":7}', '{"state":"ON","color_mode":"xy"}',
    '{"state":"ON","color_mode":"color_temp","color_temp":300}']],
  ...["hs", "rgb", "rgbww", "white", "xy"].map((color_mode): Row => ["light", { schema: "json", sup_clrm: ["hs", "rgb", "rgbww", "white"] },
    [{ h: 1, r: 1 }, { h: 1, s: "2", r: 1, g: 2, b: 3, w: 4, x: 0.3, y: 0.3 }, { r: 1, g: 2, b: 3, c: 4, w: 5 }]
      .map((color) => JSON.stringify({ state: "ON", brightness: 7, color_mode, color }))]),
  ["light", { schema: "json", sup_clrm: ["xy", "color_temp"], stat_t: undefined }],
  ["light", { bri_cmd_t: "~/bc", bri_stat_t: "~/b", hs_cmd_t: "~/hc", clr_temp_cmd_t: "~/kc", clr_temp_stat_t: "~/k" }, ["ON", "b 7", "k 300"]],
  ["light", { schema: "template", cmd_on_tpl: "on", cmd_off_tpl: "off", stat_tpl: "on", bri_tpl: "{{ value }}", clr_temp_tpl: "{{ '' }}",
    r_tpl: "{{ '' }}", g_tpl: "{{ '' }}", b_tpl: "{{ '' }}" }, ["7"]],
];

export const edgeCases: readonly Case[] = casesOf("e", [
  // templates.ts has the dicts with the key -0.0, for which plexo reports an error.
  ...expressions
    .filter((each) => !each.startsWith("{X"))
    .flatMap((each): Row[] => [
      ["sensor", { val_tpl: templateOf(each, "value_json.a") }, payloads],
      ["number", { ...range, cmd_tpl: templateOf(each, "value") }],
      ["text", { cmd_tpl: templateOf(each, "value") }],
    ]),
  ...ofEachPlatform.flatMap((each): Row[] => {
    const val_tpl = templateOf(each, "value_json.a");
    return [
      ["sensor", { val_tpl, unit_of_meas: "L" }, payloads],
      ["binary_sensor", { val_tpl }, payloads],
      ["switch", { val_tpl, stat_on: "True", stat_off: "0" }, payloads],
      ["number", { val_tpl, ...range }, payloads],
      ["select", { val_tpl, ops: ["1", "1.0", "ON", "5"] }, payloads],
      ["text", { val_tpl }, payloads],
    ];
  }),
  ...differing,
  // Home Assistant makes no entity of a template with a syntax error.
  ...unsupported
    .filter((each) => /now|items|%|tojson\(/.test(each) && !each.startsWith("{% if"))
    .map((val_tpl): Row => ["sensor", { val_tpl }, ['{"items": 1}']]),
]);

const zWave = [
  '{"value":0}',
  '{"value":1}',
  '{"value":7}',
  '{"value":null}',
  "{}",
  '{"value":1.0}',
];
const call = (parameters: string): string =>
  `{{{"id":1,"src":"ha","method":"Set","params":{"id":200,${parameters}}}|tojson}}`;

/** In the style of Z-Wave JS UI, Shelly, ESPHome, Tasmota, OpenMQTTGateway, rtl_433 and ebusd. */
// biome-ignore format: a table.
export const otherCases: readonly Case[] = casesOf("o", [
  ["sensor", { val_tpl: '{{ {0: "idle", 1: "smoke"}[value_json.value] | default(value_json.value) }}' }, zWave],
  ["binary_sensor", { val_tpl: "{{ value_json.value }}", pl_on: 1, pl_off: 0 }, zWave],
  ["climate", { modes: ["off", "heat"], mode_stat_t: "~/s", mode_stat_tpl: '{{ {0: "off", 1: "heat"}[value_json.value] | default("off") }}',
    mode_cmd_t: "~/m", mode_cmd_tpl: '{{ {"off": 0, "heat": 1}[value] }}', temp_cmd_t: "~/tc", temp_cmd_tpl: call('"target":value'),
    temp_stat_t: "~/t", curr_temp_t: "~/ct" }, [...zWave, "t 20.55", "ct 18.25", "t None", "ct x"]],
  ["water_heater", { mode_stat_t: "~/s", mode_cmd_t: "~/m", temp_cmd_t: "~/tc", temp_stat_t: "~/t" }, ["eco", "t 55.5", "warm", "None"]],
  ["number", { ...range, cmd_tpl: call('"value":value') }, ["1", "2.5", "None", "x", "2e6", " 3"]],
  ["select", { ops: ["é", "b"], cmd_tpl: call('"value":value') }, ["é", "c", "none", "b", ""]],
  ["light", { schema: "template", stat_tpl: "{% if value_json.output %}on{% else %}off{% endif %}", bri_tpl: "{{ value_json.brightness | float | multiply(2.55) | round }}",
    cmd_on_tpl: `{"on":true{% if brightness is defined %},"brightness":{{ brightness | float | multiply(0.3922) | round }}{% endif %}}`,
    cmd_off_tpl: call('"on":false') }, ['{"output":true,"brightness":50}', '{"output":false,"brightness":10}', '{"output":true}', "on"]],
  ["light", { bri_cmd_t: "~/bc", bri_stat_t: "~/b", bri_scl: 99, on_cmd_type: "brightness" }, ["ON", "b 50", "b 0", "OFF", "b 99", "ON"]],
  ["light", { bri_cmd_t: "~/bc", stat_t: undefined }],
  ["light", { schema: "json", brightness: true }, ['{"state":"ON","brightness":7}', '{"state":"OFF"}', '{"state":"ON"}', '{"state":null}', "ON"]],
  ["cover", {}, ["opening", "stopped", "closing", "stopped", "None", "open"]],
  ["cover", { stat_t: undefined, pos_t: "~/s", set_pos_t: "~/p", pos_open: 99 }, ["0", "50", "99", "120", "x"]],
  ["valve", { pl_stop: "STOP" }, ["open", "closing", '{"state":"closed"}', "None"]],
  ["valve", { reports_position: true, pos_open: 255 }, ["0", "128", "opening", '{"state":"closing","position":9}', "255"]],
  ["lock", { pl_open: "OPEN" }, ["LOCKED", "JAMMED", "UNLOCKING", "None", "UNLOCKED"]],
  ["switch", { val_tpl: "{{ value_json.POWER }}" }, ['{"POWER":"ON"}', "OFF", "{}", "ON"]],
  ["switch", { stat_t: undefined, pl_on: 1, pl_off: true }],
  ["fan", {}, ["ON", "None", "OFF", ""]],
  ["siren", {}, ["ON", '{"state":"OFF"}', "None", "x", "ON"]],
  ["update", { l_ver_t: "~/l" }, ["1.9.0", "l 1.10.0", "1.10.0", "l 1.2", '{"installed_version":"1.1"}']],
  ["sensor", { dev_cla: "timestamp" }, ["2026-01-02T03:04:05.678+01:00", "x", "2026-01-02 03:04Z"]],
  ["siren", { stat_on: '{"alarm":1}', stat_off: "0" }, ['{"alarm":1}', '{"state":null}', '{"state":0}', "0"]],
  ["valve", { stat_open: "1" }, ["closed", '{"state":1}', "1"]],
  ["lock", { pl_rst: "?" }, ["LOCKED", "None", "?"]],
  ["light", { bri_cmd_t: "~/bc", on_cmd_type: "brightness", stat_t: undefined }],
  ["light", { schema: "json", brightness: true }, ['{"state":"ON","brightness":7}', '{"state":"None","brightness":"9"}']],
  ["light", { schema: "template", cmd_on_tpl: "on", cmd_off_tpl: "off", stat_tpl: "on", bri_tpl: "{{ value }}" }, ["7", "9.0"]],
  ["switch", { val_tpl: "{{value_json.POWER}}", pl_on: "ON", pl_off: "OFF" }, ['{"POWER":"OFF"}', '{"Dimmer":4}', '{"POWER":"ON"}']],
  ["light", { stat_val_tpl: "{{value_json.POWER}}", bri_cmd_t: "~/bc", bri_stat_t: "~/s", bri_scl: 100, on_cmd_type: "brightness",
    bri_val_tpl: "{{value_json.Dimmer}}" }, ['{"POWER":"ON","Dimmer":30}', '{"POWER":"OFF"}', '{"Dimmer":70}', '{"POWER":"ON"}']],
  ["sensor", { val_tpl: "{{ value_json.tempc | is_defined }}", unit_of_meas: "°C" }, ['{"tempc":20.10}', '{"rssi":-70}', '{"tempc":null}']],
  ["sensor", { val_tpl: "{{ float(value) * 99 + 1 }}", unit_of_meas: "%" }, ["1", "0.35", "x"]],
  ["binary_sensor", { pl_on: 1, pl_off: 0, val_tpl: "{{ value|int }}" }, ["1", "0.0", "x"]],
  ["sensor", { val_tpl: '{{value_json["0"].value}}', unit_of_meas: "bar" }, ['{"0":{"name":"","value":1.50}}', "{}", '{"0":{"value":null}}']],
  ["sensor", { dev_cla: "enum", ops: ["a", "b"] }, ["a", "c", "None", "b"]],
]);
