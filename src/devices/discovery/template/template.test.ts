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
  ["{% set a = 1 %}", "is not supported"],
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
  ["{{ value * 2 }}", "3", "is not a number"],
  ["{{ 1 / value_json }}", "0", "divides by zero"],
  [`{{ value${" | replace('a', 'aaaaaaaa')".repeat(20)} }}`, "a", "too long"],
])("template %# fails on its payload", (template, payload, reason) => {
  expect(() => render(template, payload)).toThrow(reason);
});
