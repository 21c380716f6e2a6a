import { expect, test } from "vitest";
import { valueTextOf } from "./value-text.ts";

test.each([
  ["Battery", "4.04171", "V", "4.04"],
  ["Temperature", "-18.0625", "°C", "-18.06"],
  ["Temperature", "12.0", "°C", "12.0"],
  ["Temperature", "0.0000", "°C", "0.00"],
  ["Pressure", "1,013.2512", "hPa", "1,013.25"],
  ["Gravity", "1.04812", "SG", "1.048"],
  ["Gravity", "1.05", undefined, "1.050"],
  ["Wort", "1.04812", undefined, "1.048"],
  ["Current", "0.0041712", "A", "0.00417"],
  ["Leak", "2.5e-11", "A", "2.5e-11"],
  ["Pulses", "123,456,789", undefined, "123,456,789"],
  ["Energy", "1,234.567", "kWh", "1,234.567"],
  ["Diesel", "1.799", "EUR/L", "1.799"],
  ["Tariff", "0.2849", "€/kWh", "0.2849"],
  ["Price", "1.08437", undefined, "1.08437"],
  ["Gas", "12,345.678", "m3", "12,345.678"],
  ["Latitude", "48.137154", "°", "48.137154"],
  ["Set point", "18.125", "°C", "18.125"],
])("%s of %s %s is shown as %s", (name, text, unit, shown) => {
  expect(valueTextOf({ name, text, exactText: text.replaceAll(",", ""), unit })).toBe(shown);
});

test("a setting is shown as it was saved, and a text as it is", () => {
  const limit = { name: "Limit", unit: "V", isSetting: true };
  expect(valueTextOf({ ...limit, text: "18.13", exactText: "18.125" })).toBe("18.125");
  expect(valueTextOf({ ...limit, text: "1,200", exactText: "1200" })).toBe("1,200");
  expect(valueTextOf({ ...limit, text: "0.3", exactText: `${0.1 + 0.2}` })).toBe("0.3");
  expect(valueTextOf({ name: "Version", text: "1.23456" })).toBe("1.23456");
});
