/**
 * `npm run generate`: generates the TypeScript for the Cap'n Proto schemas below, by capnp-es. Needs
 * the command `capnp` (on Debian, the package capnproto).
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { basename } from "node:path";
import process from "node:process";
import { compileAll } from "capnp-es/compiler";

/** The schemas. `X.capnp.ts` is generated beside each `X.capnp`. */
export const schemas = [
  "bench/formats/messages.capnp",
  "examples/formats/reading.capnp",
  "examples/podping/podping.capnp",
  "test/support/capnp/specimen.capnp",
];

/**
 * Returns the first lines of a generated file. Types are not checked there, because the code of
 * capnp-es lacks `override`, which the compiler options require.
 * @param {string} schema
 */
const headerOf = (schema) =>
  `// Made from ${basename(schema)} by npm run generate. Change that, not this.\n// @ts-nocheck\n`;

/**
 * Generates the TypeScript for a schema.
 * @param {string} schema
 * @returns {Promise<string>}
 */
export async function generate(schema) {
  const { files } = await compileAll(execFileSync("capnp", ["compile", "-o-", schema]), {
    ts: true,
  });
  const [code] = files.values();
  if (code === undefined) throw new Error(`capnp-es made nothing of ${schema}`);
  return headerOf(schema) + code.trimEnd() + "\n";
}

if (process.argv[1]?.endsWith("generate-capnp.js")) {
  for (const schema of schemas) writeFileSync(`${schema}.ts`, await generate(schema));
}
