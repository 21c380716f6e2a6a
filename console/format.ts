/** Numbers, times, sizes and texts as the console writes them, in the page and in its server. */
const english = (options: Intl.NumberFormatOptions) => new Intl.NumberFormat("en-US", options);
const whole = english({ maximumFractionDigits: 0 });
const tenths = english({ maximumFractionDigits: 1 });
const precise = english({ maximumSignificantDigits: 4 });
const rough = english({ maximumSignificantDigits: 2 });

/** `1,284`, `19.83`, `1.2e-7` */
export function formatNumber(value: number): string {
  return formatWith(value, whole, 1e12);
}

/** A value in the summary of a message, which has room for more digits: `1,284.5`. */
export function formatReading(value: number): string {
  // Adding 0 turns -0 into 0.
  return formatWith(value + 0, tenths, 1e15);
}

function formatWith(value: number, large: Intl.NumberFormat, exponentFrom: number): string {
  const size = Math.abs(value);
  if (size !== 0 && (size < 1e-4 || size >= exponentFrom)) return value.toExponential(2);
  return (size >= 1000 ? large : precise).format(value);
}

/** `6.0`, `1,284` */
export function formatRate(perSecond: number): string {
  return perSecond < 99.95 ? perSecond.toFixed(1) : whole.format(perSecond);
}

/** `41 B`, `2.1 kB` */
export function formatBytes(byteCount: number): string {
  if (byteCount < 999.5) return `${Math.round(byteCount)} B`;
  if (byteCount < 999_950) return `${(byteCount / 1e3).toFixed(1)} kB`;
  if (byteCount >= 999_950_000) return `${(byteCount / 1e9).toFixed(2)} GB`;
  return `${(byteCount / 1e6).toFixed(1)} MB`;
}

/** For the summary of a message: `41 B`, `2 kB`, `35 kB`. */
export function formatRoughBytes(byteCount: number): string {
  if (byteCount < 1000) return formatBytes(byteCount);
  const [size, unit] = byteCount < 1e6 ? [byteCount / 1e3, "kB"] : [byteCount / 1e6, "MB"];
  return `${size < 10 ? rough.format(size) : Math.round(size)} ${unit}`;
}

/** `12 s`, `3 min`, `2 h` */
export function formatDuration(durationMs: number): string {
  const seconds = Math.max(0, Math.floor(durationMs / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} days`;
}

/** `just now`, `3 min ago` */
export function formatAge(ageMs: number): string {
  return ageMs < 3000 ? "just now" : `${formatDuration(ageMs)} ago`;
}

/** `14:35:00` in local time. */
export function formatClock(
  timeMs: number,
  precision: "minutes" | "seconds" | "ms" = "seconds",
): string {
  const date = new Date(timeMs);
  const text = date.toTimeString().slice(0, precision === "minutes" ? 5 : 8);
  return precision === "ms" ? `${text}.${String(date.getMilliseconds()).padStart(3, "0")}` : text;
}

/** `Dec 21, 2026` in local time. */
export function formatDate(timeMs: number): string {
  return new Date(timeMs).toLocaleDateString("en-US", { dateStyle: "medium" });
}

/** `1 key`, `4 keys` */
export function formatCount(count: number, noun: string): string {
  return `${whole.format(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Keeps the first `count` characters, and adds an ellipsis if there are more. */
export function clip(text: string, count: number): string {
  return text.length <= count ? text : `${text.slice(0, count)}…`;
}

/** Like `clip`, but the ellipsis counts too. For SVG and options, where CSS cannot cut a text. */
export function shorten(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : clip(text, lengthMax - 1);
}

/** Returns one line of limited length. */
export function formatLine(text: string): string {
  return clip(text, 120).replaceAll(/\s+/g, " ");
}
