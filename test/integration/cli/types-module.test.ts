/** `--types MODULE`. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { transform } from "esbuild";
import { Neuron, stringCodec } from "plexo";
import { jsonCodec } from "plexo/json";
import * as v from "valibot";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { Pour, Temperature } from "../http/site.ts";

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "plexo-types-"));
  await writeFile(join(folder, "types.mjs"), "export const cellar = globalThis.cellarTypes;");
});
afterAll(async () => {
  vi.unstubAllGlobals();
  await rm(folder, { recursive: true });
});

function run(...args: string[]) {
  // No packages are installed in the module's folder.
  vi.stubGlobal("cellarTypes", { Pour, Temperature });
  return new TestShell().run(...args, "--types", join(folder, "types.mjs"));
}

test("types writes the OpenAPI document of a module", async () => {
  const { stdout } = await run("types", "--format", "openapi");
  const paths = Object.keys(JSON.parse(stdout).paths);
  expect(paths).toContain(`/state/${Temperature.name}`);
  expect(paths).toContain(`/ask/${Pour.asked.name}`);
  expect(paths).not.toContain(`/topics/${Pour.answered.name}`);
});

test.each([
  [["types", "dev.other.>"], 1, "no types of dev.other.>"],
  [["types", "dev..x"], 2, "dev..x"],
  [["types", "--via", "ws://127.0.0.1:0?bind"], 2, "--via"],
  [["bridge", "ws://127.0.0.1:0?bind", "ws://localhost:0?bind"], 2, "for an HTTP gateway"],
])("%j fails", async (args, exitCode, text) => {
  expect(await run(...args)).toMatchObject({ exitCode, stderr: expect.stringContaining(text) });
});

test("types names the remedy for a validator without a JSON Schema, and the remedy works", async () => {
  vi.stubGlobal("valibotTypes", {
    Bare: new Neuron("Bare", "dev", jsonCodec(v.number())),
    Text: new Neuron("Text", "dev", stringCodec),
    Wrapped: new Neuron("Wrapped", "dev", jsonCodec(toStandardJsonSchema(v.number()))),
  });
  const source = "export const types = globalThis.valibotTypes;";
  const { stdout, stderr } = await typesOf(source, "json-schema", "valibot.mjs");
  expect(stderr.trimEnd().split("\n")).toEqual([
    expect.stringMatching(/dev.Bare.json .*toStandardJsonSchema.*zod\/mini/),
    expect.stringMatching(/dev.Text.* needs the codec json with a schema$/),
  ]);
  expect(JSON.parse(stdout)["x-plexo-types"]).toMatchObject([{ topic: "dev.Wrapped.json" }]);
});

const property = { type: "string", unit: "°C", description: "süß 🍺", pattern: "^\\\\é[🍺-🍻]$" };
const schema = { type: "object", properties: { größe𠀀: property } };
const sharedText = JSON.stringify({ "x-plexo-types": [{ topic: "dev.küche.Größe.json", schema }] });
const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");

async function typesOf(content: string | Buffer, format: string, name = "types.json") {
  await writeFile(join(folder, name), content);
  return new TestShell().run("types", "--types", join(folder, name), "--format", format);
}

test.each(["typescript", "openapi", "json-schema"])("%s is written in ASCII", async (format) => {
  const { stdout } = await typesOf(sharedText, format);
  expect(stdout).toMatch(/^\p{ASCII}+$/u);
  const loader = format === "typescript" ? "ts" : "json";
  const { code } = await transform(stdout, { loader, charset: "utf8" });
  for (const text of ["Größe", "größe𠀀", '"°C"', JSON.stringify(property.pattern)])
    expect(code).toContain(text);
});

test.each([
  ["a byte order mark", `\ufeff${sharedText}`, "types.json"],
  ["an extension in capitals", sharedText, "TYPES.JSON"],
])("a file with %s keeps its schema", async (_, content, name) => {
  const { stdout } = await typesOf(content, "json-schema", name);
  expect(JSON.parse(stdout)["x-plexo-types"][0].schema).toEqual(schema);
});

test.each([
  ["wide.json", utf16(sharedText)],
  ["wide.mjs", utf16("export {};")],
  ["windows.json", Buffer.from(sharedText.replaceAll(/[^\0-ÿ]/gu, "a"), "latin1")],
  ["windows.mjs", Buffer.from('export const unit = "°C";', "latin1")],
])("%s, which is not UTF-8, is refused with the remedy", async (name, content) => {
  const { stderr, exitCode } = await typesOf(content, "typescript", name);
  expect(stderr).toContain(`${name}: it is not UTF-8 text; save the file as UTF-8`);
  expect(exitCode).toBe(2);
});
