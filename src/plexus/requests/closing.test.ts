// @module-tag long
/** A responder that closes finishes its running requests, and hands back the others. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  Bus,
  collect,
  discover,
  openPlexuses,
  Pay,
  patient,
  probed,
  quietPlexus,
  range,
  sharedTransports,
  shop,
  statsOf,
  transports,
} from "../../../test/support/requests/network.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

const Audit = new Neuron("Audit", shop, jsonCodec());
const Price = new Question(
  new Neuron("Item", shop, jsonCodec()),
  new Neuron("Price", shop, jsonCodec()),
);
const linger = { lingerMs: 30_000 };

describe.each(transports)("over %s, during close", (transport) => {
  test("running handlers finish, and can transmit and ask", async () => {
    const [worker, till] = await openPlexuses(transport);
    const audited: unknown[] = [];
    await till.react(Audit, (id) => void audited.push(id)).ready;
    await till.answer(Price, (id) => 100 + id).ready;
    const gate = makeLatch();
    const handler = async (id: number) => {
      await gate.opened;
      await worker.transmit(Audit, id);
      // The first request of this type, so that its session opens during close.
      return await worker.ask(Price, id, patient);
    };
    worker.answer(Pay, probed(handler));
    await discover(till);
    await worker.ready(Audit);
    const replies = Promise.all(range(5).map((id) => till.ask(Pay, id, patient)));
    await until("all have started", () => statsOf(worker).running === 5);
    const closing = worker.close(linger);
    await sleep(30);
    gate.open();
    expect(await replies).toEqual([100, 101, 102, 103, 104]);
    await closing;
    await expect.poll(() => audited).toEqual(range(5));
  });

  test("a stream runs to its end", async () => {
    const [worker, till] = await openPlexuses(transport);
    const handler = async function* () {
      yield* range(1_500);
    };
    worker.answer(Pay, probed(handler));
    await discover(till);
    const parts: unknown[] = [];
    let closing: Promise<void> | undefined;
    for await (const { value, error } of till.askAll(Pay, null, patient)) {
      closing ??= worker.close(linger);
      parts.push(error ?? value);
    }
    await closing;
    expect(parts).toEqual(range(1_500));
  });

  test("a stream that outlasts lingerMs is aborted, and its reader gets `gone`", async () => {
    const [worker, till] = await openPlexuses(transport);
    let hasEnded = false;
    const handler = async function* () {
      try {
        for (;;) yield await sleep(5).then(() => "part");
      } finally {
        hasEnded = true;
      }
    };
    worker.answer(Pay, probed(handler));
    await discover(till);
    const parts = till.askAll(Pay, null, patient);
    await parts.next();
    await worker.close({ lingerMs: 200 });
    expect((await collect(parts)).at(-1)?.error).toMatchObject({ reason: "gone" });
    await until("the generator has ended", () => hasEnded);
  });
});

describe.each(sharedTransports)("over %s", (transport) => {
  test.each(["close", "unsubscribe"])("%s hands waiting requests to another", async (end) => {
    const [first, second, till] = await openPlexuses(transport, 3);
    const gate = makeLatch();
    const runs: number[] = [];
    const slow = async (id: number) => {
      runs.push(id);
      await gate.opened;
      return "first";
    };
    const subscription = first.answer(Pay, probed(slow), { concurrency: 1 });
    await discover(till);
    const replies = range(5).map((id) => till.ask(Pay, id, patient));
    await until("four requests wait", () => statsOf(first).waiting === 4);
    await second.answer(
      Pay,
      probed((id: number) => (runs.push(id), "second")),
    ).ready;
    const ending = end === "close" ? first.close(linger) : subscription.unsubscribe();
    expect(await Promise.all(replies.slice(1))).toEqual(range(4).map(() => "second"));
    gate.open();
    expect(await replies[0]).toBe("first");
    await ending;
    expect(runs.sort((a, b) => a - b)).toEqual(range(5));
    expect(statsOf(first).handled["handed-back"]).toBe(4);
  });
});

test("silenceMsMax lets a request outlast a silence", async () => {
  const bus = new Bus();
  const [worker, till] = [quietPlexus([await bus.open()]), quietPlexus([await bus.open()])];
  const gate = makeLatch();
  const signals: AbortSignal[] = [];
  const handler = probed(async (_: never, { signal }) => {
    signals.push(signal);
    await gate.opened;
    return "done";
  });
  worker.answer(Pay, handler, { silenceMsMax: 40_000 });
  worker.answer(Price, handler);
  await Promise.all([discover(till), discover(till, 1, Price)]);
  const options = { timeoutMs: 50_000 };
  const [tolerant, usual] = [till.ask(Pay, null, options), till.ask(Price, null, options)];
  await until("both have started", () => signals.length === 2);
  bus.hold();
  await expect(usual).rejects.toMatchObject({ reason: "gone" });
  await sleep(1_000);
  bus.release();
  gate.open();
  expect(await tolerant).toBe("done");
  expect(signals).toHaveLength(2);
});
