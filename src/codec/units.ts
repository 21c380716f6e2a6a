/** Decides whether two spellings name the same unit. */
import { below, changeOf, type Outline } from "./changes.ts";
import type { Obstacle } from "./schema.ts";
import { type Unit, unitNamed } from "./unit-table.ts";

/** No longer text is a spelling of a known unit. */
const lengthMax = 40;
/** Allows for rounding in the sizes of quotients. */
const sizeTolerance = 1e-9;
/** The scales for which a bare "degrees" may stand. */
const degreeScale = /celsius|fahrenheit|kelvin|plato/;

/** A change is certain only between known units. A unit that only one version has is no change. */
export function unitChange(reader: unknown, writer: unknown): readonly Obstacle[] {
  const areTexts = typeof reader === "string" && typeof writer === "string";
  const result = areTexts ? compareUnits(reader, writer) : "unknown";
  if (result === "same") return [];
  const changes = changeOf("unit", reader, writer);
  return result === "different" ? changes : changes.map((each) => ({ ...each, isDoubt: true }));
}

/** Finds the units that one version declares, and that the other has in a field of each value. */
export function unitsInFields(reader: Outline, writer: Outline): readonly Obstacle[] {
  const unitFieldOf = (one: Outline, other: Outline): string | undefined =>
    [...one.keys()].find((name) => /(?:^u|_u|U)(?:nits?|om)$/.test(name) && !other.has(name));
  const [ofReader, ofWriter] = [unitFieldOf(reader, writer), unitFieldOf(writer, reader)];
  const assumed = ofReader && reader.get(ofReader)?.default;
  return [...reader].flatMap(([name, { unit: taken }]) => {
    const sent = writer.get(name)?.unit;
    let changes: readonly Obstacle[] = [];
    if (taken === undefined) changes = unitChange(assumed ?? undefined, sent);
    else if (sent === undefined && writer.has(name) && ofWriter !== undefined) {
      const reason = `the unit is ${JSON.stringify(taken)} for the reader, and the writer has the field ${ofWriter} instead`;
      changes = [{ path: "", reason, change: "unit" }];
    }
    return below([name], changes).map((each) => ({ ...each, isDoubt: true }));
  });
}

/** `unknown` if the texts differ, but may still name one unit. */
function compareUnits(one: string, other: string): "same" | "different" | "unknown" {
  if (one.length > lengthMax || other.length > lengthMax) return "unknown";
  const [left, right] = [quotientOf(one), quotientOf(other)];
  const areKnown = left.isKnown && right.isKnown;
  if (left.quantity === right.quantity) {
    if (left.timePower !== right.timePower) return areKnown ? "different" : "unknown";
    return Math.abs(left.size / right.size - 1) < sizeTolerance ? "same" : "different";
  }
  const quantities = [left.quantity, right.quantity];
  const [first, second] = quantities.map((each) => each.replace(degreeScale, "angle"));
  if (first === right.quantity || second === left.quantity) return "unknown";
  // A quotient may have a name of its own, as with mg/l and ppm, or l/m² and mm.
  const partCounts = new Set(quantities.map((each) => each.split("/").length));
  return areKnown && partCounts.size === 1 ? "different" : "unknown";
}

/** Reads a unit such as `l` or `l/min`. An unknown part counts as a quantity of its own. */
function quotientOf(text: string): Unit & { readonly isKnown: boolean } {
  // NFKC turns ℃ into °C, and m³ into m3. It would turn the look-alike º into a letter.
  const names = text
    .replaceAll("º", "°")
    .normalize("NFKC")
    .replace(/[\s_]per[\s_]/gi, "/")
    .replace(/[\s_^·⋅]|(?<=\w)-(?=hour)/g, "")
    .split("/");
  const { quantity, timePower, size } = names
    .map((name) => unitNamed(name) ?? { quantity: `"${name}"`, timePower: 0, size: 1 })
    .reduce(divide);
  // A bare 1 may count anything, such as radians.
  const isKnown = names.every(unitNamed) && (quantity !== "" || timePower !== 0);
  return { quantity, timePower, size, isKnown };
}

function divide(dividend: Unit, divisor: Unit): Unit {
  const quantity = dividend.quantity + (divisor.quantity && `/${divisor.quantity}`);
  return {
    // A quotient has a temperature difference, which is the same in °C and K.
    quantity: quantity.replaceAll("celsius", "kelvin"),
    timePower: dividend.timePower - divisor.timePower,
    size: dividend.size / divisor.size,
  };
}
