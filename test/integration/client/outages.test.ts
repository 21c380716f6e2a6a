import { once } from "node:events";
import { describe, expect, test } from "vitest";
import { countTo } from "../websocket/site.ts";
import { collect, dropReasons, SetTarget, serve, Temperature, Tick, visit } from "./site.ts";

const a = { tank: "A", celsius: 11 };
const b = { tank: "B", celsius: 18 };

describe("publishing", () => {
  test("each message arrives once and in order, however often the connection breaks", async () => {
    const site = await serve();
    const ticks = await collect(site.plexus, Tick);
    const { client, relay, incidents } = await visit(site);
    // The server has published such a message, but cannot confirm it.
    site.plexus.react(Tick, (tick) => (tick % 3_000 === 0 ? relay.cut() : undefined));
    for (const tick of countTo(30_000)) await client.transmit(Tick, tick, { timeoutMs: Infinity });
    await client.close({ lingerMs: Infinity });
    expect(ticks).toEqual(countTo(30_000));
    expect(incidents.map(({ kind }) => kind)).toContain("connection-lost");
  });

  test("a reading that has waited in a stalled network keeps its age", async () => {
    const site = await serve();
    const state = site.plexus.state(Temperature);
    const startMs = performance.now();
    const { client, relay } = await visit(site);
    // The server cannot see the delay of the hello, so ages are too low by that much.
    const helloMsMax = performance.now() - startMs;
    relay.stall();
    await client.transmit(Temperature, a);
    await expect
      .poll(() => performance.now())
      .toBeGreaterThan(performance.now() + helloMsMax + 1_100);
    relay.resume();
    const ageMs = await new Promise((resolve) =>
      state.on("change", (entry) => resolve(entry.ageMs)),
    );
    expect(ageMs).toBeGreaterThan(1_000);
  });

  test("an idle publisher answers pings, and so stays connected", async () => {
    const { client, relay, incidents } = await visit(await serve());
    await client.transmit(Temperature, a);
    for (const _ of countTo(4)) (await relay.holdFrom("ping"))();
    expect(incidents).toEqual([]);
  });

  test("another server gets the kept values without new messages, but no withdrawn one", async () => {
    const [first, second] = [await serve(), await serve()];
    const messages = await collect(second.plexus, Temperature);
    const state = second.plexus.state(Temperature);
    const { client, cut, restore } = await visit(first);
    const own = client.state(Temperature);
    await client.transmit(Temperature, a);
    await client.transmit(Temperature, b);
    await expect.poll(() => own.size).toBe(2);
    // After this round trip, the client has the confirmations.
    await collect(client, Tick);
    await cut();
    expect([client.withdraw(Temperature, "B"), client.withdraw(Temperature, "B")]).toEqual([
      true,
      false,
    ]);
    await client.transmit(Temperature, { ...a, tank: "C" });
    await restore(second);
    await expect
      .poll(() => state.getSnapshot().entries)
      .toMatchObject([{ value: a, isStale: false }, { key: "C" }]);
    expect(messages).toEqual([{ ...a, tank: "C" }]);
  });

  test.each([
    ["block", [0, 1, 2, 3], [4]],
    ["error", [0, 1], [2, 3, 4]],
    ["drop-newest", [0, 1], []],
    ["drop-oldest", [3, 4], []],
  ] as const)("a full queue with the policy %s", async (policy, arriving, rejected) => {
    const site = await serve();
    const ticks = await collect(site.plexus, Tick);
    const { client, cut, restore, incidents } = await visit(site, { queue: { limit: 2, policy } });
    await cut();
    const outcomes = countTo(5).map((tick) =>
      client.transmit(Tick, tick).then(
        () => [],
        () => [tick],
      ),
    );
    await restore();
    expect((await Promise.all(outcomes)).flat()).toEqual(rejected);
    await client.close({ lingerMs: Infinity });
    expect(ticks).toEqual(arriving);
    expect(dropReasons(incidents)).toEqual(Array(5 - arriving.length).fill("queue-full"));
  });

  test("a blocked sender gives up by its timeout or signal, and close reports the rest", async () => {
    const { client, cut, incidents } = await visit(await serve(), { queue: { limit: 1 } });
    await cut();
    await client.transmit(Tick, 0);
    await expect(client.transmit(Tick, 1, { timeoutMs: 1 })).rejects.toThrow("within 1 ms");
    await expect(
      client.transmit(Tick, 2, { signal: AbortSignal.timeout(1) }),
    ).rejects.toMatchObject({ name: "TimeoutError" });
    await expect(client.close({ lingerMs: 1 })).rejects.toThrow("messages may be lost");
    expect(dropReasons(incidents)).toEqual(["timed-out", "aborted", "closed"]);
    await expect(client.transmit(Tick, 3)).rejects.toMatchObject({ code: "PLEXO_CLOSED" });
  });
});

describe("reading", () => {
  test("a state is stale during an outage, and then gets what has changed", async () => {
    const site = await serve();
    for (const reading of [a, b]) await site.plexus.transmit(Temperature, reading);
    const { client, cut, restore } = await visit(site);
    const state = client.state(Temperature);
    await state.ready;
    await cut();
    expect(state.entry("B")).toMatchObject({ value: b, stale: { reason: "connection-lost" } });
    expect(await client.state(Temperature).ready).toMatchObject({ isComplete: false });
    site.plexus.withdraw(Temperature, "B");
    await restore();
    await expect
      .poll(() => state.getSnapshot().entries)
      .toMatchObject([{ value: a, isStale: false }]);
    expect(client.status.getSnapshot().gaps).toBe(0);
  });

  test("a subscription continues after a gap, and gets the client's queued messages", async () => {
    const site = await serve();
    const { client, cut, restore } = await visit(site);
    const ticks = await collect(client, Tick);
    await cut();
    await site.plexus.transmit(Tick, 1);
    await client.transmit(Tick, 2);
    await restore();
    await expect.poll(() => ticks).toEqual([2]);
    expect(client.status.getSnapshot().gaps).toBe(1);
  });
});

describe("requests", () => {
  test("one that waits for the connection follows earlier messages, and an expired one never runs", async () => {
    const site = await serve();
    const events: unknown[] = await collect(site.plexus, Tick);
    await site.plexus.answer(SetTarget, ({ tank }) => `${events.push(tank)}`).ready;
    const { client, cut, restore } = await visit(site);
    await cut();
    await expect(client.ask(SetTarget, a, { timeoutMs: 1 })).rejects.toMatchObject({
      reason: "nobody",
    });
    await client.transmit(Tick, 1);
    await Promise.all([client.ask(SetTarget, b), restore()]);
    expect(events).toEqual([1, "B"]);
  });

  test("an outage aborts a client's handler, which then answers again", async () => {
    const site = await serve();
    const { client, relay } = await visit(site);
    const aborted: string[] = [];
    await client.answer(SetTarget, async ({ tank }, { signal }) => {
      if (tank === "B") return tank;
      relay.cut();
      await once(signal, "abort");
      return `${aborted.push(tank)}`;
    }).ready;
    await expect(site.plexus.ask(SetTarget, a)).rejects.toMatchObject({ reason: "gone" });
    await expect.poll(() => site.plexus.ask(SetTarget, b)).toBe("B");
    expect(aborted).toEqual(["A"]);
  });
});
