import { expect, test } from "vitest";
import { Rate } from "./rate.ts";

test("the rate is known for now and for the distant past, and falls to zero", () => {
  const rate = new Rate(128);
  for (let ms = 0; ms < 600_000; ms += 100) rate.add(ms);
  for (let ms = 600_000; ms <= 660_000; ms += 10) rate.add(ms);
  expect(rate.perSecond(300_000)).toBeCloseTo(10, 0);
  expect(rate.perSecond(660_000)).toBeCloseTo(100, 0);
  expect(rate.perSecond(666_000)).toBe(0);
  expect(rate.countBetween(0, Infinity)).toBe(rate.count);
});

test("counts from before a pause do not come back", () => {
  const rate = new Rate(128);
  for (let ms = 0; ms < 8_000; ms += 1) rate.add(ms);
  rate.add(100_000);
  expect(rate.perSecond(100_000)).toBe(0.2);
});

test("slow sensors have a steady rate, until they stop or a flood begins", () => {
  const rate = new Rate(128);
  for (let ms = 0; ms <= 300_000; ms += 60_000) {
    for (let sensor = 0; sensor < 30; sensor += 1) rate.add(ms + sensor);
    for (const laterMs of ms > 0 ? [100, 4_000, 59_000] : []) {
      expect(rate.perSecond(ms + laterMs)).toBe(0.5);
    }
  }
  expect(rate.perSecond(500_000)).toBe(0);
  for (let ms = 360_000; ms <= 365_000; ms += 10) rate.add(ms);
  expect(rate.perSecond(365_000)).toBeCloseTo(100, 0);
});
