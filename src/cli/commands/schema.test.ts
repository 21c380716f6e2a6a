import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { TestShell } from "../../../test/support/cli/shell.ts";

let folder: string;

/** The text of a module with neurons by `shape`, because no packages are installed in its folder. */
function moduleWith(properties: string): string {
  return `
    const schema = {
      notation: "json-schema",
      text: '{"type":"object","properties":${properties}}',
    };
    const codec = { name: "json", encode() {}, decode() {} };
    export const Temperature = { name: "dev.brewery.Temperature.json", codec: { ...codec, schema } };
    export const Note = { name: "dev.brewery.Note.json", codec };
    export const limit = 5;`;
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "plexo-schema-"));
  await writeFile(join(folder, "older.mjs"), moduleWith('{"celsius":{"type":"number"}}'));
  await writeFile(join(folder, "newer.mjs"), moduleWith('{"celsius":{"type":"string"}}'));
  await writeFile(join(folder, "empty.mjs"), "export const limit = 5;");
});
afterAll(async () => {
  await rm(folder, { recursive: true });
});

test("prints the schema of a neuron unchanged", async () => {
  const { exitCode, stdout } = await new TestShell().run(
    "schema",
    join(folder, "older.mjs#Temperature"),
  );
  expect(JSON.parse(stdout)).toEqual({
    type: "object",
    properties: { celsius: { type: "number" } },
  });
  expect(exitCode).toBe(0);
});

test("lists the neurons of a module, and the languages of their schemas", async () => {
  const path = join(folder, "older.mjs");
  const { stdout } = await new TestShell().run("schema", path);
  expect(stdout.trimEnd().split("\n").sort()).toEqual([
    `${path}#Note  dev.brewery.Note.json  no schema`,
    `${path}#Temperature  dev.brewery.Temperature.json  json-schema`,
  ]);
});

test.each([
  [
    "newer.mjs",
    [],
    1,
    [
      "backward: no, ",
      "forward: no, ",
      "backward at /celsius: the reader takes string, not number",
    ],
  ],
  ["newer.mjs", ["--need", "backward"], 1, ["backward: no, "]],
  ["older.mjs", [], 0, ["backward: yes, ", "forward: yes, "]],
])("compares a version with %s, %j: ends with %i", async (newer, options, code, lines) => {
  const { exitCode, stdout } = await new TestShell().run(
    "schema",
    join(folder, "older.mjs#Temperature"),
    join(folder, `${newer}#Temperature`),
    ...options,
  );
  for (const line of lines) expect(stdout).toContain(line);
  expect(exitCode).toBe(code);
});

test.each([
  ["older.mjs#Pressure", /exports no neuron Pressure; it has: (Note|Temperature), /],
  ["older.mjs#Note", /is dev\.brewery\.Note\.json, whose codec has no schema/],
  ["empty.mjs", /empty\.mjs exports no neurons$/],
  ["none.mjs#Temperature", /cannot load .*none\.mjs: /],
])("%s is reported as a usage error", async (place, message) => {
  const { exitCode, stderr } = await new TestShell().run("schema", join(folder, place));
  expect(stderr.trimEnd()).toMatch(message);
  expect(exitCode).toBe(2);
});
