/** The ticks of the two axes of a plot. */
import {
  dayMs,
  formatDay,
  formatNumber,
  formatOffset,
  formatTimeOfDay,
  isSameDay,
} from "../../../src/server/console/format.ts";

export interface Tick {
  readonly value: number;
  readonly label: string;
}

/** One label would not show the scale. This overrides `countMax`. */
const countMin = 2;
const monthMs = 30 * dayMs;
const stepsMs = [
  ...[0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 3, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000),
  ...[1, 2, 3, 7, 14, 30, 60, 90, 180].map((days) => days * dayMs),
];

/** Round local times, also on a day of 23 or 25 hours. A label may have a second line. */
export function timeTicks(fromMs: number, toMs: number, countMax: number): Tick[] {
  const leastMs = (toMs - fromMs) / Math.max(countMin, countMax);
  const roomyMs =
    stepsMs.find((step) => step >= leastMs) ?? Math.ceil(leastMs / monthMs / 12) * 12 * monthMs;
  const stepMs =
    [...stepsMs.filter((step) => step < roomyMs), roomyMs].findLast(
      (step) => roundTimes(fromMs, toMs, step).length >= countMin,
    ) ?? roomyMs;
  const precision = stepMs < 1000 ? "ms" : stepMs < 60_000 ? "seconds" : "minutes";
  const isToday = isSameDay(fromMs, Date.now()) && isSameDay(toMs, Date.now());
  return roundTimes(fromMs, toMs, stepMs).map((value, index, all) => {
    const [weekday, month, day, year] = new Date(value).toDateString().split(" ");
    if (stepMs >= monthMs) return { value, label: `${month}\n${year}` };
    if (stepMs >= dayMs) {
      const isThisYear = year === String(new Date().getFullYear());
      return { value, label: `${month} ${Number(day)}\n${isThisYear ? weekday : year}` };
    }
    const before = all[index - 1];
    const isNewDay = before === undefined ? !isToday : !isSameDay(before, value);
    const isNewOffset = formatOffset(before ?? value) !== formatOffset(value);
    const below = isNewDay
      ? `\n${formatDay(value)}`
      : isNewOffset
        ? `\n${formatOffset(value)}`
        : "";
    return { value, label: `${formatTimeOfDay(value, precision)}${below}` };
  });
}

function roundTimes(fromMs: number, toMs: number, stepMs: number): number[] {
  const from = new Date(fromMs);
  const [year, month, day] = [from.getFullYear(), from.getMonth(), from.getDate()];
  // Each UTC offset is a multiple of 15 minutes.
  const unitMs = Math.min(stepMs, 900_000);
  const candidate = (index: number): Date => {
    if (stepMs >= monthMs) return new Date(year, (index * stepMs) / monthMs);
    if (stepMs >= dayMs) return new Date(year, month, day + index);
    return new Date((Math.floor(fromMs / unitMs) + index) * unitMs);
  };
  const times: number[] = [];
  for (let index = 0, date = candidate(0); date.getTime() <= toMs; date = candidate(++index)) {
    // Counted from a Monday, so that weeks begin on one.
    const localMs = date.getTime() - date.getTimezoneOffset() * 60_000 - 4 * dayMs;
    // Where the clocks skip midnight, a day begins at 01:00.
    const roundedMs = stepMs >= dayMs ? Math.floor(localMs / dayMs) * dayMs : localMs;
    const isRound = stepMs >= monthMs || roundedMs % stepMs === 0;
    if (isRound && date.getTime() >= fromMs) times.push(date.getTime());
  }
  return times;
}

/** Multiples of 1, 2 or 5 times a power of ten. */
export function valueTicks(low: number, high: number, countMax: number): Tick[] {
  const least = (high - low) / Math.max(3, countMax);
  const power = 10 ** Math.floor(Math.log10(least));
  const countOf = (step: number): number => Math.floor(high / step) - Math.ceil(low / step) + 1;
  const steps = [1, 2, 5, 10]
    .map((factor) => factor * power)
    .filter((step) => countOf(step) >= countMin);
  const step = steps.find((each) => each >= least) ?? steps.at(-1) ?? power;
  const first = Math.ceil(low / step);
  return Array.from({ length: countOf(step) }, (_, index) => {
    const value = Number(((first + index) * step).toPrecision(14));
    return { value, label: formatNumber(value, step) };
  });
}
