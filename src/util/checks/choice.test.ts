import { expect, test } from "vitest";
import { UsageError } from "../errors.ts";
import { checkChoice } from "./choice.ts";

/** Checks anything, as a program without types gives it. */
function check(given: unknown): string {
  return checkChoice("beer", given as string, ["ale", "stout"]);
}

test("an option that is none of the choices is refused, and the error lists them", () => {
  expect(check("stout")).toBe("stout");
  for (const given of ["wine", "", undefined, 5]) expect(() => check(given)).toThrow(UsageError);
  expect(() => check("wine")).toThrow('beer is "wine"; give one of: ale, stout');
});
