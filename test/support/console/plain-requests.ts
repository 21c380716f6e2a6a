/** Scenes for the requests of a broker's plain clients, and the read token of `plexo serve`. */
import { openGanglion } from "plexo";
import { expect } from "vitest";
import { quietPlexus } from "../wired.ts";
import {
  all,
  amounts,
  kindsIn,
  kindsOf,
  Login,
  onEachRoute,
  onEachSubscription,
  Price,
  routesOf,
  Stock,
  subscribe,
} from "./message-routes.ts";
import { makeFolder, startServe } from "./running-serve.ts";

/** Sends a message that names a topic for its reply. */
type Request = (topic: string, payload: string) => Promise<unknown>;

async function serve(url: string) {
  const path = makeFolder();
  const served = await startServe([
    url,
    "--token-file",
    path("admin"),
    "--read-token-file",
    path("read"),
  ]);
  return { served, path, backend: quietPlexus({ ganglia: [await openGanglion(url)] }) };
}

export async function expectRequestsWithheld(url: string, request: Request): Promise<void> {
  const { served, path, backend } = await serve(url);
  const reader = await subscribe(served.reader);
  await backend.answer(Login, () => ({ amount: amounts.reply })).ready;
  const sendReading = (amount: number) => backend.transmit(Price.answered, { amount });
  await expect
    .poll(async () => {
      await sendReading(amounts.reading);
      return Object.values(reader).map(kindsIn);
    })
    .toEqual(onEachSubscription(["reading"]));
  await expect
    .poll(async () => {
      await request(Login.asked.name, JSON.stringify({ amount: amounts.request }));
      return kindsIn(await routesOf(served, path).withCalls.messages());
    })
    .toEqual(all);
  // This reading follows the requests on each route. It is the lowest, so that no mean equals another amount.
  await sendReading(657.25);
  await expect
    .poll(() => Object.values(reader))
    .toEqual(onEachSubscription(expect.stringContaining("657.25")));

  const { withCalls, others } = routesOf(served.reader, path);
  const routes: Parameters<typeof kindsOf>[0] = { ...withCalls, ...others };
  for (const [name, text] of Object.entries(reader)) routes[`subscription ${name}`] = () => text;
  expect(await kindsOf(routes)).toEqual(onEachRoute(routes, expect.toBeOneOf([[], ["reading"]])));
}

/** A client of JetStream names a reply subject with each of its readings. */
export async function expectKeptTypeTakesRequests(url: string, request: Request): Promise<void> {
  const { served, backend } = await serve(url);
  const { name } = Stock.answered;
  const state = backend.state(Stock.answered);
  await expect
    .poll(async () => {
      await request(name, JSON.stringify({ amount: amounts.reading }));
      return [state.entry()?.value, await served.reader.json(`/state/${name}`)];
    })
    .toMatchObject([
      { amount: amounts.reading },
      { entries: [{ value: { amount: amounts.reading } }] },
    ]);
}
