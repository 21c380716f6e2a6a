import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { UsageError } from "../util/errors.ts";
import { loadOptional, loadUnbundled } from "./optional-package.ts";

const ajv = { name: "ajv", version: "8", neededBy: "jsonSchemaCodec" };
const loadFromNowhere = createRequire(join(tmpdir(), "nowhere.js"));

test("an installed package and a file in it are loaded", () => {
  expect(loadOptional(ajv)).toHaveProperty("default");
  expect(loadOptional(ajv, "ajv/dist/2020.js")).toHaveProperty("Ajv2020");
});

test("if a package is missing, the error names it and says how to install it", () => {
  const load = (): unknown => loadOptional(ajv, "ajv/dist/2020.js", loadFromNowhere);
  expect(load).toThrow(UsageError);
  expect(load).toThrow(
    "jsonSchemaCodec needs the package ajv: npm install ajv@8 where the program runs",
  );
  expect(load).toThrow(expect.objectContaining({ details: { package: "ajv" } }));
});

test("an error while a package is loaded is not reported as a missing package", () => {
  const cause = new SyntaxError("broken file");
  const load = (): never => {
    throw cause;
  };
  expect(() => loadOptional(ajv, "ajv", load)).toThrow(cause);
});

test.each([
  Object.assign(new Error("Cannot find module 'ajv'"), { code: "MODULE_NOT_FOUND" }),
  new Error('Dynamic require of "ajv" is not supported'), // esbuild 0.28
  new Error("Cannot require module ajv"), // Bun 1.5
])("a package that is not in the bundle is loaded from beside it: %s", (cause) => {
  expect(loadUnbundled(ajv, ["ajv", "ajv/dist/2020.js"], cause)).toHaveProperty("Ajv2020");
});

test("an error while a package in the bundle is loaded is thrown as it is", () => {
  const cause = new SyntaxError("broken file");
  expect(() => loadUnbundled(ajv, ["ajv"], cause)).toThrow(cause);
});
