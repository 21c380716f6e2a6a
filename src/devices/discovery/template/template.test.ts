import { expect, test } from "vitest";
import { Payload } from "../topics.ts";
import { parseTemplate } from "./template.ts";

function render(template, payload) {
  const text = typeof payload === "string" ? payload : JSON.stringify(payload);
  return parseTemplate(template)(new Payload(text, false, 0));
}

test.each([
  ["{{ value_json.a.b }}", { a: { b: 1.5 } }, "1.5"],
  [`{{value_json["a b"]['c'][1]}}`, { "a b": { c: [1, 2] } }, "2"],
  ["{{ value_json.a.0.1 }}", { a: [[1, 2]] }, "2"],
  ["{{ value_json.missing }}", {}, ""],
  ["{{ value_json.a }} {{ value_json.b }}", { a: true, b: null }, "True None"],
  ["{{ value_json.get('a') }} {{ value_json.get('b', 7) }}", {}, "None 7"],
  ["{{ value_json.constructor }}{{ value_json['__proto__'] }}{{ value.length }}", {}, ""],
  [
    `{{ value_json["a"] | default('', true) | string | truncate(9, true, '', 0) }}`,
    { a: "0123456789ab" },
    "012345678",
  ],
  [`{{ value_json["a"] | default('none', true) }}`, { a: null }, "none"],
  ["{{ value | int }} {{ value | float | round(1) }}", "-3.76", "-3 -3.8"],
  ["{{ value | int(0) }} {{ value | float(default=2) }} {{ value | int(0, 16) }}", "ff", "0 2 255"],
  ["{{ value.strip('C') | float(0) }} {{ value | trim('2C') }}", "21.5C", "21.5 1.5"],
  ["{{ value.split(':', 1)[1] }} {{ value.replace(':', '', 1) }}", "at:10:30", "10:30 at10:30"],
  [
    "{{ value_json.a != [] }} {{ value_json.b == {'c': 1.0} }}",
    { a: [], b: { c: 1 } },
    "False True",
  ],
  [
    "{{ value_json.a }} {{ value_json.a + 2 }}",
    '{"a":9007199254740993}',
    "9007199254740993 9007199254740995",
  ],
  ["{{ value_json.a }} {{ 4 / 2 }} {{ 1e-5 }} {{ 1e16 }}", '{"a":1.0}', "1.0 2.0 1e-05 1e+16"],
  ["{{ value_json }}", `{"b":[true,null,"it's"],"1":{}}`, `{'b': [True, None, "it's"], '1': {}}`],
  ["{{ value_json.a | float(0) }} {{ value_json.a | int(default=3) }}", { a: null }, "0 3"],
  ["{{ iif(true, value_json.a, 'no') }}|{{ 'x' | float(value_json.a) }}", {}, "|"],
  ["{{ 25 | round(-1) }} {{ -7 // 2 }} {{ 1 // 0.1 }} {{ 'b' > 'a' }}", "", "20.0 -4 9.0 True"],
  ["{{ value * 2 }} {{ value | length }} {{ value[1] }}", "😀a", "😀a😀a 2 a"],
  [`{{ {0: "idle", 1: "heat"}[value_json.value] }}`, { value: 1 }, "heat"],
  [`{{ {0: "idle"}[value_json.value] | default("other") }}`, { value: "0" }, "other"],
  ["{{{'b':{'on':value},'a':1}|tojson}}", "<é", '{"a": 1, "b": {"on": "\\u003c\\u00e9"}}'],
  ["{{ {'b': value, 'a': 1.0} | to_json }}", "<é", '{"b":"<é","a":1.0}'],
  ["{% set names = {None: 'off'} %}{{ names[value_json.a] }}", { a: null }, "off"],
  ["{{ 1 if 'a' in value_json.keys() else 2 }}", { a: 0 }, "1"],
  ["{{ '}} -%}' }}", "", "}} -%}"],
  ["{{ 2.5 | round }} {{ 0.125 | round(2) }} {{ 2.675 | round(2) }}", "", "2 0.12 2.67"],
  ["{{ 2.51 | round(1, 'ceil') }} {{ 2.3 | round(1, 'half') }}", "", "2.6 2.5"],
  ["{{ ((value | float - 32) * 5 / 9) | round(1) }}", "53", "11.7"],
  ["{{ 10 - 2 - 3 }} {{ 1 + 2 * 3 }} {{ 7 // 2 }} {{ 'a' ~ 1 }}", "", "5 7 3 a1"],
  [`{% if value_json["a"] %} ON {% else %} OFF {% endif %}`, { a: [] }, "OFF"],
  ["{% if value == '1' %}a{% elif value in ['2', '3'] %}b{% else %}c{% endif %}", "3", "b"],
  ["a {%- if not value_json.x -%} b {%- endif %}", {}, "ab"],
  ["{{ 'ON' if value_json.a > 1 and value_json.b != 'x' else 'OFF' }}", { a: 2, b: "y" }, "ON"],
  ["{{ value_json['28-4'].t if value_json['28-4'] is defined else -55 }}", {}, "-55"],
  ["{{ iif(value_json.a, 'up', 'down') | upper }}", { a: 0 }, "DOWN"],
  ["{{ value.split(',')[1] | trim }}", "a, b", "b"],
  ['{"mode": {{ value | tojson }} }', 'a"b', '{"mode": "a\\"b" }'],
  ['{"a": {"b": {{ value }}}}', "3", '{"a": {"b": 3}}'],
])("%s renders as in Home Assistant", (template, payload, expected) => {
  expect(render(template, payload)).toBe(expected);
});

test.each([
  ["{{ states('sensor.a') }}", '"states" is not supported'],
  ["{{ value.constructor('return 1')() }}", '"constructor" is not supported'],
  ["{{ value | toString }}", '"toString" is not supported'],
  ["{% for a in value_json %}x{% endfor %}", "is not supported"],
  ["{{ value | float(0, 1) }}", 'arguments of "float"'],
  ["{{ value | tojson(indent=2) }}", 'arguments of "tojson"'],
  ["{{ value.replace('a') }}", 'arguments of "replace"'],
  ["{{ 'a' in value_json.keys() | string }}", '"keys" is not supported'],
  ["{{ value_json.items }}", '"items" is not supported'],
  ["{{ '<' + value | tojson }}", 'after "tojson"'],
  ["{{ 9 ** 9 }}", "is not supported"],
  ["{{ 1 < 2 < 3 }}", "is not supported"],
  ["{% if value %}a", "no endif"],
  ["{{ value", "without an end"],
  ["{{ value[ }}", "incomplete"],
  ["{{ ' }}", "is not supported"],
  [`{{ ${"(".repeat(900)} }}`, "too deeply"],
  ["a".repeat(2_001), "too long"],
])("template %# is refused", (template, reason) => {
  expect(() => parseTemplate(template)).toThrow(reason);
});

test.each([
  ["{{ value_json.a.b }}", "{}", 'has no "b"'],
  ["{{ value_json.a }}", "no JSON", 'has no "a"'],
  ["{{ value | float }}", "0x10", "is not a number"],
  ["{{ value - 2 }}", "3", "is not a number"],
  ["{{ value_json.a | float(0) }}", "{}", "is missing"],
  ["{{ value_json.a | int(0) }}", "{}", "is missing"],
  ["{{ value_json.a | round(1, default=0) }}", "{}", "is missing"],
  ["{{ value_json.a | multiply(2, 0) }}", "{}", "is missing"],
  ["{{ value_json.a | tojson }}", "{}", "is not defined"],
  ["{{ value * 9999999999 }}", "a", "too long"],
  [`{% set a = value %}${"{% set a = [a, a] %}".repeat(90)}`, "a", "too long"],
  [`{% set a = 99 %}${"{% set a = a * a %}".repeat(90)}`, "", "too long"],
  ["{{ 1 / value_json }}", "0", "divides by zero"],
  [`{{ value${" | replace('a', 'aaaaaaaa')".repeat(20)} }}`, "a", "too long"],
  [`{{ value${"|tojson".repeat(280)} }}`, "a", "takes too long"],
  [`{{ (value * 60000)${"|trim".repeat(390)} }}`, "a", "takes too long"],
  ["{{ ('b' ~ value * 30000) in value * 60000 }}", "a", "takes too long"],
  ["{% set a = [value_json] %}".repeat(70), `{"a":"${"a".repeat(60_000)}"}`, "takes too long"],
])("template %# fails on its payload", (template, payload, reason) => {
  expect(() => render(template, payload)).toThrow(reason);
});
