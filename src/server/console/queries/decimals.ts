/** Writes the values of a series with the same decimals, so that 12.0 follows 11.9. */
import { formatDecimals, formatNumber, isShortNumber } from "../format.ts";
import type { Series } from "../history/series.ts";

interface Precision {
  /** The most decimals of a number that its sender has rounded. */
  sentDecimals: number;
  /** The largest size of a number that its sender has not rounded; 0 if there was none. */
  unroundedSize: number;
}

/** So many past values decide the decimals of a series that is shown for the first time. */
const sampleCount = 16;
const precisions = new WeakMap<Series, Precision>();

export function steadyTextOf(value: number, series: Series): string {
  const precision = precisions.get(series) ?? sample(series);
  precisions.set(series, precision);
  if (!isOrdinary(value)) return formatNumber(value);
  widen(precision, value);
  const { sentDecimals, unroundedSize } = precision;
  if (unroundedSize === 0) return formatDecimals(value, sentDecimals);
  // Four digits of the largest value, but an outlier must not cost the others all their decimals.
  const decimals = Math.max(2, 3 - Math.floor(Math.log10(unroundedSize)));
  const wouldVanish = value !== 0 && Math.abs(value) < 10 ** -decimals;
  return wouldVanish ? formatNumber(value) : formatDecimals(value, decimals);
}

function sample(series: Series): Precision {
  const precision = { sentDecimals: 0, unroundedSize: 0 };
  let point = series.at(Infinity);
  for (let count = 0; point !== undefined && count < sampleCount; count += 1) {
    if (isOrdinary(point.value)) widen(precision, point.value);
    point = series.at(point.timeMs - 1);
  }
  return precision;
}

function widen(precision: Precision, value: number): void {
  if (Number.isInteger(value)) return;
  if (isShortNumber(value)) {
    const [, fraction = ""] = String(value).split(".");
    precision.sentDecimals = Math.max(precision.sentDecimals, fraction.length);
  } else precision.unroundedSize = Math.max(precision.unroundedSize, Math.abs(value));
}

/** False if a number is too small or too large for fixed decimals. */
function isOrdinary(value: number): boolean {
  return value === 0 || (Math.abs(value) >= 1e-4 && Math.abs(value) < 1e9);
}
