/** After a drain, the byte limits of a client and its server are available again. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { overheadBytes } from "../../../src/client/scheduler.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { collect, dropReasons, SetTarget, serve, Tick, visit } from "./site.ts";

test("the queue of a slow handler", async () => {
  const site = await serve();
  const { client, incidents } = await visit(site);
  const handled: number[] = [];
  let gate = makeLatch();
  const handle = async (tick: number) => {
    await gate.opened;
    handled.push(tick);
  };
  await client.react(Tick, handle, { queueBytesMax: 2 * (1 + overheadBytes) }).ready;
  const arrived = await collect(client, Tick);
  for (const ticks of [
    [1, 2, 3, 4],
    [5, 6, 7, 8],
  ]) {
    gate = makeLatch();
    for (const tick of ticks) await site.plexus.transmit(Tick, tick);
    await expect.poll(() => arrived).toContain(ticks[3]);
    gate.open();
    await expect.poll(() => handled).toContain(ticks[2]);
  }
  expect(handled).toEqual([1, 2, 3, 5, 6, 7]);
  expect(dropReasons(incidents)).toContain("queue-full");
});

test("the open requests of a client, also failed ones", async () => {
  const site = await serve({ queueBytesMax: 1 });
  await site.plexus.answer(SetTarget, ({ celsius }) => {
    if (celsius < 0) throw SetTarget.error("too cold");
    return "set";
  }).ready;
  const { client } = await visit(site);
  const ask = (celsius: number) =>
    client.ask(SetTarget, { tank: "A", celsius }, { timeoutMs: 60_000 });
  expect(await ask(1)).toBe("set");
  await expect(ask(-1)).rejects.toThrow("too cold");
  expect(await ask(2)).toBe("set");
});

test("the messages that a client has sent", async () => {
  const Text = new Neuron("Text", "dev.brewery", jsonCodec<string>());
  const site = await serve();
  const texts = await collect(site.plexus, Text);
  const { client } = await visit(site);
  for (let count = 0; count < 30; count++) await client.transmit(Text, "°".repeat(50_000));
  // It lingers until the count of unconfirmed bytes is zero.
  await client.close({ lingerMs: 3_600_000 });
  await expect.poll(() => texts.length).toBe(30);
});
