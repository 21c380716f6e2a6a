/** What becomes of a stream's messages when a program of a service closes: the next one gets them. */
import { expect, test } from "vitest";
import type { Impulse } from "../../../src/core/impulse.ts";
import type { Reactant } from "../../../src/core/reactant.ts";
import { countNeuron, numbers, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { ClosedError } from "../../../src/util/errors.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { join, manage, streamName } from "./brewery.ts";
import { type Client, startPacingServer } from "./server.ts";

/** Longer than a test waits: what comes again only after this time comes too late. */
const ackWaitMs = 60_000;

interface Scene {
  readonly sender: Client;
  /** Starts a program of the service. */
  readonly work: (reactant: Reactant<number>) => Promise<Client>;
  /** Resolves when the server has sent so many messages that nobody has confirmed. */
  readonly underWay: (count: number) => Promise<void>;
}

async function setScene(inFlightMax = 500): Promise<Scene> {
  const server = await startPacingServer({ jetstream: true });
  const sender = await join(server);
  const { consumers } = await manage(server.address);
  return {
    sender,
    work: async (reactant) => {
      const client = await join(server, {
        service: "billing",
        from: "all",
        ackWaitMs,
        inFlightMax,
      });
      await client.ganglion.react(countNeuron, reactant).ready;
      return client;
    },
    underWay: async (count) => {
      while ((await consumers.list(streamName).next())[0]?.num_ack_pending !== count);
    },
  };
}

test("the next program gets the unfinished messages at once, in order", async () => {
  const { sender, work, underWay } = await setScene();
  const gate = makeLatch();
  const first = await work(async () => {
    await gate.opened;
    throw new ClosedError("what it needs is closed");
  });
  await sendCounts(sender.ganglion, 5);
  await underWay(1);
  await until("it works on the first", () => first.ganglion.stats().delivered > 0);
  const closing = first.ganglion.close();
  gate.open();
  await closing;
  const got: unknown[] = [];
  await work((count, { delivery }: Impulse) => void got.push([count, delivery?.attempt]));
  await until("it has all", () => got.length >= 5);
  expect(got).toEqual(numbers(5).map((count) => [count, count === 0 ? 2 : 1]));
});

test("a closing program finishes the message it works on, and begins with no other", async () => {
  const { sender, work, underWay } = await setScene();
  const gate = makeLatch();
  const begun: number[] = [];
  const first = await work((count) => {
    begun.push(count);
    return gate.opened;
  });
  await sendCounts(sender.ganglion, 5);
  await underWay(1);
  await until("it works on the first", () => begun.length > 0);
  const closing = first.ganglion.close();
  gate.open();
  await closing;
  expect(begun).toEqual([0]);
  expect(first.ganglion.stats()).toMatchObject({ delivered: 1, failed: 0, dropped: {} });
  const got: number[] = [];
  await work((count) => void got.push(count));
  await until("the next one has the rest", () => got.length >= 4);
  expect(got).toEqual([1, 2, 3, 4]);
});

test("messages on their way to a program that closes are returned as well", async () => {
  const { sender, work } = await setScene(10);
  const got = new Set<number>();
  const sent = sendCounts(sender.ganglion, 2_000);
  for (const round of numbers(5)) {
    const { ganglion } = await work((count) => void got.add(count));
    await until("it is busy", () => got.size > round * 200);
    await ganglion.close();
  }
  await sent;
  await work((count) => void got.add(count));
  await until("all have come", () => got.size >= 2_000);
  expect([...got].sort((left, right) => left - right)).toEqual(numbers(2_000));
});
