/**
 * Requests on real sockets: each transport, large replies, and a blocked event loop. Timeouts, closing
 * and topologies are tested on a simulated host, in src/plexus/requests/.
 */
import { AnswerError } from "plexo";
import { expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import {
  block,
  discover,
  openChain,
  openPlexuses,
  Pay,
  patient,
  probed,
  quietPlexus,
  range,
  transports,
} from "../../support/requests/network.ts";
import {
  answerEndlessly,
  expectCleanup,
  expectRequestsToWork,
  openWithRelay,
} from "../../support/requests/scenarios.ts";

test.each(["pair", "pub/sub", "multicast", "pair with CURVE + multicast + pub/sub"])(
  "over %s, requests work",
  async (chain) => {
    const { requester, responder } = await openChain(chain);
    await expectRequestsToWork(requester, responder);
  },
);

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

test.each(transports)("over %s, a request that expired in a pause does not start", async (each) => {
  const [responder, requester] = await openPlexuses(each);
  const runs: string[] = [];
  responder.answer(
    Pay,
    probed((request: string) => runs.push(request)),
  );
  await discover(requester);
  const stale = requester.ask(Pay, "stale", { timeoutMs: 50 });
  block(150);
  await expect(stale).rejects.toMatchObject({ reason: "timed-out" });
  await requester.ask(Pay, "fresh", patient);
  expect(runs).toEqual(["fresh"]);
});

test("a local stream that never waits lets timers run", async () => {
  const plexus = quietPlexus([]);
  const generator = answerEndlessly(plexus);
  const controller = new AbortController();
  const reply = plexus.ask(Pay, null, { ...patient, signal: controller.signal });
  await until("the generator runs", () => generator.madeCount > 0);
  setTimeout(() => controller.abort(new Error("timeout")), 50);
  await expect(reply).rejects.toThrow(/timeout/);
  await expectCleanup(generator, plexus);
});

/** The transfer of many megabytes takes as long as the machine needs. */
const unlimited = { timeoutMs: Number.POSITIVE_INFINITY };

test.each(["pair", "pub/sub"] as const)("over %s, 60 replies of 500 kB arrive", async (each) => {
  const [responder, requester] = await openPlexuses(each);
  const photo = "x".repeat(500_000);
  responder.answer(Pay, () => photo);
  await discover(requester);
  const lengths = range(60).map(async (id) => (await requester.ask(Pay, id, unlimited)).length);
  expect(await Promise.all(lengths)).toEqual(range(60).map(() => photo.length));
  expect(responder.stats().dropped).toEqual({});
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
  for await (const { value, error } of requester.askAll(Pay, null, unlimited)) {
    lengths.push(error ?? value.length);
  }
  expect(lengths).toEqual(range(100).map(() => part.length));
});

test("an error gets through behind more than 64 MiB of replies", async () => {
  const [store, till] = await openPlexuses("pair");
  const long = "x".repeat(2 ** 20);
  const handler = async (id) => {
    if (id === 89) throw new AnswerError("declined");
    return long;
  };
  store.answer(Pay, probed(handler));
  await discover(till);
  const outcomeOf = (id) =>
    till.ask(Pay, id, unlimited).then(
      () => "ok",
      ({ message }) => message,
    );
  expect(await Promise.all(range(90).map(outcomeOf))).toEqual([
    ...range(89).map(() => "ok"),
    "declined",
  ]);
});
