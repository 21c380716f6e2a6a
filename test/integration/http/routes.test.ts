/** What devices, browsers, proxies and scrapers expect of the routes. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AnswerError, bytesCodec, Neuron, stringCodec } from "plexo";
import { avroCodec } from "plexo/avro";
import { expect, onTestFinished, test } from "vitest";
import { brewery, openSite, Pour, Temperature } from "./site.ts";

const topicPath = `/topics/${Temperature.name}`;
const statePath = `/state/${Temperature.name}`;
const body = { tank: "A", degrees: 1 };

async function openWithState(options = {}, query = "") {
  const site = await openSite(options, query);
  const state = site.program.state(Temperature);
  await state.ready;
  return { ...site, state };
}

function tokenFileOf(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-http-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "tokens"), text, { mode: 0o600 });
  return `&publishTokenFile=${encodeURIComponent(join(folder, "tokens"))}`;
}

test("two devices of a topic have their own tokens, get 200 on request, and cannot withdraw", async () => {
  const { name } = Temperature;
  const [one, two] = ["token-of-the-left-tank", "token-of-the-right-tank"];
  const file = tokenFileOf(`# cellar\n${name} ${one} # the left tank\n\n${name} ${two}\n`);
  const { call, state } = await openWithState({ publishByGet: [name] }, file);
  expect((await call(`${topicPath}?token=${one}&status=200`, { body })).status).toBe(200);
  expect((await call(`${topicPath}?token=${two}&status=200&tank=B&degrees=2`)).status).toBe(200);
  expect((await call(`${topicPath}?token=${one}&status=200`, { body: {} })).status).toBe(422);
  expect((await call(`${statePath}/A?token=${one}`, { method: "DELETE" })).status).toBe(403);
  await expect.poll(() => [...state.keys()]).toEqual(["A", "B"]);
  expect((await call(`${statePath}/B`)).json.value).toEqual({ tank: "B", degrees: 2 });
});

test("a malformed line of a token file is named by its number, without its text", async () => {
  await expect(openSite({}, tokenFileOf("# cellar\ns3cret\n"))).rejects.toThrow(
    /^(?!.*s3cret)line 2 of/,
  );
});

test("a short token is refused in both kinds of file, without its text", async () => {
  await expect(openSite({}, tokenFileOf(`${Temperature.name} s3cret\n`))).rejects.toThrow(
    /^(?!.*s3cret)the token in line 1 of .* at least 16/,
  );
  const query = tokenFileOf("s3cret\n").replace("publishTokenFile", "tokenFile");
  await expect(openSite({}, query)).rejects.toThrow(/^(?!.*s3cret)the token in .* at least 16/);
});

test("a page of a listed origin may send its cookie, and a reader cannot withdraw", async () => {
  const origin = "http://localhost:5173";
  const { call } = await openSite({ origins: [origin], authorize: () => ({ receive: [">"] }) });
  expect((await call(statePath, { method: "OPTIONS", headers: { origin } })).headers).toMatchObject(
    {
      "access-control-allow-credentials": "true",
      "access-control-allow-methods": expect.stringContaining("DELETE"),
      "access-control-allow-headers": expect.stringContaining("last-event-id"),
    },
  );
  const other = await call(statePath, { headers: { origin: "http://localhost:1" } });
  expect(other.headers).not.toHaveProperty("access-control-allow-credentials");
  expect((await call(`${statePath}/A`, { method: "DELETE" })).status).toBe(403);
});

test("forms have the numbers of HTML, and bad bodies are refused with their cause", async () => {
  const { call, state } = await openWithState();
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  const post = (text: string) => call(topicPath, { body: text, headers });
  for (const text of [".5", "-.5", "007", "5.", "0", "1E3"]) {
    await post(`tank=A&degrees=${text}`);
    await expect.poll(() => state.entry("A")?.value.degrees).toBe(Number(text));
  }
  // A quadratic parser would need an hour for the long ones.
  for (const text of [".", "e3", `${"0".repeat(1e6)}x`])
    expect((await post(`tank=A&degrees=${text}`)).status).toBe(422);
  expect((await post(`${" ".repeat(1e6)}{}`)).status).toBe(422);
  expect((await post("[".repeat(1e5) + "]".repeat(1e5))).json.detail).toMatch(/nested more than/);
  expect((await call(`${topicPath}?staleAfter=1s`, { body })).json.warnings).toContainEqual(
    expect.stringContaining("?staleAfter is ignored"),
  );
});

test("a form is converted for a binary codec, and its numbers are in /metrics", async () => {
  const { program, call } = await openSite();
  const fields = [
    { name: "pulses", type: "long" },
    { name: "isOn", type: "boolean" },
  ];
  const Meter = new Neuron("Meter", brewery, avroCodec({ type: "record", name: "Meter", fields }), {
    keep: true,
  });
  const state = program.state(Meter);
  await state.ready;
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  await call(`/topics/${Meter.name}`, { body: "pulses=42&isOn=on", headers });
  await expect.poll(() => state.entry()?.value).toMatchObject({ pulses: 42, isOn: true });
  expect((await call("/metrics")).text).toMatch(/field="pulses".* 42$/m);
});

test("a string topic takes plain text, and JSON", async () => {
  const { program, call } = await openSite();
  const Note = new Neuron("Note", brewery, stringCodec);
  const got: string[] = [];
  await program.react(Note, (text) => void got.push(text)).ready;
  for (const text of ["a=b", "12", '"quoted"'])
    await call(`/topics/${Note.name}`, { body: text, headers: { "content-type": "text/plain" } });
  await expect.poll(() => got).toEqual(["a=b", "12", "quoted"]);
});

test("a large state arrives whole, in chunks", async () => {
  const { call } = await openWithState();
  const note = "x".repeat(600_000);
  for (const tank of "CAB") await call(topicPath, { body: { tank, degrees: 1, note } });
  const { headers, json } = await call(statePath);
  expect(headers["transfer-encoding"]).toBe("chunked");
  expect(json).toMatchObject({
    entries: ["A", "B", "C"].map((key) => ({ key, value: { note } })),
    isComplete: true,
  });
});

test("RFC 9110 and 9112: the absolute form, Allow, and the challenge of a handler's 401", async () => {
  const { program, url, call } = await openWithState();
  await program.answer(Pour, () => {
    throw new AnswerError("log in first", { status: 401 });
  }).ready;
  expect((await call("", { path: `${url}/topics` })).status).toBe(200);
  for (const method of ["DELETE", "PUT"])
    expect(await call(statePath, { method })).toMatchObject({
      status: 405,
      headers: { allow: "GET, HEAD" },
    });
  expect((await call(`${statePath}/A`, { method: "PUT" })).headers.allow).toBe("GET, HEAD, DELETE");
  expect(await call(`/ask/${Pour.asked.name}`, { body: { litres: 1 } })).toMatchObject({
    status: 401,
    headers: { "www-authenticate": "Bearer" },
  });
});

test("/metrics is OpenMetrics only on request", async () => {
  const { call } = await openSite();
  const plain = await call("/metrics");
  expect(plain.headers["content-type"]).toMatch(/^text\/plain; version=0\.0\.4/);
  for (const [name] of plain.text.matchAll(/^\w+/gm))
    expect(plain.text).toContain(`# HELP ${name} `);
  const open = await call("/metrics", { headers: { accept: "application/openmetrics-text" } });
  expect(open.headers["content-type"]).toMatch(/^application\/openmetrics-text/);
  expect(open.text).toContain("# TYPE plexo_sent_bytes counter");
});

test("the state of a type without a JSON form is refused like a post", async () => {
  const { program, call, untilListed } = await openSite();
  const Photo = new Neuron("Photo", brewery, bytesCodec, { keep: true });
  await program.transmit(Photo, Uint8Array.of(1));
  await untilListed(Photo.name);
  const refusal = { status: 415, text: expect.stringContaining("cannot be converted") };
  expect(await call(`/topics/${Photo.name}`, { body })).toMatchObject(refusal);
  expect(await call(`/state/${Photo.name}`)).toMatchObject(refusal);
});

test("the list of routes has publishing by GET only if a topic allows it", async () => {
  const listOf = async (options = {}) => (await (await openSite(options)).call("/state")).text;
  expect(await listOf()).toContain("POST /topics/TOPIC");
  expect(await listOf()).not.toContain("GET /topics/TOPIC");
  const publishTokens = { [Temperature.name]: "token-of-the-left-tank" };
  expect(await listOf({ publishByGet: [Temperature.name], publishTokens })).toContain(
    "GET /topics/TOPIC",
  );
});
