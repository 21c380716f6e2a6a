/** The headers of a kept value: `Plexo-Key: tank%201` and `Plexo-Stale-After-Ms: 5000`. */

export const keyHeaderName = "Plexo-Key";
export const staleAfterHeaderName = "Plexo-Stale-After-Ms";

/** See `Impulse.key`. */
const keyLengthMax = 256;

/** Percent-encodes a key. A lone surrogate becomes U+FFFD, as on other transports. */
export function keyText(key: string): string {
  return encodeURIComponent(key.replace(/\p{Surrogate}/gu, "\uFFFD"));
}

/** Undefined if there is no text, if it is not percent-encoded UTF-8, or if the key is too long. */
export function keyFrom(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  try {
    const key = decodeURIComponent(text);
    return key.length <= keyLengthMax ? key : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined unless the text is a positive integer. */
export function staleAfterFrom(text: string): number | undefined {
  const staleAfterMs = /^[1-9]\d*$/.test(text) ? Number(text) : Number.NaN;
  return Number.isSafeInteger(staleAfterMs) ? staleAfterMs : undefined;
}
