import { expect, test } from "vitest";
import { flatCodec } from "./flat-codec.ts";

test("an undeclared field is not sent, but is accepted from a newer sender", () => {
  const codec = flatCodec({ entity: "string" });
  const row = { entity: "pump", token: "x1" };
  expect(codec.decode(codec.encode(row))).toEqual({ entity: "pump" });
  expect(codec.decode(Buffer.from(JSON.stringify(row)))).toEqual(row);
});
