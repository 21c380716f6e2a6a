/** A client's values while it sends the queue of an outage. */
import { Neuron } from "plexo";
import { expect, test } from "vitest";
import { namespace } from "../../support/neurons.ts";
import { countTo } from "../websocket/site.ts";
import { collect, serve, Temperature, Tick, visit } from "./site.ts";

const Expiring = new Neuron("Expiring", namespace, Temperature.codec, {
  keep: "tank",
  staleAfterMs: 600_000,
});
const reading = (tank: string, celsius: number) => ({ tank, celsius });

/** Returns the list of the values that turn fresh from now on. */
function watchFresh(state) {
  const fresh = [];
  state.on("change", ({ value, isStale }) => void (value && !isStale && fresh.push(value)));
  return fresh;
}

/** More than the client sends without an acknowledgement. */
async function queueTicks(client) {
  for (const tick of countTo(20_000)) await client.transmit(Tick, tick);
}

const options = { queue: { limit: 30_000 } };

test.each([
  ["the same", false],
  ["another", true],
])("on %s server, only the last values turn fresh, and handlers get all", async (_, isOther) => {
  const first = await serve();
  const site = isOther ? await serve() : first;
  const { client, cut, restore, incidents } = await visit(first, options);
  for (const tank of "ABC") await client.transmit(Temperature, reading(tank, 1));
  // After this round trip, the client has the confirmations.
  await client.state(Temperature).ready;
  const page = (await visit(site)).client;
  // A subscriber's own limit does not make such a value fresh.
  const states = [site.plexus, page].map((each) => each.state(Temperature, { staleAfterMs: 1e6 }));
  await Promise.all(states.map(({ ready }) => ready));
  await cut();
  for (const state of states) await expect.poll(() => state.fresh("C")).toBeUndefined();
  const fresh = states.map(watchFresh);
  const messages = await collect(site.plexus, Temperature);
  const handled = [];
  site.plexus.react(Temperature, (value) => void handled.push(value), { kept: true });
  await client.transmit(Temperature, reading("A", 2));
  await queueTicks(client);
  await client.transmit(Temperature, reading("A", 3));
  client.withdraw(Temperature, "B");
  await restore(site);
  for (const [index, state] of states.entries()) {
    await expect.poll(() => [state.fresh("A"), state.fresh("C")]).not.toContain(undefined);
    const sorted = () => fresh[index].toSorted((one, other) => one.tank.localeCompare(other.tank));
    await expect.poll(sorted).toEqual([reading("A", 3), reading("C", 1)]);
    expect(state.entry("B")).toBeUndefined();
  }
  expect(messages).toEqual([reading("A", 2), reading("A", 3)]);
  const handledOf = (tank) => handled.filter((each) => each.tank === tank);
  await expect
    .poll(() => ["A", "B", "C"].map(handledOf))
    .toEqual([messages, [], [reading("C", 1)]]);
  expect(incidents.map(({ kind }) => kind)).not.toContain("peer-refused");
});

test.each([
  ["a client", {}],
  ["a client that sleeps", { name: "probe", sleeps: true }],
])("%s that is cut off in its backlog stays stale until the rest arrives", async (_, identity) => {
  const site = await serve();
  const state = site.plexus.state(Expiring);
  const { client, relay, cut, restore } = await visit(site, { ...options, ...identity });
  await client.transmit(Expiring, reading("A", 1));
  await client.state(Expiring).ready;
  await cut();
  await client.transmit(Expiring, reading("A", 2));
  await queueTicks(client);
  await client.transmit(Expiring, reading("A", 3));
  const cutAgain = new Promise((resolve) =>
    site.plexus.react(Tick, (tick) => void (tick === 0 && resolve(cut()))),
  );
  relay.target = site.address;
  await cutAgain;
  expect(state.entry("A")).toMatchObject({ value: reading("A", 2), stale: { reason: "delayed" } });
  await restore();
  await expect.poll(() => state.fresh("A")).toEqual(reading("A", 3));
});

test("a client's handler that starts during a backlog gets the last value of each key", async () => {
  const site = await serve();
  const { client, relay, cut, restore } = await visit(site, options);
  const page = (await visit(site)).client;
  await cut();
  for (const tank of "AB") await client.transmit(Temperature, reading(tank, 1));
  await queueTicks(client);
  await client.transmit(Temperature, reading("A", 2));
  const isHeld = new Promise((resolve) =>
    site.plexus.react(Tick, (tick) => void (tick === 0 && resolve(relay.hold()))),
  );
  await restore();
  const release = await isHeld;
  const handled = [];
  await page.react(Temperature, (value) => void handled.push(value), { kept: true }).ready;
  await expect.poll(() => handled).toEqual([reading("B", 1)]);
  release();
  await expect.poll(() => handled).toEqual([reading("B", 1), reading("A", 2)]);
});

test("a sleeper's queued reading turns fresh, also if it equals that of its last run", async () => {
  const site = await serve();
  const state = site.plexus.state(Expiring);
  const sleeper = { name: "probe", sleeps: true };
  const first = await visit(site, sleeper);
  await first.client.transmit(Expiring, reading("A", 1));
  await first.client.close();
  await expect.poll(() => state.entry("A").ageMs).toBeGreaterThan(200);
  const { client, cut, restore } = await visit(site, sleeper);
  await cut();
  const queuedMs = performance.now();
  await client.transmit(Expiring, reading("A", 1));
  await restore();
  await client.close();
  await expect.poll(() => state.fresh("A")).toEqual(reading("A", 1));
  expect(state.entry("A").ageMs).toBeLessThan(performance.now() - queuedMs + 100);
});
