/** The requests of GravityMon and of the Tilt app, with the types of docs/http.md. */
import { Neuron } from "plexo";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder } from "../../support/console/running-serve.ts";
import { brewery, clientOf, openSite, plexusOf } from "./site.ts";

const gravity = z.object({
  name: z.string(),
  gravity: z.number(),
  "gravity-unit": z.literal("G"),
  temperature: z.number().meta({ unit: "°C" }),
  temp_units: z.literal("C"),
});
const Gravity = new Neuron("Gravity", brewery, jsonCodec(gravity), {
  keep: "name",
});
const tilt = z.object({ Color: z.string(), SG: z.number(), Temp: z.number().meta({ unit: "°F" }) });
const Tilt = new Neuron("Tilt", brewery, jsonCodec(tilt), { keep: "Color" });
const reading = {
  name: "tank-a",
  gravity: 1.0462,
  "gravity-unit": "G",
  temperature: 11.25,
  temp_units: "C",
};
const publishTokens = { [Gravity.name]: "spindle", [Tilt.name]: "tilt" };

test("GravityMon posts JSON, and a reading in other units is refused", async () => {
  const { program, call } = await openSite({ publishTokens });
  const state = program.state(Gravity);
  const post = (units) =>
    call(`/topics/${Gravity.name}?token=spindle`, {
      headers: { "content-type": "application/json", "user-agent": "ESP8266HTTPClient" },
      body: `{"name" : "tank-a", "ID": "2E6753", "token" : "spindle", "interval": 900, "temperature": 11.25, "temp_units": "${units}", "gravity": 1.0462, "angle": 45.34, "battery": 3.67, "RSSI": -72, "corr-gravity": 1.0460, "gravity-unit": "G", "run-time": 6.2 }`,
    });
  expect((await post("F")).json).toMatchObject({
    status: 422,
    errors: [{ pointer: "/temp_units" }],
  });
  expect((await post("C")).status).toBe(202);
  expect((await call(`/state/${Gravity.name}`)).text).not.toContain("spindle");
  await expect.poll(() => state.entry("tank-a")?.value).toEqual(reading);
});

test("GravityMon calls a URL, and the token among its fields is not published", async () => {
  const { program, call } = await openSite({ publishTokens, publishByGet: [Gravity.name] });
  const state = program.state(Gravity);
  const query =
    "name=tank-a&id=2E6753&token=spindle&interval=900&temperature=11.25&temp_units=C&gravity=1.0462&angle=45.34&battery=3.67&rssi=-72&corr-gravity=1.0460&gravity-unit=G&run-time=6.2";
  expect((await call(`/topics/${Gravity.name}?${query}`)).status).toBe(202);
  await expect.poll(() => state.entry("tank-a")?.value).toEqual(reading);
  expect((await call(`/state/${Gravity.name}`)).text).not.toContain("spindle");
});

test("the Tilt app posts a form", async () => {
  const { program, call } = await openSite({ publishTokens });
  const state = program.state(Tilt);
  const { status } = await call(`/topics/${Tilt.name}?token=tilt`, {
    headers: { "content-type": "application/x-www-form-urlencoded; charset=utf-8" },
    body: "Timepoint=43331.793&Temp=65.0&SG=1.01&Beer=Junmai+%E6%A8%BD&Color=PINK&Comment=",
  });
  expect(status).toBe(202);
  await expect
    .poll(() => state.entry("PINK")?.value)
    .toEqual({ Color: "PINK", SG: 1.01, Temp: 65 });
});

test.each([
  ["a reading", 1.046, {}, "", 2 * 3_600_000],
  ["a contact", true, {}, "", undefined],
  ["a setting", 12, { durable: true }, "", undefined],
  ["a type with a longer limit", 1.046, { staleAfterMs: 86_400_000 }, "", 86_400_000],
  ["a gateway with a longer limit", 1.046, {}, "&staleAfter=12h", 12 * 3_600_000],
])("a post has the right age limit: %s", async (_, value, options, query, limitMs) => {
  const schema = z.object({ id: z.int(), value: z.union([z.number(), z.boolean()]) });
  const Report = new Neuron("Report", brewery, jsonCodec(schema), { keep: "id", ...options });
  const program = plexusOf("gateway", [], {
    store: fileStore(makeFolder()("store")),
    timestamps: true,
  });
  const server = await serveHttp(program, `http://127.0.0.1:0?bind${query}`, { types: [Report] });
  onTestFinished(() => server.close());
  const { call } = clientOf(server.url);
  const limitsMs = [];
  await program.react(Report, (_value, impulse) => void limitsMs.push(impulse.staleAfterMs)).ready;
  await call(`/topics/${Report.name}`, { body: { id: 7, value } });
  await expect.poll(() => limitsMs).toEqual([limitMs]);
});

test("a posted reading has the default limit in other programs, and a later contact has none", async () => {
  const schema = z.object({ name: z.string(), value: z.union([z.number(), z.boolean()]) });
  const Report = new Neuron("Report", brewery, jsonCodec(schema), { keep: "name" });
  const { program, call, untilListed } = await openSite();
  const limitsMs = [];
  await program.react(Report, (_value, impulse) => void limitsMs.push(impulse.staleAfterMs)).ready;
  await untilListed(Report.name);
  for (const value of [1.046, true, 1.045])
    await call(`/topics/${Report.name}`, { body: { name: "a", value } });
  await expect.poll(() => limitsMs).toEqual([2 * 3_600_000, undefined, 2 * 3_600_000]);
});
