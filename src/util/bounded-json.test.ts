import fc from "fast-check";
import { expect, test } from "vitest";
import { tries } from "../../test/support/tries.ts";
import { checkJsonValues, parseBoundedJson } from "./bounded-json.ts";
import { CodecError } from "./errors.ts";

function countOf(value) {
  if (typeof value !== "object" || value === null) return 1;
  const keyCount = Array.isArray(value) ? 0 : Object.keys(value).length;
  return Object.values(value).reduce((sum, each) => sum + countOf(each), 4 + keyCount);
}

const tricky = fc.string({ unit: fc.constantFrom(...'"\\[]{},: a\né'.split("")) });
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: "small" },
    fc.constantFrom(0, -1.5e-30, true, null),
    tricky,
    fc.array(tie("value")),
    fc.dictionary(tricky, tie("value")),
  ),
}));

test("a text passes exactly if its values fit, whatever its strings and white space", () => {
  fc.assert(
    fc.property(values, fc.constantFrom("", " ", "\t"), (value, indent) => {
      const text = JSON.stringify(value, undefined, indent);
      const count = countOf(value);
      expect(() => checkJsonValues(text, count)).not.toThrow();
      expect(() => checkJsonValues(text, count - 1)).toThrow(CodecError);
    }),
    { numRuns: tries(300) },
  );
});

test.each([
  ["numbers", `[${"1,".repeat(5_000_000)}1]`],
  ["empty objects", `[${"{},".repeat(1_250_000)}{}]`],
  ["levels", "[".repeat(3_000_000)],
])("too many %s are refused before they are parsed", (_, text) => {
  // The parser would throw a SyntaxError for the last character.
  expect(() => parseBoundedJson(`${text}?`)).toThrow("more than 5000000 values (valuesMax)");
});
