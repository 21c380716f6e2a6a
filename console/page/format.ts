/** Numbers, times and sizes as the page writes them. */
const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const precise = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 4 });

/** `1,284`, `19.83`, `1.2e-7` */
export function formatNumber(value: number): string {
  const size = Math.abs(value);
  if (size !== 0 && (size < 1e-4 || size >= 1e12)) return value.toExponential(2);
  return (size >= 1000 ? whole : precise).format(value);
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

/** For SVG and options, where CSS cannot cut a text. */
export function shorten(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
}
