/** The clients of docs/http.md, and outside tools for the gateway's OpenAPI document. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { TestShell } from "../../support/cli/shell.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { blockWith } from "../../support/manual.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { setUpMicroPython } from "../../support/set-up/micropython.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { setUpOpenApi } from "../../support/set-up/openapi.ts";
import { run } from "../../support/set-up/process.ts";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";

const page = readFileSync("docs/http.md", "utf8");
const pythonSensor = blockWith("docs/python.md", "sleeps=True");
const microPythonSleeper = blockWith("docs/protocols/client.md", "machine.deepsleep");
const orSkip = (setUp, skip) =>
  setUp().catch((error) => {
    if (error instanceof MissingPeer && !peersArePromised()) skip(error.message);
    throw error;
  });

async function openGateway() {
  const hub = await openGanglion("ws://127.0.0.1:0?bind");
  const plexus = new Plexus({ ganglia: [hub], lingerMs: 0 });
  onTestFinished(() => plexus.close());
  await plexus.adapt(">");
  const server = await serveHttp(plexus, "http://127.0.0.1:0?bind");
  onTestFinished(() => server.close());
  return { url: server.url, hubUrl: hub.url, plexus };
}

async function openCellar() {
  const gateway = await openGateway();
  const cellar = new RunningProgram("examples/languages/cellar", [gateway.hubUrl]);
  onTestFinished(() => cellar.kill());
  const topics = async () => (await (await fetch(`${gateway.url}/topics`)).json()).length;
  await expect.poll(topics).toBeGreaterThanOrEqual(3);
  return { ...gateway, cellar };
}

/** Validates a document, and generates the package `plexo_client` from it. @returns What runs Python there. */
async function generateClient(document: string, skip) {
  const { python } = await orSkip(setUpOpenApi, skip);
  const cwd = mkdtempSync(join(tmpdir(), "plexo-openapi-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const env = {
    ...process.env,
    PATH: `${dirname(python)}:${process.env.PATH}`,
    PYTHONPATH: cwd,
    NO_PROXY: "*",
  };
  const inPython = (...args: string[]) => run(python, args, { cwd, env });
  writeFileSync(join(cwd, "openapi.json"), document);
  expect(await inPython("-m", "openapi_spec_validator", "openapi.json")).toContain("OK");
  const flags = ["--path", "openapi.json", "--meta", "none", "--fail-on-warning"];
  await inPython("-m", "openapi_python_client", "generate", ...flags);
  return inPython;
}

test("the page's Python sensor reaches the cellar", async ({ skip }) => {
  const { python } = await orSkip(setUpPythonClient, skip);
  const pathOf = makeFolder();
  const url = `mesh://languages-${process.pid}?interface=127.0.0.1`;
  const cellar = new RunningProgram("examples/languages/cellar", [url]);
  onTestFinished(() => cellar.kill());
  const types = ["--types", resolve("build/examples/languages/types.js")];
  const serve = await startServe([url, ...types, "--token-file", pathOf("admin.token")]);
  await expect
    .poll(() => serve.json("/state/dev.brewery.SetPoint.json/A"))
    .toMatchObject({ isStale: false });
  const module = blockWith("docs/python.md", "# brewery.py");
  writeFileSync(pathOf("brewery.py"), module.replace("ws://127.0.0.1:5590", serve.socketUrl));
  await run(python, ["-Bc", pythonSensor], { cwd: pathOf("."), env: pythonClientEnv });
  await cellar.prints("tank A has 11.4 °C");
  expect(await serve.json("/state/dev.brewery.Temperature.json/A")).toMatchObject({
    isStale: false,
  });
});

test("the page's MicroPython sensor is fresh while it sleeps, and declares its unit", async ({
  skip,
}) => {
  const { file, env } = await orSkip(setUpMicroPython, skip);
  const pathOf = makeFolder();
  const url = `mesh://sleeper-${process.pid}?interface=127.0.0.1`;
  const serve = await startServe([url, "--token-file", pathOf("admin.token")]);
  const script = microPythonSleeper
    .replace("5590", new URL(serve.socketUrl).port)
    .replace("time.sleep(60)", "break");
  const visit = (source: string) => run(file, ["-c", source], { cwd: pathOf("."), env });
  expect(await visit(script)).toContain("confirmed");
  expect(await visit(script.replace('"tank": "M", ', ""))).toContain("not sent");
  expect(await visit(script.replace("11.4", "11.5"))).toContain("confirmed");
  for (const unit of ["°C", "°F"]) {
    const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number().meta({ unit }) }));
    const type = new Neuron("Temperature", new Namespace("dev.brewery"), codec, { keep: "tank" });
    const reader = new Plexus({ ganglia: [await openGanglion(url)] });
    const kinds = [];
    reader.on("incident", ({ kind }) => void kinds.push(kind));
    onTestFinished(() => reader.close());
    const state = reader.state(type);
    const reading = { value: { celsius: 11.5 }, senderName: "probe-m", isStale: false };
    if (unit === "°F") await expect.poll(() => kinds).toContain("schema-mismatch");
    await expect.poll(() => state.all("M")).toMatchObject(unit === "°F" ? [] : [reading]);
  }
});

test("a generated Python client publishes, reads state and asks, with checked types", async ({
  skip,
}) => {
  const { hubUrl, url, cellar } = await openCellar();
  const { stdout } = await new TestShell().run("types", "--format", "openapi", "--via", hubUrl);
  expect(JSON.parse(stdout)).toEqual(await (await fetch(`${url}/openapi.json`)).json());
  const inPython = await generateClient(stdout, skip);
  const script = resolve("examples/languages/panel.py");
  const source = readFileSync(script, "utf8");
  expect((await inPython(script, url)).trim().split("\n")).toEqual([
    expect.stringMatching(/^Receipt\(.*kept=True/),
    "set point: 9.5",
    "tank A: 12",
    "tank Z: no such tank",
  ]);
  await cellar.prints("tank A has 11.4 °C");
  const wrong = source.replace("celsius=11.4", 'celsius="warm"');
  const report = await inPython(
    "-c",
    "import sys, mypy.api; print(mypy.api.run(sys.argv[1:])[0])",
    "--strict",
    "--follow-imports=silent",
    "-c",
    wrong,
  );
  expect(report).toMatch(/^<string>:\d+: error: Argument "celsius" .*\nFound 1 error/);
}, 300_000);

test("the document of awkward types is valid, and their generated models round-trip", async ({
  skip,
}) => {
  const { url, plexus } = await openGateway();
  const neuron = (topic, codec, keep?) => {
    const [name, ...path] = topic.split(".").reverse();
    return new Neuron(name, new Namespace(path.reverse().join(".")), codec, { keep });
  };
  const tree = z.object({
    name: z.string(),
    get parts() {
      return z.array(tree).optional();
    },
  });
  const place = z.object({ room: z.string() }).meta({ id: "a/place" });
  const titled = (shape) => jsonCodec(z.object(shape).meta({ title: "Reading" }));
  const draft7 = {
    $schema: "http://json-schema.org/draft-07/schema#",
    $id: "https://example.com/valve",
    type: "object",
    properties: { flow: { $ref: "#/definitions/flow" } },
    definitions: { flow: { type: "number" } },
  };
  const received = [];
  for (const each of [
    neuron("dev.Recipe", jsonCodec(tree)),
    neuron("dev.cellar.Reading", titled({ from: place, to: place }), true),
    neuron("dev.office.Reading", titled({ lux: z.number().nullable() })),
    neuron("dev.Problem", jsonCodec(z.object({ text: z.string() })), ({ text }) => text),
    neuron("dev.Valve", jsonSchemaCodec(draft7)),
    neuron("dev.Untyped", jsonCodec()),
    neuron("dev.Tank", avroCodec({ type: "record", name: "Tank", fields: [] })),
  ])
    plexus.react(each, (value) => void received.push(value));
  const failure = jsonCodec(z.object({ left: z.number() }));
  const Pour = new Question(
    neuron("dev.Pour", jsonCodec(z.number())),
    neuron("dev.Poured", jsonCodec(z.number())),
    { failure },
  );
  plexus.answer(Pour, () => {
    throw Pour.error("too little", { status: 409, data: { left: 2 } });
  });
  plexus.react(Pour.answered, () => {});
  const documentOf = async () => await (await fetch(`${url}/openapi.json`)).text();
  await expect.poll(documentOf).toContain("PourFailure");
  const document = await documentOf();
  expect(document).not.toContain("/topics/dev.Poured");
  const inPython = await generateClient(document, skip);
  const script = `
from plexo_client import Client
from plexo_client.api.default import *
from plexo_client.api.default import ask_dev_pour, publish_dev_recipe, publish_dev_office_reading
from plexo_client.models import *
client = Client(base_url="${url}")
publish_dev_recipe.sync(client=client, body=Recipe(name="a", parts=[Recipe(name="b")]))
publish_dev_office_reading.sync(client=client, body=OfficeReading(lux=None))
print(ask_dev_pour.sync(client=client, body=5).data.left)`;
  expect(Number(await inPython("-c", script))).toBe(2);
  expect(received).toEqual([{ name: "a", parts: [{ name: "b" }] }, { lux: null }]);
}, 300_000);

test("MicroPython publishes, and reads a set point that was sent before it started", async ({
  skip,
}) => {
  const { file, env } = await orSkip(setUpMicroPython, skip);
  const { url, cellar } = await openCellar();
  const args = ["examples/languages/probe.py", url];
  expect(await run(file, args, { env })).toMatch(/^202 .*\nset point: 9.5/);
  await cellar.prints("tank B has 7.5 °C");
});

test("the page's curl commands work", async () => {
  const { url, cellar } = await openCellar();
  const commands = /```bash\n(curl.*?)```/s.exec(page)[1].trim().split("\n");
  const env = { ...process.env, NO_PROXY: "*" };
  const outputs = [];
  for (const command of commands)
    outputs.push(
      JSON.parse(await run("sh", ["-c", `${command.replace("localhost:8080", url)} -s`], { env })),
    );
  expect(outputs).toMatchObject([
    { kept: true },
    { entries: [{ value: { celsius: 9.5 } }] },
    { bottles: 12 },
  ]);
  await cellar.prints("tank A has 11.4 °C");
});

test("Python's urllib sees the refusal of a large body", async ({ skip }) => {
  const { python } = await orSkip(setUpOpenApi, skip);
  const { url } = await openCellar();
  const script = `
import urllib.request as r
try: r.build_opener(r.ProxyHandler({})).open("${url}/topics/dev.brewery.Temperature.json", b"x" * 30_000_000)
except r.HTTPError as error: print(error.code)`;
  expect(await run(python, ["-c", script])).toContain("413");
});
