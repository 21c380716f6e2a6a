/** Clients of a server whose snapshots are never complete, because NATS cannot list its peers. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { startServer } from "./server.ts";
import { pageOf, startProgram, startReplica } from "./settings-site.ts";

const Order = new Neuron("Order", "dev.brewery", jsonCodec(), { keep: "id" });
const Tick = new Neuron("Tick", "dev.brewery", jsonCodec());
const clients = { types: [Order, Tick] };
const quickly = { retryMinMs: 10, retryMaxMs: 50 };
const host = "127.0.0.1";

const addressOf = (url: string) => ({ host, port: Number(url.split(":").at(-1)) });
const shownBy = (state) =>
  Object.fromEntries(Array.from(state.entries(), ({ key, isStale }) => [key, isStale]));

async function relayTo(url: string) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = addressOf(url);
  return relay;
}

/** A page with two open orders, whose server has gone. The till has withdrawn the first order since. */
async function startShop() {
  const url = `nats://${(await startServer()).address}`;
  const { plexus: till } = await startProgram(url);
  for (const id of ["1", "2"]) await till.transmit(Order, { id });
  const first = await startReplica(url, { clients });
  const relay = await relayTo(first.url);
  const page = pageOf(`ws://${host}:${relay.address.port}`, quickly);
  const states = [page.state(Order), page.state(Order, { keys: ["1", "2"] })];
  await expect.poll(() => states.map(shownBy)).toEqual(states.map(() => ({ 1: false, 2: false })));
  relay.target = undefined;
  await first.plexus.close();
  till.withdraw(Order, "1");
  return { url, relay, page, states };
}

test("a page drops a key that the restarted server does not have", async () => {
  const { url, relay, states } = await startShop();
  relay.target = addressOf((await startReplica(url, { clients })).url);
  await expect
    .poll(() => states.map(shownBy), { timeout: 30_000 })
    .toEqual(states.map(() => ({ 2: false })));
});

test("a page keeps its stale keys while the restarted server cannot reach NATS", async () => {
  const { url, relay, page, states } = await startShop();
  const broker = await relayTo(url);
  const relayedUrl = `nats://${host}:${broker.address.port}`;
  const second = await startReplica(relayedUrl, { clients, transport: quickly });
  broker.target = undefined;
  broker.cut();
  relay.target = addressOf(second.url);
  await expect.poll(() => page.status.getSnapshot().state).toBe("connected");
  // The server has then asked the publishers a second time.
  const askedMs = performance.now() + 8_000;
  await expect.poll(() => performance.now(), { timeout: 30_000 }).toBeGreaterThan(askedMs);
  expect(states.map(shownBy)).toEqual(states.map(() => ({ 1: true, 2: true })));
  broker.target = addressOf(url);
  await expect
    .poll(() => states.map(shownBy), { timeout: 40_000 })
    .toEqual(states.map(() => ({ 2: false })));
});

test("a program on NATS takes no value of a client's backlog for fresh", async () => {
  const url = `nats://${(await startServer()).address}`;
  const replica = await startReplica(url, { clients });
  const relay = await relayTo(replica.url);
  const { plexus } = await startProgram(url);
  const orders = plexus.state(Order);
  const page = pageOf(`ws://${host}:${relay.address.port}`, quickly);
  await page.transmit(Order, { id: "1", step: 0 });
  await expect.poll(() => shownBy(orders)).toEqual({ 1: false });
  relay.target = undefined;
  relay.cut();
  await expect.poll(() => shownBy(orders)).toEqual({ 1: true });
  await expect.poll(() => page.status.getSnapshot().state).toBe("reconnecting");
  const [fresh, handled] = [[], []];
  orders.on("change", ({ value, isStale }) => void (isStale || fresh.push(value.step)));
  await plexus.react(Order, ({ step }) => void handled.push(step)).ready;
  for (const step of [1, 2, 3]) {
    await page.transmit(Order, { id: "1", step });
    for (let tick = 0; tick < 200; tick++) await page.transmit(Tick, "x".repeat(1_000));
  }
  relay.target = addressOf(replica.url);
  await expect.poll(() => orders.fresh("1")?.step).toBe(3);
  await expect.poll(() => ({ fresh, handled })).toEqual({ fresh: [3], handled: [1, 2, 3] });
});
