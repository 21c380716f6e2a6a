/**
 * Z85, the text encoding of CURVE keys: five characters for four bytes, without quotes or spaces.
 *
 * Source: RFC 32 (Z85).
 */
import { readUint32, writeUint32 } from "../big-endian.ts";

const characters =
  "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
const groupLength = 5;

/** @param bytes The length must be a multiple of four. */
export function encodeZ85(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += 4) {
    let word = readUint32(bytes, at);
    let group = "";
    for (let index = 0; index < groupLength; index++) {
      group = characters.charAt(word % characters.length) + group;
      word = Math.floor(word / characters.length);
    }
    text += group;
  }
  return text;
}

/** @returns undefined if the text is not Z85. */
export function decodeZ85(text: string): Uint8Array | undefined {
  if (text.length % groupLength !== 0) return undefined;
  const bytes = new Uint8Array((text.length / groupLength) * 4);
  for (let at = 0; at < text.length; at += groupLength) {
    let word = 0;
    for (const character of text.slice(at, at + groupLength)) {
      const digit = characters.indexOf(character);
      if (digit < 0) return undefined;
      word = word * characters.length + digit;
    }
    if (word > 0xffff_ffff) return undefined;
    writeUint32(bytes, (at / groupLength) * 4, word);
  }
  return bytes;
}
