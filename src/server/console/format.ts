/** Numbers, times, sizes and texts as the console writes them, in the page and in its server. */
export const hourMs = 3_600_000;
export const dayMs: number = 24 * hourMs;
/** The plot of a type that has just begun is this long. */
export const plotMsMin = 10_000;

const english = (options: Intl.NumberFormatOptions) => new Intl.NumberFormat("en-US", options);
const whole = english({ maximumFractionDigits: 0 });
const exact = english({ maximumSignificantDigits: 17 });
const rough = english({ maximumSignificantDigits: 2 });

/**
 * `1,013.25`, `48.137154`, `2.5e-11`. A number of up to nine digits is written as it was sent. A longer one is
 * rounded to four digits, or to more if that is needed to tell apart values within `spread`.
 */
export function formatNumber(value: number, spread = Infinity): string {
  const size = Math.abs(value);
  if (size === 0 || !Number.isFinite(size)) return String(value);
  const hasExponent = size < 1e-4 || size >= 1e15;
  const needed = Math.max(hasExponent ? 0 : Math.log10(size) + 1, Math.log10(size / spread) + 2, 4);
  const rounded = isShortNumber(value)
    ? value
    : Number(value.toPrecision(Math.min(17, Math.ceil(needed))));
  return hasExponent ? rounded.toExponential() : exact.format(rounded);
}

/** Whether a number has at most nine digits. */
export function isShortNumber(value: number): boolean {
  return Number(value.toPrecision(9)) === value;
}

/** `1,013.20` */
export function formatDecimals(value: number, count: number): string {
  return value.toFixed(count).replace(/\d+/, (digits) => whole.format(Number(digits)));
}

/** `0.017`, `6.0`, `1,284` */
export function formatRate(perSecond: number): string {
  if (perSecond > 0 && perSecond < 0.1) return rough.format(perSecond);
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

type Precision = "minutes" | "seconds" | "ms";

/** `14:35:00` in local time. Only for a place that shows the date too. */
export function formatTimeOfDay(timeMs: number, precision: Precision = "seconds"): string {
  const date = new Date(timeMs);
  const text = date.toTimeString().slice(0, precision === "minutes" ? 5 : 8);
  return precision === "ms" ? `${text}.${String(date.getMilliseconds()).padStart(3, "0")}` : text;
}

/** `14:35:00` today, and else `Dec 21, 14:35:00`. The hour that clocks repeat has its UTC offset. */
export function formatClock(
  timeMs: number,
  precision: Precision = "seconds",
  isDated = !isSameDay(timeMs, Date.now()),
): string {
  const time = formatTimeOfDay(timeMs, precision);
  const isRepeated = [-hourMs, hourMs].some(
    (byMs) => formatTimeOfDay(timeMs + byMs, precision) === time,
  );
  return `${isDated ? `${formatDay(timeMs)}, ` : ""}${time}${isRepeated ? ` ${formatOffset(timeMs)}` : ""}`;
}

/** `UTC+2`, `UTC-3:30` */
export function formatOffset(timeMs: number): string {
  const [, sign, hours, minutes] = /([+-])(\d\d)(\d\d)/.exec(new Date(timeMs).toTimeString()) ?? [];
  return `UTC${sign}${Number(hours)}${minutes === "00" ? "" : `:${minutes}`}`;
}

export function isSameDay(oneMs: number, otherMs: number): boolean {
  return new Date(oneMs).toDateString() === new Date(otherMs).toDateString();
}

/** `Dec 21`, with the year unless it is the present one. */
export function formatDay(timeMs: number): string {
  return formatDate(timeMs).replace(`, ${new Date().getFullYear()}`, "");
}

/** `Dec 21, 2026` in local time. */
export function formatDate(timeMs: number): string {
  const [, month, day, year] = new Date(timeMs).toDateString().split(" ");
  return `${month} ${Number(day)}, ${year}`;
}

/** `1 key`, `4 keys` */
export function formatCount(count: number, noun: string): string {
  return `${whole.format(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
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

/** Replaces the ISO 8601 times in a text. */
export function withLocalTimes(text: string): string {
  const utcTime = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g;
  return text.replace(utcTime, (time) => formatClock(Date.parse(time)));
}
