/** The order of a client's traffic on a full link, and what closing waits for. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { countTo } from "../websocket/site.ts";
import { collect, SetTarget, serve, Tick, visit } from "./site.ts";

const Image = new Neuron("Image", "dev.brewery", jsonCodec<string>());
const image = "x".repeat(300_000);
const order = { tank: "A", celsius: 7 };

async function pass(delayMs: number): Promise<void> {
  const endsMs = performance.now() + delayMs;
  await expect.poll(() => performance.now()).toBeGreaterThan(endsMs);
}

describe("towards a client", () => {
  test("another type, a reply, an error reply and a request all follow a burst", async () => {
    const site = await serve();
    const { plexus } = site;
    const { client } = await visit(site);
    const images = await collect(client, Image);
    const burst = async () => {
      for (const _ of countTo(30)) await plexus.transmit(Image, image);
    };
    const counts: number[] = [];
    await client.react(Tick, () => void counts.push(images.length)).ready;
    await burst();
    await plexus.transmit(Tick, 0);
    await expect.poll(() => counts).toEqual([30]);

    const responder = plexus.answer(SetTarget, async ({ celsius }) => {
      await burst();
      if (celsius < 0) throw SetTarget.error("too cold");
      return "set";
    });
    await responder.ready;
    await client.ask(SetTarget, order);
    expect(images.length).toBe(60);
    await expect(client.ask(SetTarget, { tank: "A", celsius: -1 })).rejects.toThrow("too cold");
    expect(images.length).toBe(90);

    responder.unsubscribe();
    await client.answer(SetTarget, () => `${images.length}`).ready;
    await burst();
    expect(await plexus.ask(SetTarget, order)).toBe("120");
  });

  test("a flood that fills the queue displaces no other type", async () => {
    const site = await serve({ queueBytesMax: 500_000 });
    const { client } = await visit(site);
    await collect(client, Image);
    const ticks = await collect(client, Tick);
    for (const _ of countTo(40)) await site.plexus.transmit(Image, image);
    await site.plexus.transmit(Tick, 1);
    await expect.poll(() => ticks).toEqual([1]);
    expect(client.status.getSnapshot().gaps).toBe(1);
  });
});

describe("from a client", () => {
  test("a stop passes the images whose transmit waits, and no others", async () => {
    const site = await serve();
    const arrived: unknown[] = await collect(site.plexus, Image);
    site.plexus.react(Tick, (tick) => void arrived.push(tick));
    const { client, relay } = await visit(site);
    relay.stall();
    let resolvedCount = 0;
    for (const _ of countTo(10)) void client.transmit(Image, image).then(() => resolvedCount++);
    await pass(300);
    await client.transmit(Tick, 1);
    const acceptedCount = resolvedCount;
    relay.resume();
    await client.close();
    expect([acceptedCount, arrived.indexOf(1), arrived.length]).toEqual([1, 1, 11]);
  });

  test("an unawaited burst keeps its order across types, however long it waits", async () => {
    const site = await serve();
    const arrived: unknown[] = await collect(site.plexus, Image);
    site.plexus.react(Tick, (tick) => void arrived.push(tick));
    const { client, relay } = await visit(site);
    relay.stall();
    for (const _ of countTo(10)) void client.transmit(Image, image);
    void client.transmit(Tick, 1);
    await pass(300);
    relay.resume();
    await client.close();
    expect(arrived.indexOf(1)).toBe(10);
  });

  test("a request follows the whole queue of an outage", async () => {
    const site = await serve();
    const images = await collect(site.plexus, Image);
    await site.plexus.answer(SetTarget, () => `${images.length}`).ready;
    const { client, cut, restore } = await visit(site);
    await cut();
    for (const _ of countTo(20)) await client.transmit(Image, image);
    await pass(300);
    expect((await Promise.all([client.ask(SetTarget, order), restore()]))[0]).toBe("20");
  });
});

test("a long payload keeps its characters in both directions", async () => {
  const site = await serve();
  const { client } = await visit(site);
  const texts = await collect(client, Image);
  const sent = ["🍺".repeat(100_000), `°${"🍺".repeat(100_000)}`];
  for (const text of sent) await client.transmit(Image, text);
  await expect.poll(() => texts.length).toBe(2);
  expect(texts.map((text, index) => text === sent[index])).toEqual([true, true]);
});

describe("closing", () => {
  test("a client waits as long as the server takes its messages", async () => {
    const site = await serve({ messagesPerSecondMax: 30 });
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const { client } = await visit(site);
    const ticks = await collect(site.plexus, Tick);
    // The first 30 pass at once.
    site.plexus.react(Tick, (tick) => void (tick > 30 && vi.advanceTimersByTime(1_000)));
    for (const tick of countTo(50)) await client.transmit(Tick, tick);
    await client.close();
    expect(ticks).toEqual(countTo(50));
  });

  test.each([{}, { confirm: true }])("it rejects if one is unconfirmed (%o)", async (options) => {
    const { client, cut } = await visit(await serve());
    await cut();
    void client.transmit(Tick, 1, options);
    await expect(client.close({ lingerMs: 1 })).rejects.toThrow("has not confirmed 1");
  });

  test("it rejects if the server has refused a message whose transmit had resolved", async () => {
    const { client } = await visit(await serve({ ignored: [Tick.name] }));
    await client.transmit(Tick, 1);
    await expect(client.close()).rejects.toThrow("does not serve");
  });

  test("a server waits for its own handler, and the next one gets a later request", async () => {
    const [first, second] = [await serve(), await serve()];
    const [started, gate] = [makeLatch(), makeLatch()];
    const slow = () => (started.open(), gate.opened.then(() => "first"));
    await first.plexus.answer(SetTarget, slow).ready;
    await second.plexus.answer(SetTarget, () => "second").ready;
    const { client, relay } = await visit(first);
    const replies = [client.ask(SetTarget, order)];
    await started.opened;
    void first.clients.close();
    relay.target = second.address;
    replies.push(client.ask(SetTarget, order));
    await pass(2_200);
    gate.open();
    expect(await Promise.all(replies)).toEqual(["first", "second"]);
  });

  test("a server sends its queue first", async () => {
    const site = await serve();
    const { client } = await visit(site);
    const images = await collect(client, Image);
    for (const _ of countTo(40)) await site.plexus.transmit(Image, image);
    await site.clients.close();
    await expect.poll(() => images.length).toBe(40);
  });
});

test("the messages of a client's handler precede its reply, also while the server closes", async () => {
  const site = await serve();
  const { client } = await visit(site);
  const ticks: number[] = [];
  await site.plexus.react(Tick, (tick) => void ticks.push(tick)).ready;
  const responder = client.answer(SetTarget, async () => {
    void site.clients.close();
    await pass(50);
    await client.transmit(Tick, 1);
    return "set";
  });
  await responder.ready;
  await site.plexus.ask(SetTarget, order);
  expect(ticks).toEqual([1]);
});

test("a client's awaited loop goes on while its link is silent", async () => {
  const page = await visit(await serve());
  await page.client.transmit(Tick, 0);
  await expect.poll(() => page.client.status.getSnapshot().state).toBe("connected");
  page.relay.stall();
  for (const _ of countTo(10)) await page.client.transmit(Image, image, { timeoutMs: 8_000 });
  expect(page.client.status.getSnapshot().state).toBe("connected");
});
