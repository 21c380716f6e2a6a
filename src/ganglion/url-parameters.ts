/** Reads the parameters of a URL. Each transport declares its parameters in a table. */

import { millisecondsOf } from "../util/text/duration.ts";
import { urlError } from "./url.ts";

/** Converts the text of one parameter. `refuse` throws a `UsageError` about the URL. */
export type Reader<Value> = (text: string, name: string, refuse: (why: string) => never) => Value;

/** The values that a table gives. */
export type ValuesOf<Table> = {
  readonly [Name in keyof Table]?: Table[Name] extends Reader<infer Value> ? Value : never;
};

/**
 * Parameters override the options that are passed with the URL, so an absent parameter is missing
 * from the result, not undefined.
 * @throws {UsageError} if a parameter is unknown, repeated or invalid.
 */
export function readParameters<Table extends Readonly<Record<string, Reader<unknown>>>>(
  url: string,
  query: URLSearchParams,
  table: Table,
): ValuesOf<Table> {
  const refuse = (why: string): never => {
    throw urlError(url, why);
  };
  const known = Object.keys(table);
  for (const name of query.keys()) {
    if (!known.includes(name))
      refuse(`its parameter ${name} is unknown; known: ${known.join(", ")}`);
    if (query.getAll(name).length > 1) refuse(`it has ${name} more than once`);
  }
  const entries = [...query].map(([name, text]) => [name, table[name]?.(text, name, refuse)]);
  // "as": each value comes from the reader with its name.
  return Object.fromEntries(entries) as ValuesOf<Table>;
}

/** Omits the options whose parameters are absent, so that they override nothing. */
export function withoutUndefined<Options extends object>(options: Options): Options {
  const entries = Object.entries(options).filter(([, value]) => value !== undefined);
  // "as": only optional members can be undefined.
  return Object.fromEntries(entries) as Options;
}

export const asText: Reader<string> = (text, name, refuse) =>
  text || refuse(`its ${name} is empty`);

export const asFile: Reader<string> = (text, name, refuse) =>
  text || refuse(`its ${name} names no file`);

export const asList: Reader<string[]> = (text) => text.split(",");

/** The ganglion checks the range. */
export const asNumber: Reader<number> = (text, name, refuse) =>
  /^\d{1,15}$/.test(text)
    ? Number(text)
    : refuse(`its ${name} is ${text || "empty"}; write a whole number, with digits only`);

export const asDuration: Reader<number> = (text, name, refuse) =>
  Math.round(millisecondsOf(text) ?? 0) ||
  refuse(`its ${name} is ${text || "empty"}; write a duration above 0, such as 90s, 10m or 2h`);

export const asFlag: Reader<boolean> = (text, name, refuse) =>
  flagIn(text) ?? refuse(`its ${name} is ${text}; write it without a value, or true or false`);

/** The rule for all flags. Undefined if the text does not follow it, or the parameter is absent. */
export function flagIn(text: string | null): boolean | undefined {
  if (text === "" || text === "true") return true;
  return text === "false" ? false : undefined;
}

/** The parameters of every transport. */
export const commonParameters: { segment: Reader<string>; echoGuardMs: Reader<number> } = {
  segment: (text, _name, refuse) => text || refuse("its segment has no name"),
  echoGuardMs: asNumber,
};
