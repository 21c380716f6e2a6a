import { expect, test } from "vitest";
import { jsonOfValue } from "./value-to-json.ts";

test.each([
  [{ a: [1, -0, 1e21, true, null, 'x"'], b: undefined }, '{"a":[1,-0,1e+21,true,null,"x\\""]}'],
  [2n ** 64n - 1n, "18446744073709551615"],
  [[Number.NaN, Number.NEGATIVE_INFINITY], '["NaN","-Infinity"]'],
  [new Date(0), '"1970-01-01T00:00:00.000Z"'],
  [Uint8Array.of(1, 2, 3), '"AQID"'],
  [{ [`a"b`]: {} }, '{"a\\"b":{}}'],
  [undefined, "null"],
])("%o is written as JSON", (value, text) => {
  expect(jsonOfValue(value)).toBe(text);
  expect(() => JSON.parse(text)).not.toThrow();
});
