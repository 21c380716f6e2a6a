/** The scalar shapes, and the values that each accepts. */

import { describe } from "../../util/text/describe-value.ts";
import { isDay } from "../data/day.ts";
import { isDate, isUint8Array } from "./built-ins.ts";

/** The TypeScript type of each scalar. docs/protocols/codecs.md lists the Python types. */
export interface Scalars {
  readonly string: string;
  /** In lower case with hyphens, as `crypto.randomUUID()` gives it. */
  readonly uuid: `${string}-${string}-${string}-${string}-${string}`;
  /** Any number; in Python an int if it is whole, else a float. */
  readonly number: number;
  /** A whole number up to 2^53. */
  readonly integer: number;
  /** Any number; in Python always a float. */
  readonly float: number;
  /** A whole number of any size. */
  readonly bigint: bigint;
  readonly boolean: boolean;
  readonly bytes: Uint8Array;
  /** An instant; in Python a datetime with a time zone. */
  readonly date: Date;
  /** A day of the calendar, "2026-12-18"; in Python a date. */
  readonly day: string;
  /** Any data. Instances of classes in it are not distinguished from plain objects. */
  readonly any: unknown;
}

/** The name of a scalar. */
export type ScalarName = keyof Scalars;

interface Kind {
  readonly takes: (value: unknown) => boolean;
  /** For the error: "5 is not …". */
  readonly words: string;
}

const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
const isNumber = (value: unknown): boolean => typeof value === "number";

const kinds: Readonly<Record<ScalarName, Kind>> = {
  string: { takes: (value) => typeof value === "string", words: "text" },
  uuid: {
    takes: (value) => typeof value === "string" && uuid.test(value),
    words: "a UUID in lower case with hyphens",
  },
  number: { takes: isNumber, words: "a number" },
  integer: { takes: Number.isSafeInteger, words: "a whole number up to 2^53" },
  float: { takes: isNumber, words: "a number" },
  bigint: { takes: (value) => typeof value === "bigint", words: "a bigint" },
  boolean: { takes: (value) => typeof value === "boolean", words: "true or false" },
  bytes: { takes: isUint8Array, words: "a Uint8Array" },
  date: {
    takes: (value) => isDate(value) && !Number.isNaN(value.getTime()),
    words: "a valid Date",
  },
  day: { takes: isDay, words: "a day such as 2026-12-18" },
  any: { takes: () => true, words: "anything" },
};

// "as": `Object.keys` loses the key type.
export const scalarNames = Object.keys(kinds) as readonly ScalarName[];

/** Why `value` is not such a scalar; undefined if it is one. */
export function scalarFault(name: ScalarName, value: unknown): string | undefined {
  const { takes, words } = kinds[name];
  return takes(value) ? undefined : `${describe(value)} is not ${words}`;
}
