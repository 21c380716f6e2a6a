/** Escapes text so that it prints safely on one terminal line, or in any code page. */

/**
 * Control characters, which begin escape sequences; line ends; and invisible characters, some of which
 * reverse the order of the text.
 */
const unsafeCharacters = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Replaces each unsafe character with its JSON escape: a newline becomes `\u000a`. Inside JSON
 * strings, this does not change the value.
 */
export function onOneLine(text: string): string {
  return text.replace(unsafeCharacters, escaped);
}

/** Replaces each character outside ASCII with its JSON escape: `°` becomes `\u00b0`. */
export function inAscii(text: string): string {
  return text.replace(/\P{ASCII}/gu, escaped);
}

/** Escapes like JSON: a character beyond U+FFFF becomes two code units. */
function escaped(character: string): string {
  return character
    .split("")
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
    .join("");
}
