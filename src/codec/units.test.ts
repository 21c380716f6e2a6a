import { expect, test } from "vitest";
import { verdictOf } from "./schema-verdict.ts";
import { unitChange } from "./units.ts";

// biome-ignore format: a table
const pairs = {
  mismatch: [
    ["Ah", "mAh"], ["hl", "bbl"], ["l/h", "gal/min"], ["gpm", "l/min"], ["mg/l", "g/hl"],
    ["kW", "kWh"], ["l", "l/min"], ["A", "Ah"], ["Hz", "rpm"], ["kΩ", "ohms"], ["mWh", "MWh"],
    ["Mbit/s", "MB/s"], ["EUR/kWh", "EUR/MWh"], ["°F/h", "K/h"], ["kg", "km/h"], ["%", "ppm"],
  ],
  compatible: [
    ["mAh", "milliampere-hours"], ["kW·h", "kWh"], ["bbl", "barrels"], ["gpm", "gallons per minute"],
    ["J/s", "W"], ["K/min", "°C/min"], ["1/s", "Hz"], ["cbar", "kPa"], ["Kg", "kg"], ["mph", "mi/h"],
  ],
  doubtful: [
    ["degrees", "°C"], ["°", "°P"], ["ppm", "mg/l"], ["mm", "l/m²"], ["ML", "ml"], ["1", "rad"],
    ["g/kg", "‰"], ["gal", "US gal"], ["cent", "EUR"], ["mass", "kg"], ["", "l"], ["s-1", "s1"],
  ],
};

test.each(Object.entries(pairs).flatMap(([kind, all]) => all.map((pair) => [...pair, kind])))(
  "%s and %s: %s",
  (one, other, kind) => {
    expect(verdictOf(unitChange(one, other)).kind).toBe(kind);
    expect(verdictOf(unitChange(other, one)).kind).toBe(kind);
  },
);
