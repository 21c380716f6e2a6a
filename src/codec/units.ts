/** Decides whether two spellings name the same unit. */
import { below, changeOf, type Outline } from "./changes.ts";
import type { Obstacle } from "./schema.ts";

/** Each entry lists the spellings of one unit. Case matters only in those of up to three letters. */
const spellings: readonly string[] = [
  "°C C °c degC Cel celsius degreeCelsius degreesCelsius",
  "°F F °f degF [degF] fahrenheit degreeFahrenheit degreesFahrenheit",
  "K °K kelvin",
  "ns nanosecond",
  "μs us microsecond",
  "ms msec millis millisecond",
  "s sec second",
  "min minute",
  "h hr hour",
  "d day",
  "μm um micrometer",
  "mm millimeter",
  "cm centimeter",
  "m meter",
  "km kilometer",
  "in inch inches",
  "ft foot feet",
  "mi mile",
  "ml mL cm3 milliliter",
  "cl cL centiliter",
  "dl dL deciliter",
  "l L dm3 liter",
  "hl hL hectoliter",
  "m3 kl kL cubicMeter",
  "gal gallon",
  "μg ug microgram",
  "mg milligram",
  "g gram",
  "kg kilogram",
  "t tonne",
  "oz ounce",
  "lb lbs pound",
  "Pa pascal",
  "hPa mbar millibar hectopascal",
  "kPa kilopascal",
  "MPa megapascal",
  "bar Bar",
  "psi PSI",
  "atm",
  "mmHg",
  "inHg",
  "mV millivolt",
  "V volt",
  "kV kilovolt",
  "mA milliampere",
  "A amp ampere",
  "mW milliwatt",
  "W watt",
  "kW kilowatt",
  "MW megawatt",
  "J Ws joule",
  "kJ kilojoule",
  "Wh wattHour",
  "kWh kwh kilowattHour",
  "MWh megawattHour",
  "Hz hertz",
  "kHz kilohertz",
  "MHz megahertz",
  "rpm RPM",
  "km/h kph kmh",
  "mi/h mph",
  "m/s mps",
  "kn knot",
  "l/s",
  "l/min lpm",
  "m3/h",
  "° deg degree",
  "rad radian",
  "% pct percent %RH",
  "‰ permille",
  "°P °Plato Plato degP degreePlato degreesPlato",
  "ppm",
  "ppb",
  "bit",
  "B By byte",
  "kB kilobyte",
  "KiB kibibyte",
  "MB megabyte",
  "MiB mebibyte",
  "GB gigabyte",
  "GiB gibibyte",
];

/** Quotients in which the changes of both parts cancel out. */
const equalQuotients: readonly (readonly string[])[] = [
  ["mg/l", "g/m3", "μg/ml"],
  ["g/l", "kg/m3", "mg/ml"],
  ["kg/l", "t/m3", "g/ml"],
];

/** No longer text is a spelling of a known unit. */
const lengthMax = 40;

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
  const [left, right] = [partsOf(one), partsOf(other)];
  const wholes = [left.join("/"), right.join("/")];
  if (wholes[0] === wholes[1]) return "same";
  if (equalQuotients.some((equal) => wholes.every((each) => equal.includes(each)))) return "same";
  if (wholes.every(symbolOf)) return "different";
  if (left.length !== right.length || ![...left, ...right].every(symbolOf)) return "unknown";
  // Two changes in a quotient can cancel out, as in l/s and ml/ms.
  const changedCount = left.filter((part, index) => part !== right[index]).length;
  return changedCount === 1 ? "different" : "unknown";
}

/** The parts of a quotient such as `l/min`, each in its first spelling if it is known. */
function partsOf(unit: string): readonly string[] {
  // NFKC turns ℃ into °C, and m³ into m3. It would turn the look-alike º into a letter.
  const plain = unit
    .replaceAll("º", "°")
    .normalize("NFKC")
    .replace(/[\s_^]/g, "");
  return (symbolOf(plain) ?? plain).split("/").map((part) => symbolOf(part) ?? part);
}

/** The first spelling of each unit, by its other spellings and their plurals. */
let symbols: Map<string, string> | undefined;

function symbolOf(text: string): string | undefined {
  symbols ??= new Map(
    spellings.flatMap((entry) => {
      const names = entry.split(" ");
      const plurals = names.flatMap((name) => (name.length > 2 ? `${name}s` : []));
      return [...names, ...plurals].map((name) => [keyOf(name), names[0] ?? name] as const);
    }),
  );
  return symbols.get(keyOf(text));
}

function keyOf(spelling: string): string {
  return spelling.length > 3 ? spelling.toLowerCase().replace(/(met|lit)re/, "$1er") : spelling;
}
