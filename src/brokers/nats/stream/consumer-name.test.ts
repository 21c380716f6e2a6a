import fc from "fast-check";
import { expect, test } from "vitest";
import { consumerNameOf } from "./consumer-name.ts";

test("the name of a consumer can be read, and stays the same for ever", () => {
  // A service would begin anew if it were another one.
  expect(consumerNameOf("billing", "dev.brewery.Temperature.json")).toBe(
    "billing_dev_brewery_Temperature_json_52b10bb409032605",
  );
});

test("topics that differ only in characters that names cannot have get different names", () => {
  const names = ["a.b", "a_b", "a.*", "a.>", "a.ä", "a.ö"].map((each) => consumerNameOf("s", each));
  expect(new Set(names).size).toBe(names.length);
});

test("for any topic, the name is valid in a subject and as a file name", () => {
  fc.assert(
    fc.property(fc.string({ maxLength: 245 }), (target) => {
      expect(consumerNameOf("s", target)).toMatch(/^[\w-]{1,120}$/);
    }),
  );
});
