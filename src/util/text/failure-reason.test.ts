import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { CodecError } from "../errors.ts";
import { because, reasonOf } from "./failure-reason.ts";

describe("the reason of a cause", () => {
  test.each([
    [new Error("out of hops"), "out of hops"],
    [new CodecError("no JSON"), "no JSON"],
    [new AggregateError([]), "AggregateError"],
    [new AggregateError([new Error("a"), new Error("b"), new Error("a")]), "a, b"],
    [new AggregateError([new Error("a")], "all failed"), "all failed"],
    [runInNewContext("new TypeError()"), "TypeError"],
    [runInNewContext('new Error("far away")'), "far away"],
    [{ message: "looks like one" }, "looks like one"],
    ["out of hops", "out of hops"],
    [undefined, "undefined was thrown, which is not an Error"],
    [{ message: 5 }, "an object was thrown, which is not an Error"],
    [Object.create(null), "an object was thrown, which is not an Error"],
  ])("%#: is its message or its type", (cause, reason) => {
    expect(reasonOf(cause)).toBe(reason);
    expect(because("the mash failed", cause)).toBe(`the mash failed: ${reason}`);
  });

  test("is also found for a value whose properties throw", () => {
    const { proxy, revoke } = Proxy.revocable({}, {});
    revoke();
    expect(reasonOf(proxy)).toBe("the thrown value cannot be read");
  });
});
