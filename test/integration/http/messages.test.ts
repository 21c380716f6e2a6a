/** Publishing and asking over HTTP. */

import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { Neuron, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { compressedCodec } from "plexo/compressed";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import {
  Bubble,
  brewery,
  clientOf,
  openSite,
  Pour,
  plexusOf,
  reading,
  Temperature,
} from "./site.ts";

const form = { "content-type": "application/x-www-form-urlencoded" };

async function subscribe(program, neuron) {
  const got = [];
  await program.react(neuron, (value) => void got.push(value)).ready;
  return got;
}

test("a posted value arrives, and one that is refused does not", async () => {
  const { program, call, plexus } = await openSite({ messageBytesMax: 100 });
  const got = await subscribe(program, Bubble);
  const post = (body, headers = {}, topic = Bubble.name) =>
    call(`/topics/${topic}`, { body, headers });
  const invalid = await post({ count: 1.5 });
  expect(invalid.headers["content-type"]).toBe("application/problem+json");
  expect(invalid.json).toMatchObject({
    status: 422,
    reason: "invalid",
    errors: [{ pointer: "/count" }],
  });
  const refusals = [
    await post("{"),
    await post(Buffer.from([0x22, 0xff, 0x22])),
    await post({ count: 1 }, {}, "dev.brewery.Bubbles.json"),
    await post({ count: 1, more: "x".repeat(100) }),
    await post({ count: 1, more: "x".repeat(100) }, { "transfer-encoding": "chunked" }),
    await post("<a/>", { "content-type": "text/xml" }),
    await call(`/topics/${Bubble.name}?count=1`),
    await call("/state/%ff"),
  ];
  expect(refusals.map(({ status }) => status)).toEqual([400, 400, 404, 413, 413, 415, 405, 400]);
  expect(refusals[3].text).toContain("--message-max");
  expect(await post('\ufeff{"count":\r\n2}', form)).toMatchObject({
    status: 202,
    json: { kept: false, warnings: [] },
  });
  await expect.poll(() => got).toEqual([{ count: 2 }]);
  expect(plexus.reports.join()).toMatch(/refused a message from 127.0.0.1:\d+: .*\/count must be/);
});

test("the strings of a form are converted by the schema, and an empty number is missing", async () => {
  const { program, call } = await openSite();
  const schema = z.object({
    name: z.string(),
    sg: z.number(),
    low: z.number().optional(),
    on: z.boolean(),
    last: z.number().nullable(),
    ids: z.array(z.int()),
  });
  const Tilt = new Neuron("Tilt", brewery, jsonCodec(schema));
  const got = await subscribe(program, Tilt);
  const post = (body) => call(`/topics/${Tilt.name}`, { body, headers: form });
  expect((await post("name=007&sg=&on=1&last=&ids=1")).json.errors).toEqual([
    { pointer: "/sg", detail: "is required" },
  ]);
  expect((await post("name=a&sg=1,5&on=1&last=&ids=1")).status).toBe(422);
  await post("name=007+%C3%A4&sg=%2B01.050&low=&on=off&last=&ids=4");
  await expect
    .poll(() => got)
    .toEqual([{ name: "007 ä", sg: 1.05, on: false, last: null, ids: [4] }]);
});

const fields = [
  { name: "tank", type: "string" },
  { name: "degrees", type: "double" },
];

test.for([
  msgpackCodec(reading()),
  compressedCodec(jsonCodec(reading()), "gzip"),
  avroCodec({ type: "record", name: "Reading", fields }),
])("JSON is converted to and from $name", async (codec) => {
  const { program, call } = await openSite();
  const neuron = new Neuron("Reading", brewery, codec, { keep: "tank" });
  const state = program.state(neuron);
  const value = { tank: "A", degrees: 11.5 };
  expect((await call(`/topics/${neuron.name}`, { body: { tank: "A", degrees: "x" } })).status).toBe(
    422,
  );
  await call(`/topics/${neuron.name}`, { body: value });
  await expect.poll(() => state.entry("A")?.value).toEqual(value);
  expect((await call(`/state/${neuron.name}/A`)).json.value).toEqual(value);
});

test("a value that only one version accepts is sent with a warning", async () => {
  const { program, join, call } = await openSite();
  const got = await subscribe(program, Bubble);
  await subscribe(
    await join("old"),
    new Neuron("Bubble", brewery, jsonCodec(z.object({ count: z.int().max(9) }))),
  );
  const post = async () =>
    (await call(`/topics/${Bubble.name}`, { body: { count: 10 } })).json.warnings;
  await expect
    .poll(post)
    .toEqual(["one version of the type refuses this: /count must be at most 9"]);
  await expect.poll(() => got[0]).toEqual({ count: 10 });
});

test("a request gets the reply, the handler's error, or the reason for neither", async () => {
  const { program, call } = await openSite();
  const runs = [];
  const responder = program.answer(Pour, ({ litres }, { signal }) => {
    runs.push(litres);
    if (litres === 2) throw Pour.error("the tank is empty", { status: 409, data: { left: 0 } });
    if (litres === 3) throw new Error("the valve sticks");
    if (litres === 5) void program.close();
    return litres === 1 ? { left: 9 } : once(signal, "abort").then(() => signal.throwIfAborted());
  });
  await responder.ready;
  const ask = async (litres, query = "") =>
    (await call(`/ask/${Pour.asked.name}${query}`, { body: { litres } })).json;
  expect(await ask(1)).toEqual({ left: 9 });
  const posted = await call(`/topics/${Pour.asked.name}`, { body: { litres: 7 } });
  expect(posted.json.warnings).toEqual([expect.stringContaining("use POST /ask/")]);
  expect(await ask(2)).toMatchObject({ status: 409, reason: "error", data: { left: 0 } });
  expect(await ask(3)).toMatchObject({ status: 500, reason: "error" });
  expect(await ask("x")).toMatchObject({ status: 422 });
  expect(await ask(1, "?timeout=soon")).toMatchObject({ status: 400 });
  expect(await ask(4, "?timeout=1s")).toMatchObject({ status: 504, reason: "timed-out" });
  expect(await ask(5)).toMatchObject({ status: 502, reason: "gone" });
  expect(await ask(6, "?timeout=300ms")).toMatchObject({ status: 503, reason: "nobody" });
  expect(runs).toEqual([1, 2, 3, 4, 5]);
});

test("a client that disconnects cancels its request, and frees its slot", async () => {
  const { program, call } = await openSite({ clientsMax: 1 });
  const signals = [];
  await program.answer(Pour, (_, { signal }) => new Promise(() => signals.push(signal))).ready;
  const cancel = new AbortController();
  const asking = call(`/ask/${Pour.asked.name}?timeout=1h`, {
    body: { litres: 1 },
    signal: cancel.signal,
  });
  await expect.poll(() => signals.length).toBe(1);
  expect(await call("/topics")).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
  cancel.abort();
  await expect(asking).rejects.toThrow(/abort/);
  await expect.poll(() => signals[0].aborted).toBe(true);
  expect((await call("/topics")).json).toContainEqual(
    expect.objectContaining({
      topic: Pour.asked.name,
      subscribers: ["cellar"],
      answerTopic: Pour.answered.name,
    }),
  );
});

test("a gateway in the program's own plexus leaves its typed values intact", async () => {
  const plexus = plexusOf("controller");
  const gateway = new HttpGateway(plexus);
  const server = createServer(gateway.handle).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { call } = clientOf(`http://127.0.0.1:${server.address().port}`);
  const state = plexus.state(Temperature);
  plexus.answer(Pour, ({ litres }) => ({ left: 10 - litres }));
  await plexus.transmit(Temperature, { tank: "A", degrees: 1 });
  await expect
    .poll(async () => (await call(`/state/${Temperature.name}/A`)).json)
    .toMatchObject({ value: { degrees: 1 }, units: { degrees: "°C" } });
  await call(`/topics/${Temperature.name}`, { body: { tank: "A", degrees: 2 } });
  expect(state.entry("A")?.value).toEqual({ tank: "A", degrees: 2 });
  await plexus.transmit(Temperature, { tank: "A", degrees: 3 });
  expect((await call(`/state/${Temperature.name}`)).json.entries).toMatchObject([
    { value: { degrees: 3 } },
  ]);
  expect((await call(`/ask/${Pour.asked.name}`, { body: { litres: 1 } })).json).toEqual({
    left: 9,
  });
  expect(await plexus.ask(new Question(Pour.asked, Pour.answered), { litres: 2 })).toEqual({
    left: 8,
  });
  await gateway.close();
  expect((await call("/topics")).status).toBe(503);
  expect(plexus.reports).toEqual([]);
});

test.for([
  ["tank=K%E4se&degrees=1", "application/x-www-form-urlencoded", /not in UTF-8/],
  ["tank=A&degrees=1e999", "application/x-www-form-urlencoded", /degrees is too large/],
  ['{"tank":"A","degrees":-1E999}', "application/json", /degrees is too large/],
])("%s would arrive changed, and is refused", async ([body, type, detail]) => {
  const { program, call } = await openSite();
  program.state(Temperature);
  const headers = { "content-type": type };
  expect((await call(`/topics/${Temperature.name}`, { body, headers })).json).toMatchObject({
    status: 400,
    detail: expect.stringMatching(detail),
  });
});

test("pipelined requests for event streams leave no slot in use", async () => {
  const { program, url, open } = await openSite({ clientsMax: 2 });
  await program.react(Bubble, () => {}).ready;
  const socket = connect(Number(new URL(url).port), "127.0.0.1");
  socket.write(`GET /events/${Bubble.name} HTTP/1.1\r\nHost: localhost\r\n\r\n`.repeat(2));
  await once(socket, "data");
  socket.destroy();
  const openTwo = async () => {
    const both = [await open(`/events/${Bubble.name}`), await open(`/events/${Bubble.name}`)];
    return both.map((response) => response.destroy().statusCode);
  };
  await expect.poll(openTwo).toEqual([200, 200]);
});
