/** Reply streams: flow control, and cleanup when either side leaves. */
import { Neuron, openGanglion, type Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { Relay } from "../../support/relay.ts";
import {
  collect,
  discover,
  openPlexuses,
  Pay,
  patient,
  plateauOf,
  probed,
  quietPlexus,
  range,
  shop,
  statsOf,
  transports,
} from "../../support/requests/network.ts";

/** Answers with a generator that never waits and ignores its signal. */
function answerEndlessly(responder: Plexus) {
  const generator = { madeCount: 0, hasEnded: false, signal: undefined };
  const handler = async function* (_: never, { signal }) {
    generator.signal = signal;
    try {
      for (;;) yield generator.madeCount++;
    } finally {
      generator.hasEnded = true;
    }
  };
  responder.answer(Pay, probed(handler));
  return generator;
}

async function expectCleanup(generator, responder: Plexus): Promise<void> {
  await until("the generator has ended", () => generator.hasEnded);
  expect(generator.signal.aborted).toBe(true);
  await until("its slot is free", () => statsOf(responder).running === 0);
}

describe.each(transports)("over %s", (transport) => {
  test("the generator waits for a slow reader, and all parts arrive", async () => {
    const [responder, requester] = await openPlexuses(transport);
    const count = 1_500;
    let madeCount = 0;
    const handler = async function* () {
      while (madeCount < count) yield madeCount++;
    };
    responder.answer(Pay, probed(handler));
    await discover(requester);
    const parts: unknown[] = [];
    for await (const { value, error } of requester.askAll(Pay, null, patient)) {
      if (parts.length === 0) expect(await plateauOf(() => madeCount)).toBeLessThan(1_100);
      parts.push(error ?? value);
    }
    expect(parts).toEqual(range(count));
  });

  test("a generator that never waits ends when the reader leaves", async () => {
    const [responder, requester] = await openPlexuses(transport);
    const generator = answerEndlessly(responder);
    await discover(requester);
    for await (const { value } of requester.askAll(Pay, null, patient)) if (value === 5) break;
    await expectCleanup(generator, responder);
    expect(statsOf(requester).open).toBe(0);
  });

  const tags = transport === "pair" ? [] : ["long"];
  test("a timeout ends a stream on both sides, even without a reader", { tags }, async () => {
    const [responder, requester] = await openPlexuses(transport);
    const generator = answerEndlessly(responder);
    await discover(requester);
    const parts = requester.askAll(Pay, null, { timeoutMs: 1_500 });
    await parts.next();
    await expectCleanup(generator, responder);
    await until("the request has ended", () => statsOf(requester).open === 0);
    expect((await collect(parts)).at(-1)?.error).toMatchObject({ reason: "timed-out" });
  });

  test("the generator ends when the requester closes", async () => {
    const [responder, requester] = await openPlexuses(transport);
    const generator = answerEndlessly(responder);
    await discover(requester);
    const parts = requester.askAll(Pay, null, { timeoutMs: Number.POSITIVE_INFINITY });
    await parts.next();
    await requester.close();
    await expect(collect(parts)).rejects.toMatchObject({ name: "ClosedError" });
    await expectCleanup(generator, responder);
  });
});

test("over pub/sub, a stream of 100 parts of 500 kB is complete", { tags: "long" }, async () => {
  const [responder, requester] = await openPlexuses("pub/sub");
  const part = "x".repeat(500_000);
  const handler = async function* () {
    for (const _ of range(100)) yield part;
  };
  responder.answer(Pay, probed(handler));
  await discover(requester);
  const lengths: unknown[] = [];
  for await (const { value, error } of requester.askAll(Pay, null, patient)) {
    lengths.push(error ?? value.length);
  }
  expect(lengths).toEqual(range(100).map(() => part.length));
});

test("a local stream that never waits lets timers run", async () => {
  const plexus = quietPlexus([]);
  const generator = answerEndlessly(plexus);
  const signal = AbortSignal.timeout(50);
  await expect(plexus.ask(Pay, null, { ...patient, signal })).rejects.toThrow(/timeout/);
  await expectCleanup(generator, plexus);
});

test("readers of an idle state free their slots", async () => {
  const Door = new Neuron("Door", shop, jsonCodec(), { keep: true });
  const [responder, requester] = await openPlexuses("pair");
  await responder.transmit(Door, "shut");
  const door = responder.state(Door);
  await door.ready;
  responder.answer(
    Pay,
    probed(() => door),
    { concurrency: 2 },
  );
  await discover(requester);
  for (const _ of range(5)) {
    const parts = requester.askAll(Pay, null, patient);
    expect((await parts.next()).value).toMatchObject({ value: { value: "shut" } });
    await parts.return();
  }
  await until("all slots are free", () => statsOf(responder).running === 0);
});

/** A responder, and a requester that connects to it through a relay. */
async function openWithRelay(scheme: "pair" | "pubsub") {
  const server = await openGanglion(`${scheme}://127.0.0.1:0${scheme === "pair" ? "?bind" : ""}`);
  await server.opened;
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = server.address;
  const address = `127.0.0.1:${relay.address.port}`;
  const url = scheme === "pair" ? `pair://${address}` : `pubsub://?peers=${address}`;
  const responder = quietPlexus([server], { lingerMs: 0 });
  const requester = quietPlexus([await openGanglion(url, { retryMinMs: 10 })], { lingerMs: 0 });
  return { relay, responder, requester };
}

test.each(["pair", "pubsub"] as const)("over %s, a stream survives a reconnect", async (scheme) => {
  const { relay, responder, requester } = await openWithRelay(scheme);
  let runCount = 0;
  const handler = async function* () {
    runCount += 1;
    yield* range(2_000);
  };
  responder.answer(Pay, probed(handler), { silenceMsMax: 30_000 });
  await discover(requester);
  const parts: unknown[] = [];
  for await (const { value, error } of requester.askAll(Pay, null, patient)) {
    if (parts.push(error ?? value) === 300) relay.cut();
  }
  expect([parts, runCount]).toEqual([range(2_000), 1]);
});

test.for([
  ["pair", "stall"],
  ["pubsub", "cut"],
] as const)("over %s, both sides end a stream after a %s", { tags: ["long"] }, async (row) => {
  const [scheme, failure] = row;
  const { relay, responder, requester } = await openWithRelay(scheme);
  const generator = answerEndlessly(responder);
  await discover(requester);
  const parts = requester.askAll(Pay, null, { timeoutMs: Number.POSITIVE_INFINITY });
  await parts.next();
  relay.target = undefined;
  relay[failure]();
  expect((await collect(parts)).at(-1)?.error).toMatchObject({ reason: "gone" });
  expect(statsOf(requester).open).toBe(0);
  await expectCleanup(generator, responder);
});

test("return() ends a loop that waits for its next part, without an error", async () => {
  const [store, till] = await openPlexuses("pair");
  store.answer(Pay, async function* (_, { signal }) {
    yield "first";
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
  });
  const replies = till.askAll(Pay, null, patient);
  expect((await replies.next()).value).toMatchObject({ value: "first" });
  const waiting = replies.next();
  await replies.return();
  expect(await waiting).toEqual({ done: true, value: undefined });
});
