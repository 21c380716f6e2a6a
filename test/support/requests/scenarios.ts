/** What the request/reply tests on real sockets share with those on a simulated host. */
import { openGanglion, type Plexus, type QuestionCall } from "plexo";
import { expect, onTestFinished } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { Relay } from "../relay.ts";
import { discover, Pay, patient, probed, quietPlexus, range, statsOf } from "./network.ts";

interface Progress {
  madeCount: number;
  hasEnded: boolean;
  signal: AbortSignal | undefined;
}

/** Answers with a generator that never waits and ignores its signal. */
export function answerEndlessly(responder: Plexus): Progress {
  const generator: Progress = { madeCount: 0, hasEnded: false, signal: undefined };
  const handler = async function* (_: never, { signal }: QuestionCall) {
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

export async function expectCleanup(generator: Progress, responder: Plexus): Promise<void> {
  await until("the generator has ended", () => generator.hasEnded);
  expect(generator.signal?.aborted).toBe(true);
  await until("its slot is free", () => statsOf(responder).running === 0);
}

/** A responder, and a requester that connects to it through a relay. */
export async function openWithRelay(scheme: "pair" | "pubsub") {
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

/** Checks replies, errors, streams and cancellation, and that each request runs once. */
export async function expectRequestsToWork(requester: Plexus, responder: Plexus): Promise<void> {
  const runs: unknown[] = [];
  let hasEnded = false;
  const count = async function* () {
    try {
      for (let part = 0; ; part++) yield part;
    } finally {
      hasEnded = true;
    }
  };
  const handler = (request: unknown) => {
    runs.push(request);
    if (request === "fail") throw Pay.error("no funds", { status: 402 });
    return request === "stream" ? count() : request;
  };
  responder.answer(Pay, probed(handler));
  await discover(requester);
  const replies = range(20).map((id) => requester.ask(Pay, id, patient));
  expect(await Promise.all(replies)).toEqual(range(20));
  await expect(requester.ask(Pay, "fail", patient)).rejects.toMatchObject({ status: 402 });
  const parts: unknown[] = [];
  // More than one window of credit.
  for await (const { value, error } of requester.askAll(Pay, "stream", patient)) {
    if (parts.push(error ?? value) === 1_100) break;
  }
  expect(parts).toEqual(range(1_100));
  await until("the generator has ended", () => hasEnded);
  expect(runs).toEqual([...range(20), "fail", "stream"]);
}
