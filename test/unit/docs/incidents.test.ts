/** Compares the table in docs/protocols/incidents.md with the types, the reports and the rate limiter. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Incident } from "../../../src/core/incident.ts";
import { Incidents } from "../../../src/ganglion/incidents.ts";

const rows = readFileSync("docs/protocols/incidents.md", "utf8")
  .split("\n")
  .filter((line) => line.startsWith("| `"))
  .map((line) => {
    const [names = "", cause, remedy, limit] = line.slice(2, -2).split(" | ");
    const [kind = "", code] = names.replaceAll("`", "").split(" ");
    return { name: nameOf(kind, code), kind, code, cause, remedy, limit };
  });

const typesFile = join("src", "core", "incident.ts");
const types = readFileSync(typesFile, "utf8");
const functionsStart = types.indexOf("\nconst explanations");
const kinds = [...types.matchAll(/readonly kind:([^;]+);/g)].flatMap(([, union]) => wordsIn(union));
const codes = wordsIn(/type IncidentCode =([^;]+);/.exec(types)?.[1]);

/** These read incidents, and report none. */
const readers = /^src.(cli|testing)\b|\bwhy\b|trouble-log|incident-rate-limiter|incident-text/;
const sources = readdirSync("src", { encoding: "utf8", recursive: true })
  .map((path) => join("src", path))
  .filter((path) => /(?<!\.test)\.ts$/.test(path) && !readers.test(path))
  .map((path) => (path === typesFile ? types.slice(functionsStart) : readFileSync(path, "utf8")));

function nameOf(kind: string, code: string | undefined): string {
  return code === undefined ? kind : `${kind} ${code}`;
}

function wordsIn(source = ""): string[] {
  return [...source.matchAll(/"([a-z-]+)"/g)].map(([, word = ""]) => word);
}

/** The names of the incidents that a file creates with a literal kind. */
function reportsIn(source: string): string[] {
  const literals = [...source.matchAll(/\bkind: "([a-z-]+)",\s*(code\b[^,]*)?/g)];
  const failures = [...source.matchAll(/\bfailureIncident\(\s*"([a-z-]+)",([^;]*);/g)];
  return [...literals, ...failures].flatMap(([, kind = "", rest]) => {
    if (!kinds.includes(kind)) return [];
    const expression = rest === "code" ? /const code = [^;]*/.exec(source)?.[0] : rest;
    const given = wordsIn(expression).filter((word) => codes.includes(word));
    return given.length === 0 ? [kind] : given.map((code) => nameOf(kind, code));
  });
}

test("the table has exactly the kinds and codes of the types", () => {
  expect(new Set(rows.map(({ kind }) => kind))).toEqual(new Set(kinds));
  expect(new Set(rows.flatMap(({ code }) => code ?? []))).toEqual(new Set(codes));
});

test("each incident that the source reports has one row", () => {
  const names = rows.map(({ name }) => name);
  const reported = new Set(sources.flatMap(reportsIn));
  expect(reported.size).toBeGreaterThan(names.length / 2);
  expect([...reported].filter((name) => !names.includes(name))).toEqual([]);
  expect(names).toEqual([...new Set(names)]);
});

test("the source reports the incident of each row", () => {
  const reported = sources.flatMap(reportsIn);
  // Some reports compute their kind or code, and `codeOf` derives a code from any cause.
  const derived = wordsIn(/function codeOf.*?\n}/s.exec(types)?.[0]);
  const unreported = rows.filter(({ name, kind, code }) => {
    if (reported.includes(name) || (code && derived.includes(code) && reported.includes(kind)))
      return false;
    const hasOnlyCodes = code === undefined && reported.some((each) => each.startsWith(`${kind} `));
    const words = name.split(" ").map((word) => `"${word}"`);
    return hasOnlyCodes || !sources.some((source) => words.every((word) => source.includes(word)));
  });
  expect(unreported.map(({ name }) => name)).toEqual([]);
});

test.each(rows)("$name has a cause, a remedy and its real limit", (row) => {
  const { kind, code, cause, remedy, limit } = row;
  expect([cause, remedy]).toEqual([
    expect.stringMatching(/\S+ \S/),
    expect.stringMatching(/\S+ \S/),
  ]);
  const incidents = new Incidents(
    () => undefined,
    () => [],
  );
  let count = 0;
  incidents.subscribe(() => void (count += 1));
  for (let index = 0; index < 100; index++)
    incidents.report({ kind, code, message: "it happened" } as Incident, undefined);
  const direct = new RegExp(`reportUnhandled\\(\\{\\s*kind: "${kind}"`);
  const isUnlimited = count === 100 || sources.some((source) => direct.test(source));
  const actual = isUnlimited ? "none" : String(count);
  incidents.end();
  expect(limit).toBe(actual);
});
