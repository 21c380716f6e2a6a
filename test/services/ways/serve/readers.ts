/** The ways to read a kept value from `plexo serve`. */
import { connect } from "plexo/client";
import { expect } from "vitest";
import { consoleAt } from "../../../support/console/running-console.ts";
import type { Reading, Type } from "../types.ts";
import type { Site } from "./site.ts";

const often = { interval: 5 };

/** After `write`, a plexus, an open and a new client state, `/state`, `/events` and `/metrics` all still show this value. The console agrees on its freshness. */
export async function expectShown(
  { plexus, server: { origin, token } }: Site,
  type: Type,
  shown: { readonly value: Pick<Reading, "tank">; readonly isStale: boolean },
  write: () => Promise<unknown>,
): Promise<void> {
  const key = shown.value.tank;
  const get = (path: string): Promise<Response> =>
    fetch(origin + path, { headers: { authorization: `Bearer ${token}` } });
  const client = connect(origin.replace("http", "ws"), { token });
  client.on("incident", () => {});
  try {
    const states = [plexus.state(type), client.state(type)];
    for (const state of states)
      await expect.poll(() => state.entry(key)?.value, often).toMatchObject(shown.value);
    await write();
    for (const state of states)
      await expect.poll(() => state.entry(key), often).toMatchObject(shown);
    const late = client.state(type, { keys: [key] });
    await expect.poll(() => late.entry(key), often).toMatchObject(shown);
  } finally {
    await client.close();
  }
  await expect
    .poll(async () => (await get(`/state/${type.name}/${key}`)).json(), often)
    .toMatchObject(shown);
  expect(await firstEventOf(await get(`/events/${type.name}`), key)).toMatchObject(shown);
  expect(await (await get("/metrics")).text()).toContain(
    `plexo_value_stale{topic="${type.name}",key="${key}"} ${Number(shown.isStale)}`,
  );
  const page = consoleAt(`${origin}/#token=${token}`, undefined);
  const readCards = async () =>
    (await page.call("values", { topic: type.name, key, limit: 1 })).entries.map(
      (each) => "stale" in each,
    );
  await expect.poll(readCards, often).toEqual([shown.isStale]);
}

async function firstEventOf({ body }: Response, key: string): Promise<unknown> {
  let text = "";
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    const [, json] = new RegExp(`data: (.*"key":"${key}".*)\\n`).exec(text) ?? [];
    if (json !== undefined) return JSON.parse(json);
  }
  return undefined;
}
