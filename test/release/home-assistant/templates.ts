/** Compares plexo's templates with Home Assistant's engine, without a broker. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { UndefinedError } from "../../../src/devices/discovery/template/python.ts";
import { parseTemplate, type Template } from "../../../src/devices/discovery/template/template.ts";
import { Payload } from "../../../src/devices/discovery/topics.ts";
import { CodecError } from "../../../src/util/errors.ts";
import { run } from "../../support/set-up/process.ts";
import { payloads, supported, unsupported } from "./edge-templates.ts";
import { binaries } from "./home-assistant.ts";

/** In the form of render.py. */
function render(template: Template, payload: string): string | false | null {
  try {
    return template(new Payload(payload, false, { serial: 0, arrivalMs: 0, isSuperseded: false }));
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    return cause instanceof UndefinedError ? false : null;
  }
}

test("each supported template gives Home Assistant's text or error for each payload", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-templates-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = `${folder}/cases.json`;
  writeFileSync(file, JSON.stringify(supported.map((source) => [source, payloads])));
  const script = "test/release/home-assistant/render.py";
  const output = await run(`${binaries}/python`, [script, file, folder]);
  // "as": render.py prints this.
  const expected = JSON.parse(output) as readonly (readonly unknown[])[];
  const differences = supported.flatMap((source, row) => {
    const template = parseTemplate(source);
    return payloads.flatMap((payload, column) => {
      const [ours, theirs] = [render(template, payload), expected[row]?.[column]];
      // The one case in which plexo reports an error instead.
      const isNegativeZeroKey = ours === null && /\{value_json.a:.*-0\.0/.test(source + payload);
      return ours === theirs || isNegativeZeroKey
        ? []
        : [JSON.stringify({ source, payload, ours, theirs })];
    });
  });
  process.stdout.write(`${supported.length} templates, ${payloads.length} payloads\n`);
  expect(differences.slice(0, 20)).toEqual([]);
});

test.each(unsupported)("%s is refused", (source) => {
  expect(() => parseTemplate(source)).toThrow(CodecError);
});
