import { describe, expect, test } from "vitest";
import { UsageError } from "../errors.ts";
import { checkFunction, hasFunctions, wrongArgument } from "./arguments.ts";

describe("a wrong argument", () => {
  test("is named in the error, with its role and the expected type", () => {
    const error = wrongArgument("the name of the beer", 5, "a string");
    expect(error).toBeInstanceOf(UsageError);
    expect(error.message).toBe("the name of the beer is 5; give a string");
    expect(error.details).toEqual({ given: 5 });
  });

  test("every kind of function is accepted as a function", () => {
    for (const given of [() => {}, async () => {}, class {}, Math.max]) checkFunction("it", given);
    expect(() => checkFunction("it", {})).toThrow("it is an object; give a function");
  });

  test("an object has a shape if it has all of its functions", () => {
    expect(hasFunctions(new Map(), ["get", "set"])).toBe(true);
    expect(hasFunctions(new Map(), ["get", "size"])).toBe(false);
    // As a program without types may give it.
    expect(hasFunctions(undefined as unknown as Map<string, string>, ["get"])).toBe(false);
  });
});
