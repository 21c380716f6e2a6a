/**
 * Helpers that turn parsed JSON, as `jsonOfValue` writes it, into the values of Avro and Cap'n Proto.
 * Parts that do not fit stay as they are, so that the codec names them in its error.
 */
import { bytesOfBase64 } from "../../util/text/base64.ts";

/** Converts each member of an object that has a type. */
export function withMembers<Type>(
  json: unknown,
  typeOf: (key: string) => Type | undefined,
  convert: (type: Type, member: unknown) => unknown,
): unknown {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  const members = Object.entries(json).map(([key, member]: [string, unknown]) => {
    const type = typeOf(key);
    return [key, type === undefined ? member : convert(type, member)];
  });
  return Object.fromEntries(members);
}

export function asBigint(json: unknown): unknown {
  return typeof json === "number" && Number.isInteger(json) ? BigInt(json) : json;
}

export function asFloat(json: unknown): unknown {
  const isName = json === "NaN" || json === "Infinity" || json === "-Infinity";
  return isName || typeof json === "bigint" ? Number(json) : json;
}

export function asBytes(json: unknown): unknown {
  return typeof json === "string" ? (bytesOfBase64(json) ?? json) : json;
}
