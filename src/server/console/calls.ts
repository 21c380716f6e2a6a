/** Validates the calls of the API, and runs them. */

import { Rejection } from "../catalog/rejection.ts";
import type {
  Api,
  Call,
  Commands,
  DownloadRequest,
  Input,
  Output,
  RecordCommands,
  Result,
} from "./api.ts";
import { isObject } from "./history/schema-hints.ts";

export type Handlers<Names extends keyof Api = keyof Api> = {
  readonly [Name in Names]: (input: Input<Name>) => Output<Name> | Promise<Output<Name>>;
};

interface Check {
  readonly expected: string;
  readonly holds: (value: unknown) => boolean;
}
type Checks = Readonly<Record<string, Check>>;

const text = (lengthMax: number): Check => ({
  expected: `a string of at most ${lengthMax} characters`,
  holds: (value) => typeof value === "string" && value.length <= lengthMax,
});
const count = (max: number): Check => ({
  expected: `a whole number from 1 to ${max}`,
  holds: (value) => Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max,
});
const optional = ({ expected, holds }: Check): Check => ({
  expected,
  holds: (value) => value === undefined || holds(value),
});

const name = text(65_536);
const json = text(1024 * 1024);
const milliseconds = optional({
  expected: "a number of milliseconds that is not negative",
  holds: (value) => typeof value === "number" && value >= 0 && value <= Number.MAX_SAFE_INTEGER,
});
const row = { topic: name, key: optional(name) };
export const rowsMax = 200;
const rows: Check = {
  expected: `an array of at most ${rowsMax} objects with a topic and an optional key`,
  holds: (value) =>
    Array.isArray(value) &&
    value.length <= rowsMax &&
    value.every((each) => problemOf(each, row) === undefined),
};

/** The compiler ensures that every member of every input has a check. */
const inputChecks: { readonly [Name in keyof Api]: Record<keyof Input<Name>, Check> } = {
  status: {},
  tree: { search: text(1_000), version: optional(text(2_000)) },
  overview: {
    search: text(1_000),
    onlyProblems: optional({ expected: "a boolean", holds: (value) => typeof value === "boolean" }),
    limit: count(500),
    selected: rows,
  },
  rows: { atMs: milliseconds, rows },
  type: { ...row, atMs: milliseconds },
  values: {
    ...row,
    field: optional(name),
    by: optional(name),
    atMs: milliseconds,
    limit: count(1_000),
  },
  plot: {
    ...row,
    field: name,
    by: optional(name),
    toMs: milliseconds,
    spanMs: milliseconds,
    bucketCount: count(10_000),
  },
  messages: { ...row, atMs: milliseconds, limit: count(1_000) },
  graph: { atMs: milliseconds, topic: optional(name) },
  why: { topic: name },
  timeline: { bucketCount: count(10_000) },
  code: { topic: optional(name) },
  check: { topic: name, json },
  send: { ...row, json, schema: optional(json) },
  withdraw: row,
  remove: { stale: rows, settings: rows },
  ask: { topic: name, json },
  startRecording: {},
  stopRecording: {},
};

const namedFields = (more: Checks): Check =>
  optional({
    expected: `an array of 1 to ${rowsMax} objects with a topic, a field, a name and an optional key`,
    holds: (value) =>
      Array.isArray(value) &&
      count(rowsMax).holds(value.length) &&
      value.every((each) => problemOf(each, { ...row, field: name, name, ...more }) === undefined),
  });

const downloadChecks: Record<keyof DownloadRequest, Check> = {
  format: {
    expected: "mcap, xlsx or csv",
    holds: (value) => value === "mcap" || value === "xlsx" || value === "csv",
  },
  topic: optional(name),
  columns: namedFields({}),
  lines: namedFields({ by: optional(name) }),
  timeZone: optional({ expected: "a time zone such as Europe/Berlin", holds: isTimeZone }),
  toMs: milliseconds,
  spanMs: milliseconds,
};

/** Why `request` is no `DownloadRequest`; undefined if it is one. */
export function downloadProblemOf(request: unknown): string | undefined {
  const needsTopic =
    isObject(request) &&
    request["format"] !== "mcap" &&
    request["columns"] === undefined &&
    request["lines"] === undefined;
  return problemOf(request, needsTopic ? { ...downloadChecks, topic: name } : downloadChecks);
}

/** Commands that all fail with `reason`. */
export function refusedCommands(reason: string): Handlers<keyof Commands> {
  const refuse = refusal(reason);
  return { check: refuse, send: refuse, withdraw: refuse, remove: refuse, ask: refuse };
}

export function refusedRecordCommands(reason: string): Handlers<keyof RecordCommands> {
  return { startRecording: refusal(reason), stopRecording: refusal(reason) };
}

function refusal(reason: string): () => never {
  return () => {
    throw new Error(reason);
  };
}

/** Never rejects: an invalid or failed call has an error as its result. */
export async function runCall(handlers: Handlers, call: unknown): Promise<Result> {
  const { name: given, input } = isObject(call) ? call : {};
  if (typeof given !== "string" || !Object.hasOwn(inputChecks, given)) {
    return { error: `the name of a call must be one of: ${Object.keys(inputChecks).join(", ")}` };
  }
  // "as": the name is a key of the table, and the table checks the input.
  const callName = given as Call["name"];
  const problem = problemOf(input, inputChecks[callName]);
  if (problem !== undefined) return { error: `${callName}: ${problem}` };
  try {
    return { output: await handlers[callName](input as never) };
  } catch (error) {
    if (error instanceof Rejection && error.errors !== undefined)
      return { error: error.message, refusedFields: error.errors };
    return { error: error instanceof Error ? error.message : String(error) };
  }
}

function problemOf(input: unknown, checks: Checks): string | undefined {
  if (!isObject(input)) return "the input must be an object";
  const unknown = Object.keys(input).find((member) => !Object.hasOwn(checks, member));
  if (unknown !== undefined) return `the input has an unknown member ${unknown.slice(0, 100)}`;
  const failed = Object.entries(checks).find(([member, { holds }]) => !holds(input[member]));
  return failed && `${failed[0]} must be ${failed[1].expected}`;
}

function isTimeZone(value: unknown): boolean {
  try {
    return typeof value === "string" && Boolean(new Intl.DateTimeFormat("en", { timeZone: value }));
  } catch {
    return false;
  }
}
