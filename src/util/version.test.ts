import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { version } from "./version.ts";

test("peers are told the version of the package", () => {
  const text = readFileSync(new URL("../../package.json", import.meta.url), "utf8");
  expect(JSON.parse(text)).toMatchObject({ version });
});

test("the Python package has the same version", () => {
  const text = readFileSync(
    new URL("../../clients/python/pyproject.toml", import.meta.url),
    "utf8",
  );
  expect(text).toContain(`\nversion = "${version}"`);
});
