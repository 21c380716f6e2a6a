/** Short texts for numbers, sizes and lists. */

const formats = {
  small: new Intl.NumberFormat("en-US", { maximumSignificantDigits: 4 }),
  large: new Intl.NumberFormat("en-US", { maximumFractionDigits: 1 }),
  size: new Intl.NumberFormat("en-US", { maximumSignificantDigits: 2 }),
};
const textLengthMax = 120;

export function formatNumber(value: number): string {
  const size = Math.abs(value);
  if (size === 0) return "0";
  if (size >= 1e15 || size < 1e-4) return value.toExponential(2);
  return (size < 1000 ? formats.small : formats.large).format(value);
}

export function formatBytes(count: number): string {
  if (count < 1000) return `${count} B`;
  const [divisor, unit] = count < 1e6 ? [1e3, "kB"] : [1e6, "MB"];
  const size = count / divisor;
  return `${size < 10 ? formats.size.format(size) : Math.round(size)} ${unit}`;
}

export function formatCount(count: number, noun: string): string {
  return `${formatNumber(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Returns one line of limited length. */
export function shorten(text: string): string {
  const line = text.slice(0, textLengthMax).replaceAll(/\s+/g, " ");
  return text.length > textLengthMax ? `${line}…` : line;
}
