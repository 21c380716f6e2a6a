import { expect, test } from "vitest";
import { inlineNumbers } from "./bundle-constants.js";

const constants = "const max = 5, flags = { isNew: 1, isLast: 2 };";

test.each([
  ["use('é', max, -max, list[max]);", "use('é', 5, -5, list[5]);"],
  ["use({ max }, { max: max }, other.max);", "use({ max: 5 }, { max: 5 }, other.max);"],
  ["use(max); export { max };", "use(5); export { max };"],
  ["use(flags.isNew | flags.isLast);", "use(1 | 2);"],
])("%s becomes %s", (code, inlined) => {
  expect(inlineNumbers(constants + code)).toBe(constants + inlined);
});

test.each([
  "(max) => max;",
  "({ max }) => max;",
  "([max = 1]) => max;",
  "{ let max = 1; use(max); }",
  "try {} catch (max) { use(max); }",
  "max.toFixed();",
  "let count = 0; use(count);",
  "flags.isNew = 4; use(flags.isNew);",
  "flags.isNew++; use(flags.isNew);",
  "delete flags.isNew; use(flags.isNew);",
  "({ other: flags.isNew } = given); use(flags.isNew);",
  "change(flags); use(flags.isNew);",
  "use(flags.isNew); export { flags };",
  "use(flags[isNew]);",
  "const merged = { isNew: 1, ...given }; use(merged.isNew);",
])("%s stays as it is", (code) => {
  expect(inlineNumbers(constants + code)).toBe(constants + code);
});
