/** The known units, with their spellings and sizes. */

export interface Unit {
  /** What the unit measures, apart from time: `energy` for both J and W. */
  readonly quantity: string;
  /** The exponent of time: 1 for s, and -1 for W. */
  readonly timePower: number;
  /** Comparable between units with the same `quantity` and `timePower`. */
  readonly size: number;
}

/** A unit lists only its usual prefixes, because `ML` is more often a misspelled ml than a megalitre. */
type Row = readonly [size: number, symbols: string, names?: string, prefixes?: string];

const prefixes: readonly (readonly [symbol: string, name: string, factor: number])[] = [
  ["n", "nano", 1e-9],
  ["μ", "micro", 1e-6],
  ["u", "micro", 1e-6],
  ["m", "milli", 1e-3],
  ["c", "centi", 1e-2],
  ["d", "deci", 1e-1],
  ["h", "hecto", 1e2],
  ["k", "kilo", 1e3],
  ["M", "mega", 1e6],
  ["G", "giga", 1e9],
  ["Ki", "kibi", 2 ** 10],
  ["Mi", "mebi", 2 ** 20],
  ["Gi", "gibi", 2 ** 30],
];

/** Gallons and barrels have several sizes. None equals another unit here, so one stands for all. */
const gallon = 3.785411784;
const barrel = 42 * gallon;

// biome-ignore format: a table
const quantities: readonly (readonly [quantity: string, timePower: number, ...rows: Row[]])[] = [
  ["celsius", 0, [1, "°C C °c degC Cel", "celsius degreeCelsius degreesCelsius degreeC degreesC"]],
  ["fahrenheit", 0, [1, "°F F °f degF [degF]", "fahrenheit degreeFahrenheit degreesFahrenheit degreeF degreesF"]],
  ["kelvin", 0, [1, "K °K degK", "kelvin"]],
  ["plato", 0, [1, "°P °Plato degP", "Plato degreePlato degreesPlato"]],
  ["angle", 0, [1, "° deg", "degree"], [180 / Math.PI, "rad", "radian", "m"]],
  ["", 0, [1, "1"]],
  ["", 1,
    [1, "s sec", "second", "n μ u m"], [1e-3, "millis"], [60, "min", "minute"],
    [3_600, "h hr hrs", "hour"], [86_400, "d", "day"], [604_800, "wk", "week"]],
  ["", -1, [1, "Hz hz", "hertz", "k M G"], [1 / 60, "rpm RPM"]],
  ["length", 0,
    [1, "m", "meter", "n μ u m c d k"], [0.0254, "in", "inch inches"], [0.3048, "ft", "foot feet"],
    [0.9144, "yd", "yard"], [1_609.344, "mi", "mile"]],
  ["length", -1, [1, "mps"], [1 / 3.6, "kph kmh"], [0.44704, "mph"], [1_852 / 3_600, "kn", "knot"]],
  ["area", 0,
    [1e-6, "mm2"], [1e-4, "cm2"], [1, "m2", "squareMeter"], [1e4, "ha", "hectare"], [1e6, "km2"],
    [0.3048 ** 2, "ft2"]],
  ["volume", 0,
    [1, "l L", "liter", "μ u m c d h k"], [1e-3, "cm3"], [1, "dm3"], [1e3, "m3", "cubicMeter"],
    [3.048 ** 3, "ft3"], [gallon, "gal", "gallon"], [barrel, "bbl", "barrel"]],
  ["volume", -1, [1 / 60, "lpm LPM"], [1 / 3_600, "lph"], [gallon / 60, "gpm GPM"], [gallon / 3_600, "gph"]],
  ["mass", 0,
    [1, "g", "gram", "n μ u m k"], [1e3, "Kg KG"], [1e6, "t", "tonne"],
    [28.349523125, "oz", "ounce"], [453.59237, "lb lbs", "pound"]],
  ["pressure", 0,
    [1, "Pa", "pascal", "h k M"], [1e5, "bar Bar", "bar", "m c"], [6_894.757, "psi PSI"],
    [101_325, "atm"], [133.322, "mmHg"], [3_386.389, "inHg"]],
  ["force", 0, [1, "N", "newton", "m k"]],
  ["voltage", 0, [1, "V", "volt", "μ u m k"]],
  ["charge", 0, [3_600, "Ah", "ampHour ampereHour", "μ u m k"]],
  ["charge", -1, [1, "A", "amp ampere", "n μ u m k"]],
  ["resistance", 0, [1, "Ω", "ohm Ohm", "m k M"]],
  ["energy", 0, [1, "J Ws", "joule", "k M G"], [3_600, "Wh", "wattHour", "m k M G"], [3.6e6, "kwh KWh"]],
  ["energy", -1, [1, "W", "watt", "μ u m k M G"], [1e3, "kw KW"]],
  ["substance", 0, [1, "mol", "mole", "n μ u m"]],
  ["illuminance", 0, [1, "lx", "lux", "k"]],
  ["ratio", 0, [1e-2, "% pct %RH", "percent"], [1e-3, "‰", "permille"], [1e-6, "ppm"], [1e-9, "ppb"]],
  ["data", 0, [1, "bit", "bit", "k M G"], [8, "B By", "byte", "k M G Ki Mi Gi"]],
];

let units: ReadonlyMap<string, Unit> | undefined;

/** Case matters only in spellings of up to three letters. Longer ones may be plurals. */
export function unitNamed(spelling: string): Unit | undefined {
  units ??= new Map(
    quantities.flatMap(([quantity, timePower, ...rows]) =>
      rows.flatMap(spellingsOf).flatMap(([text, size]) => {
        const forms = text.length > 2 ? [text, `${text}s`] : [text];
        return forms.map((form) => [keyOf(form), { quantity, timePower, size }] as const);
      }),
    ),
  );
  return units.get(keyOf(spelling));
}

function spellingsOf([size, symbols, names, usual]: Row): (readonly [string, number])[] {
  const used = prefixes.filter(([symbol]) => usual?.split(" ").includes(symbol));
  return [["", "", 1] as const, ...used].flatMap(([symbol, name, factor]) => {
    const short = symbols.split(" ").map((each) => symbol + each);
    const long = names?.split(" ").map((each) => name + each) ?? [];
    return [...short, ...long].map((text) => [text, size * factor] as const);
  });
}

function keyOf(spelling: string): string {
  return spelling.length > 3 ? spelling.toLowerCase().replace(/(met|lit)re/, "$1er") : spelling;
}
