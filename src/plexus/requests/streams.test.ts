// @module-tag long
/** Reply streams: flow control, and cleanup when either side leaves. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import {
  collect,
  discover,
  openPlexuses,
  Pay,
  patient,
  plateauOf,
  probed,
  range,
  shop,
  statsOf,
  transports,
} from "../../../test/support/requests/network.ts";
import {
  answerEndlessly,
  expectCleanup,
  openWithRelay,
} from "../../../test/support/requests/scenarios.ts";
import { useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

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

  test("a timeout ends a stream on both sides, even without a reader", async () => {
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

test.for([
  ["pair", "stall"],
  ["pubsub", "cut"],
] as const)("over %s, both sides end a stream after a %s", async (row) => {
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
