/** Durable values that are posted to a gateway in a program's own plexus. */
import { Neuron, openGanglion } from "plexo";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { brewery, clientOf, openSite, plexusOf, reading } from "./site.ts";

const Limit = new Neuron("Limit", brewery, jsonCodec(reading()), { keep: "tank", durable: true });
const body = { tank: "A", degrees: 2 };

test("a gateway without a store refuses a durable value", async () => {
  const { program, call } = await openSite();
  program.state(Limit);
  await expect
    .poll(async () => (await call(`/topics/${Limit.name}`, { body })).json)
    .toMatchObject({ status: 502, detail: expect.stringMatching(/has no store/) });
});

test("a gateway writes values and withdrawals to the store of its plexus", async () => {
  const store = fileStore(makeFolder()("store"));
  const hub = await openGanglion("ws://127.0.0.1:0?bind");
  const plexus = plexusOf("gateway", [hub], { store });
  const server = await serveHttp(plexus, "http://127.0.0.1:0?bind");
  onTestFinished(() => server.close());
  const { call } = clientOf(server.url);
  plexusOf("panel", [await openGanglion(hub.url)]).state(Limit);
  await expect
    .poll(async () => (await call(`/topics/${Limit.name}`, { body })).json)
    .toMatchObject({ kept: true, warnings: [] });
  await call(`/topics/${Limit.name}`, { body: { ...body, tank: "B" } });
  expect((await call(`/state/${Limit.name}/B`, { method: "DELETE" })).status).toBe(202);
  await plexus.close();
  const state = plexusOf("next run", [], { store }).state(Limit);
  expect([...state.entries()]).toMatchObject([{ value: body }]);
});
