import { expect, test } from "vitest";
import { areNear } from "./near-names.ts";

test.each([
  ["dev.Temperature.json", "dev.Temprature.json", true],
  ["dev.Valve.json", "dev.Vavle.json", true],
  ["dev.Valve.json", "dev.valve.json", true],
  ["dev.Valve.json", "dev.Valve.cbor", true],
  ["dev.cellar.Valve.json", "dev.celar.Valve.json", true],
  ["dev.Valve.json", "dev.Valve.json", false],
  ["dev.Tank1.json", "dev.Tank2.json", false],
  ["dev.Flow.json", "dev.Slot.json", false],
])("%s and %s: %s", (one, other, isNear) => {
  expect([areNear(one, other), areNear(other, one)]).toEqual([isNear, isNear]);
});
