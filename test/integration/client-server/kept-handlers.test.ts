/** A client's subscription with `kept` to a durable type follows the state. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { memoryStore } from "../../support/memory-store.ts";
import { brewery, startServer, type Wire } from "./wire.ts";

const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(), { keep: "tank", durable: true });

async function startSite(options = {}) {
  const server = await startServer(options, { store: memoryStore() });
  const scheduler = new Plexus({ name: "scheduler", store: memoryStore() });
  server.plexus.infuse(scheduler);
  onTestFinished(() => scheduler.close());
  const page = await server.connect();
  const type = page.declare(SetPoint, { isDurable: true });
  return { ...server, scheduler, page, subscription: { op: "subscribe", type, kept: true } };
}

function valuesOf(page: Wire, tank: string) {
  const values = page.all({ op: "message" }).map(({ text }) => JSON.parse(text));
  return values.filter((each) => each.tank === tank).map(({ celsius }) => celsius);
}

test("a setting returns after an override, also if its key is too long to be sent", async () => {
  const { plexus, scheduler, page, subscription } = await startSite();
  const tanks = ["A", "B".repeat(300)];
  for (const tank of tanks) await plexus.transmit(SetPoint, { tank, celsius: 20 });
  await plexus.transmit(SetPoint, { tank: "C", celsius: 10 });
  await page.command(subscription);
  await plexus.transmit(SetPoint, { tank: "C", celsius: 11 });
  for (const tank of tanks) await scheduler.transmit(SetPoint, { tank, celsius: 4 });
  for (const tank of tanks) scheduler.withdraw(SetPoint, tank);
  await expect
    .poll(() => tanks.map((tank) => valuesOf(page, tank)))
    .toEqual(tanks.map(() => [20, 4, 20]));
  expect(valuesOf(page, "C")).toEqual([10, 11]);
});

test("a slow client gets the last value of a key whose messages were dropped", async () => {
  const { plexus, page, subscription } = await startSite({ queueBytesMax: 500_000 });
  await page.command(subscription);
  page.socket.pause();
  const note = "x".repeat(200_000);
  for (let celsius = 1; celsius <= 100; celsius++)
    await plexus.transmit(SetPoint, { tank: "A", celsius, note });
  page.socket.resume();
  await page.line({ op: "gap" });
  await expect.poll(() => valuesOf(page, "A").at(-1)).toBe(100);
});

test("a value that is too large for clients is one gap", async () => {
  const { plexus, scheduler, page, subscription } = await startSite({ messageBytesMax: 50 });
  await plexus.transmit(SetPoint, { tank: "B", celsius: 20 });
  await page.command(subscription);
  await plexus.transmit(SetPoint, { tank: "A", celsius: 1, note: "x".repeat(50) });
  // The return of this setting shows that the server has compared the other key with the state.
  await scheduler.transmit(SetPoint, { tank: "B", celsius: 4 });
  scheduler.withdraw(SetPoint, "B");
  await expect.poll(() => valuesOf(page, "B")).toEqual([20, 4, 20]);
  expect(page.all({ op: "gap" })).toMatchObject([{ count: 1 }]);
});
