/**
 * Names the key-value bucket of a stream, and the entries in it.
 *
 * ```
 * stream BREWERY, topic dev.brewery.SetPoint.json, key "tank 1"
 * bucket plexo_BREWERY, entry dev.brewery.SetPoint.json.tank=201
 * ```
 *
 * A key is always the last token, so one wildcard matches the keys of exactly one topic. Source:
 * NATS ADR-8, "JetStream based Key-Value Stores": a bucket name has letters, digits, `-` and `_`; a
 * token of a key may also have `/` and `=`.
 */
import { fnv1a } from "./hash.ts";
import { encodeUtf8 } from "./utf8.ts";

/**
 * The longest name of an entry, without `siteSuffix`. A server closes the connection at a protocol line of more than
 * 4,096 bytes, and that line also contains the bucket and the reply subject.
 */
export const entryNameLengthMax = 3_000;

/** The name of the bucket's stream becomes a file name, so it must stay well below 255 bytes. */
const readableLengthMax = 128;
const emptyToken = "=";

/** Follows the token of a key in the name of a record. No token ends with it, because `=` becomes `=3D`. */
export const siteSuffix = "=site";

export function bucketNameOf(stream: string): string {
  const readable = stream.replace(/[^-\w]/g, "_").slice(0, readableLengthMax);
  if (readable === stream) return `plexo_${stream}`;
  return `plexo_${readable}_${fnv1a(encodeUtf8(stream)).toString(16).padStart(8, "0")}`;
}

/** The part of an entry's name before its key. @param subject The topic with its prefix. */
export function entryPrefixOf(subject: string): string {
  return `${subject.split(".").map(tokenOf).join(".")}.`;
}

/**
 * The part of a schema's entry name before its id. No topic begins with that token, so these entries
 * are never taken for values.
 */
export function schemaPrefixOf(prefix: string | undefined, topic: string): string {
  return `${prefix === undefined ? "" : entryPrefixOf(prefix)}=schema.${entryPrefixOf(topic)}`;
}

/**
 * Encodes any string as one token. Other characters than letters, digits, `-`, `_` and `/` become
 * `=XX` for each UTF-8 byte. A lone surrogate, which has no UTF-8, becomes `=uXXXX`.
 */
export function tokenOf(text: string): string {
  if (text === "") return emptyToken;
  return text.replace(/[^-\w/]/gu, (character) => {
    if (/\p{Surrogate}/u.test(character)) return `=u${hexOf(character.charCodeAt(0))}`;
    return Array.from(encodeUtf8(character), (byte) => `=${hexOf(byte)}`).join("");
  });
}

/** The inverse of `tokenOf`; undefined for a token that `tokenOf` never returns. */
export function textOfToken(token: string): string | undefined {
  if (token === emptyToken) return "";
  try {
    const text = token.replace(/=u([\dA-F]{4})|(?:=[\dA-F]{2})+/g, (bytes, unit?: string) =>
      unit === undefined
        ? decodeURIComponent(bytes.replaceAll("=", "%"))
        : String.fromCharCode(Number.parseInt(unit, 16)),
    );
    // Two spellings of one key would be two entries, and a deletion would remove only one.
    return tokenOf(text) === token ? text : undefined;
  } catch {
    return undefined;
  }
}

function hexOf(value: number): string {
  return value.toString(16).toUpperCase().padStart(2, "0");
}
