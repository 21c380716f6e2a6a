/** Formats counts, sizes and durations for display, with about three digits and a fitting unit. */

/** Such as `0.25`, `12.5` or `1,200`. */
export function countText(count: number): string {
  const fractionDigits = count >= 99.95 ? 0 : count >= 0.995 || count === 0 ? 1 : 2;
  return count.toLocaleString("en", {
    minimumFractionDigits: fractionDigits,
    maximumFractionDigits: fractionDigits,
  });
}

/** Such as `12.5 kB`. */
export function bytesText(bytes: number): string {
  return inUnits(bytes, 1_000, ["B", "kB", "MB", "GB"]);
}

/** Such as `2.5 ms` or `12.0 s`. */
export function durationText(durationMs: number): string {
  return inUnits(durationMs, 1_000, ["ms", "s"]);
}

function inUnits(amount: number, step: number, units: readonly string[]): string {
  const [unit = "", ...larger] = units;
  if (amount < step || larger.length === 0) return `${countText(amount)} ${unit}`;
  return inUnits(amount / step, step, larger);
}
