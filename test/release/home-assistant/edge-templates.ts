/** Templates at the edges of the subset that plexo reads, and payloads of every kind for them. */

/** As JSON. */
// biome-ignore format: a table.
const fields: readonly string[] = [
  "null", "true", "false", "0", "-0", "1", "-7", "25", "9007199254740993", "18446744073709551615",
  "18446744073709551616", "-9223372036854775809", "0.0", "-0.0", "1.0", "2.5", "-3.5", "0.125", "2.675", "21.456",
  "1e16", "1.5e-5", "1e-7", "1e22", "1.7e308", '""', '" "', '"12"', '" -1.50 "', '"1_000"', '"1e3"', '"0x1F"',
  '"ff"', '"012"', '"nan"', '"-inf"', '"21.5C"', '"ON"', '"a:b:c"', '" a  b\\tc "', '"\\u001c5\\ufeff"',
  '"it\'s <ß> & \\"😀\\"\\u00a0\\u007f\\\\"', '"The quick brown fox jumps"', "[]", "[1, 2.0, \"it's\", null]", '["a", ["b"]]',
  "{}", '{"b": 1, "2": [true], "a": {"c": "é"}, "b": 2}',
];

export const payloads: readonly string[] = [
  ...fields.map((field) => `{"a": ${field}}`),
  ...[
    "{}",
    "[1]",
    "null",
    "5",
    '"a"',
    "21.5C",
    " 7 ",
    "",
    '{"a": 1e999}',
    '{"a": "\\ud800"}',
    '{"a": NaN}',
  ],
];

/** `X` is a field of the payload. */
// biome-ignore format: a table.
export const expressions: readonly string[] = [
  "X", "[X]", "{'k': X}", "{X: 1}", "-X", "not X", "X.b", "X['b']", "X[0]", "X[-1]", "X.0", "X[true]", "X[1.0]", "X.a.c",
  "'abc'[X]", "[4, 5][X]", "{0: 'idle', 1: 'heat', none: 'no', 'ON': 2.0,}[X]", "{1: 'a', 1.0: 'b', true: 'c'}",
  "{0: 'idle'}[X] | default('other')", "{'id': 1, 'params': {'on': X, 'a': none}} | tojson", "{2: X, 10: 1} | tojson",
  "{X: 1} | tojson", "{X: 1, 'b': 2} | to_json", "'<' ~ X | tojson", "X | tojson | replace('\"', '<')", "X | tojson | to_json",
  "X | abs", "X | d", "X | default(3)", "X | default(3, true)", "X | default(boolean=true, default_value=1)",
  "X | float", "X | float(0)", "X | float(none)", "X | float(default=value_json.z)", "float(X)", "float(X, 1)",
  "X | int", "X | int(0)", "X | int(-1, 16)", "X | int(base=2, default=9)", "X | int(0, 0)", "X | int(0, 8)", "X | int(0, 99)",
  "int(X, base=16)", "'11' | int(0, X)", "X | iif", "X | iif('y', 'n', 'none')", "iif(X, value_json.z, if_false=2)",
  "X | is_defined", "X | length", "X | lower", "X | upper", "X | string", "X | multiply(10)", "X | multiply(0.1, 'no')",
  "2 | multiply(X, 'no')", "X | replace('a', 'b')", "X | replace('', '-')", "X | replace('', '-', 2)", "X | replace(':', 1, 1)",
  "'a1a' | replace(X, 'b')", "'aaa' | replace('a', 'b', X)", "X | round", "X | round(1)", "X | round(2)", "X | round(-1)",
  "X | round(20)", "X | round(400, default=1)", "X | round(1, 'ceil')", "X | round(0, 'floor')", "X | round(-1, 'floor')",
  "X | round(1, 'half')", "X | round(0, 'half')", "X | round(1, default=0)", "X | round(precision=1, method='other')",
  "X | round(1.0, default='no')", "X | to_json", "X | tojson", "X | trim", "X | trim('C2')", "' 1a ' | trim(X)", "X | truncate",
  "X | truncate(9)", "X | truncate(9, true)", "X | truncate(3, leeway=0)", "X | truncate(2)", "X | string | truncate(14, true, '', 0)",
  "'The quick brown fox jumps over the lazy dog' | truncate(X)", "X.get('b')", "X.get('z', 7)", "{1: 2}.get(X, 3)", "'b' in X.keys()", "X.lower()",
  "X.upper()", "X.replace(':', '')", "X.replace(':', '', 1)", "X.replace(1, 2)", "X.split()", "X.split(':')", "X.split(':', 1)",
  "X.split(none, 1)", "X.split(maxsplit=0)", "X.split('')", "'a b:c d'.split(X)", "X.strip()", "X.strip('C')", "X.strip('')",
  "X is defined", "X is undefined", "X is not none", "X is number", "X is string", "X is true", "X is false",
  "X and 1", "X or 1", "1 if X", "1 if X else 2", "X | float(0) and 1", "X | float(0) + 1", "X | int(0) / 1000000007",
  "X | float(0) | tojson", "X | float(0) | to_json", "X | float(0) | int(3)", "X | float(0) // 0.1", "-X | abs", "1 + X ~ 2",
  "'ab' * 2", "2 * [X]", "'a' * 1.0", "1E3", "1e+2", "00", "'a\\nb\\'' ~ \"}}\"", "[1, 2,]",
];

// biome-ignore format: a table.
const binary: readonly string[] = ["==", "!=", "<", "<=", ">", ">=", "in", "not in", "+", "-", "~", "*", "/", "//"].flatMap((operator) =>
  ["X", "1", "-2", "0", "2.5", "9007199254740992.0", "true", "none", "'a'", "'12'", "[]", "[1, 2]", "{}", "value_json.z"]
    // Python would fill the memory with such a repetition.
    .filter((other) => operator !== "*" || !/^[X'[]/.test(other))
    .flatMap((other) => [`X ${operator} ${other}`, `${other} ${operator} X`]),
);

export const supported: readonly string[] = [
  ...[...expressions, ...binary].map((each) => `{{ ${each.replaceAll("X", "value_json.a")} }}`),
  "{{ value }}",
  "{{ value_json }}",
  "{{ value | float(0) }}",
  "{{ value.strip('C') | float(0) }}",
  "{{{'a':{'b':value}}|tojson}}",
  '{"a": {"b": {{ value }}}}',
  "{% set names = {None: None, 'ON': 'heating'} %}{{ names[value_json.a] }}",
  "{% if value_json.a %}{% set value = 1 %}{% set b = 2 %}{% endif %}{{ value }} {{ b }}",
  "{% if 'a' in value_json %}{{ value_json.a }}{% endif %}",
  "a {%- if value_json.a == 1 -%} b {% elif value_json.a %} c\r\n{%else%}d{%endif%} {{- '-}} ' -}} e",
  "{{-1}} {{ 5 -1}}",
  " plain\r\ntext ",
];

/** Home Assistant refuses these too, or gives a result that plexo does not compute. */
export const unsupported: readonly string[] = [
  "{{ value | float(0, 1) }}",
  "{{ value | abs(1) }}",
  "{{ value | tojson(2) }}",
  "{{ value | to_json(sort_keys=true) }}",
  "{{ value | replace('a') }}",
  "{{ value | round(default=0, 1) }}",
  "{{ value | int(0, default=1) }}",
  "{{ value.upper(1) }}",
  "{{ value_json.get('a', default=1) }}",
  "{{ value_json.items }}",
  "{{ value_json.keys() }}",
  "{{ '<' + value | tojson }}",
  "{% set a = value | tojson %}{{ a + '<' }}",
  "{{ value is None }}",
  "{{ 1 is defined if value else 2 }}",
  "{% if 1 if value else 0 %}a{% endif %}",
  "{{ 010 }}",
  "{{ value | float % 2 }}",
  "{{ now() }}",
];
