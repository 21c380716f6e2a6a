/** Types go from pydantic to TypeScript, and from zod to Python, by the recipes of the manual. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import process from "node:process";
import { Neuron } from "plexo";
import { jsonSchemaCodec } from "plexo/json-schema";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { typesIn } from "../../../src/cli/input/types-module.ts";
import { changesOfMeaning } from "../../../src/codec/json-schema/meaning.ts";
import { startServer } from "../../integration/client-server/wire.ts";
import { compileTypes } from "../../integration/types-file/written-file.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { run } from "../../support/set-up/process.ts";
import { setUpPythonEnvironment } from "../../support/set-up/python-environment.ts";
import { Echo, Forecast, Weather } from "./weather.js";
import { cases, neurons as inZod } from "./zod-types.js";

const here = resolve("test/services/shared-types");
const page = readFileSync("docs/python.md", "utf8");
const [section] = /^## Shared types$.*?^## /ms.exec(page);
const commands = section.match(/^(?:python|npx|datamodel-codegen) .*/gm);
const valuesOf = (name) => cases[name].slice(1);
const plexo = (...args) => new TestShell().run(...args);
/** Changes every unit. */
const imperial = (text) => text.replace(/(°|\\u00b0)C/g, "$1F").replace(/"(?:m|%)"/g, '"ft"');

let folder;
let env;
let inPython;
let generated;

function runLine(line, cwd = folder) {
  const command = line.replace("npx plexo", `node "${resolve("dist/cli/main.js")}"`);
  return run("sh", ["-c", command], { cwd, env });
}

beforeAll(async () => {
  const { python } = await setUpPythonEnvironment("shared-types", "import pydantic");
  // Within the repository, where a module finds plexo and zod.
  folder = mkdtempSync(resolve(".cache", "shared-types-"));
  env = {
    ...process.env,
    PATH: [dirname(python), process.env.PATH].join(delimiter),
    PYTHONPATH: [resolve("clients/python/src"), "."].join(delimiter),
  };
  const modules = ["zod-types", "weather"].map((name) => `export * from "${here}/${name}.js";`);
  writeFileSync(join(folder, "types.mjs"), modules.join("\n"));
  for (const line of commands.slice(-2)) await runLine(line);
  const payloads = Object.entries(inZod).map(([name, { codec }]) => [
    name,
    valuesOf(name).map((value) => new TextDecoder().decode(codec.encode(value))),
  ]);
  const args = ["-B", join(here, "round_trip.py"), JSON.stringify(Object.fromEntries(payloads))];
  inPython = JSON.parse(await run(python, args, { cwd: folder, env }));
  generated = await compileTypes(await runLine("npx plexo types --types pydantic.json"));
}, 600_000);

afterAll(() => folder && rmSync(folder, { recursive: true }));

describe.each([
  ["generated from pydantic", (name) => [generated.neurons[name], inPython.handwritten[name]]],
  ["generated from zod", (name) => [inZod[name], inPython.generated[name]]],
  ["written in both languages", (name) => [inZod[name], inPython.handwritten[name]]],
])("a type %s", (_, pairOf) => {
  test.each(Object.keys(cases))("%s keeps its values, keys and units", (name) => {
    const [neuron, python] = pairOf(name);
    const { codec, isKept, staleAfterMs = null } = neuron;
    const values = valuesOf(name);
    expect(values.map((value) => JSON.parse(Buffer.from(codec.encode(value))))).toEqual(values);
    expect(python.payloads.map((text) => codec.decode(Buffer.from(text)))).toStrictEqual(values);
    expect(neuron.mismatch).toBe("strict");
    const keys = values.map((value) => neuron.keyOf(value));
    expect(python).toMatchObject({ topic: neuron.name, isKept, staleAfterMs, keys });

    const hasUnit = inZod[name].codec.schema.text.includes('"unit"');
    const texts = [codec.schema.text, python.schema];
    for (const [reader, writer] of [texts, texts.toReversed()]) {
      expect(changesOfMeaning(reader, writer)).toEqual([]);
      const changes = changesOfMeaning(reader, imperial(writer));
      expect(changes.some(({ change }) => change === "unit")).toBe(hasUnit);
    }
  });

  test("notices a renumbered enum in both directions", () => {
    const [{ codec }, python] = pairOf("Program");
    const texts = [codec.schema.text, python.schema];
    for (const [reader, writer] of [texts, texts.toReversed()]) {
      const renumbered = writer.replace(/("enum":\s*\[)\s*0,\s*1,/, "$1 1, 0,");
      const change = { path: "/step", reason: expect.stringContaining("for the writer and 0") };
      expect(changesOfMeaning(reader, renumbered)).toContainEqual(expect.objectContaining(change));
    }
  });

  test("passes between a plexus and a strict client without an incident", async () => {
    const { plexus, connect, incidents } = await startServer();
    const client = await connect();
    for (const name of Object.keys(cases)) {
      const [neuron, { schema: text, payloads }] = pairOf(name);
      const [value] = valuesOf(name);
      const schema = { notation: "json-schema", text };
      // Without `keep`, because two publishers of one key are an incident.
      const plain = new Neuron(name, neuron.namespace, neuron.codec);
      const type = client.declare(plain, { schema });
      const { id } = await client.command({ op: "subscribe", type });
      const received = [];
      plexus.react(plain, (each) => void received.push(each));
      await plexus.transmit(plain, value);
      await client.line({ op: "message", id });
      await client.publish(type, payloads[0]);
      await expect.poll(() => received, { interval: 5 }).toEqual([value, value]);
    }
    expect([...incidents, ...client.all({ op: "incident" })]).toEqual([]);
  });
});

test("the generated TypeScript compiles, and questions keep their keys", () => {
  expect(generated.faults).toBe("");
  expect(generated.neurons.CodeQuestion.keyField).toBe("code");
  expect(inPython.requestKey).toBe("code");
});

test("a generated model has the defaults of zod", () => {
  expect(JSON.parse(inPython.defaults)).toEqual(cases.Defaults[0].parse({}));
});

test("a value of a generated model reaches its owner, or is refused with its field", async () => {
  const { plexus, url, incidents } = await startServer();
  const received = [];
  const requests = [];
  const replies = [];
  plexus.react(Weather, (value) => void received.push(value));
  plexus.answer(Echo, async (value) => {
    requests.push(value);
    replies.push(await plexus.ask(Forecast, {}));
    return value;
  });
  const { expected, refusals } = JSON.parse(await runLine(`python -B "${here}/weather.py" ${url}`));
  await expect.poll(() => received).toEqual(expected);
  expect(requests).toEqual(expected);
  expect(replies).toEqual(expected);
  expect(refusals).toEqual(["/exact", "/byTank/B", "/steps/0/at"]);
  expect(incidents).toEqual([]);
});

test("jsonSchemaCodec takes the schemas as pydantic exports them", () => {
  for (const [name, { plainSchema }] of Object.entries(inPython.handwritten)) {
    const codec = jsonSchemaCodec(plainSchema);
    for (const value of valuesOf(name)) expect(codec.decode(codec.encode(value))).toEqual(value);
  }
});

test("the types of a JSON file validate values", async () => {
  const [{ codec }] = await typesIn([join(folder, "pydantic.json")]);
  expect(codec.decode(codec.encode({ tank: "A", value: 4 }))).toEqual({ tank: "A", value: 4 });
  expect(() => codec.encode({ tank: "A", value: "4" })).toThrow(
    "at /value: must be of type number",
  );
});

test("plexo check finds a changed unit or key of a pydantic model, and refuses other JSON", async () => {
  const text = readFileSync(join(folder, "pydantic.json"), "utf8");
  const check = (content, ...flags) => {
    writeFileSync(join(folder, "next.json"), content);
    return plexo("check", join(folder, "next.json"), "--lock", join(folder, "lock"), ...flags);
  };
  await check(text, "--update");
  expect((await check(text, "--frozen")).stdout).toBe("No breaking changes in 27 topics\n");
  expect((await check(imperial(text))).stdout).toMatch(/Reading.json at \/value: the unit/);
  const rekeyed = text.replace('"keep": "tank"', '"keep": "value"');
  expect((await check(rekeyed)).stdout).toContain("Breaking changes in 1 topic");
  expect((await check('{"type":"object"}')).stderr).toContain("write_types");
});

test("the recipes run as printed, and an outdated model is refused", {
  timeout: 300_000,
}, async () => {
  const cwd = join(folder, "manual");
  mkdirSync(cwd);
  writeFileSync(join(cwd, "admin.token"), "unused");
  for (const [, code, name] of page.matchAll(/^```\w+\n((?:#|\/\/) ([\w.]+).*?)^```/gms))
    writeFileSync(join(cwd, name), code);
  for (const line of commands) await runLine(line, cwd);
  expect(readFileSync(join(cwd, "brewery.ts"), "utf8")).toContain('unit: "\\u00b0C"');
  expect(await runLine("python sensor.py", cwd)).toBe("A\n");

  const types = join(cwd, "types.json");
  writeFileSync(types, imperial(readFileSync(types, "utf8")));
  await expect(runLine("python sensor.py", cwd)).rejects.toThrow("differ in celsius");
});
