/** A subscriber that does not read, and one that does. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { bytesCodec } from "../../../../src/codec/bytes.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import type { QueuePolicy } from "../../../../src/core/queue.ts";
import type { PubSubGanglion } from "../../../../src/ganglion/pubsub/index.ts";
import { turn, until } from "../../../../src/testing/until.ts";
import { BareSubscriber, plexo } from "../../../support/bare-subscriber.ts";
import { outcomeOf } from "../../../support/notebook.ts";
import { incidentsOf } from "../../../support/pairs.ts";
import { PubSubNodes } from "../../../support/pubsub-nodes.ts";
import { Ends } from "../../../support/zmtp/ends.ts";

const Blob = new Neuron("Blob", new Namespace("dev.plexo.test"), bytesCodec);
const limit = 10;
const payload = new Uint8Array(200_000);

let nodes: PubSubNodes;
let ends: Ends;

beforeEach(() => {
  nodes = new PubSubNodes();
  ends = new Ends();
});

afterEach(async () => {
  ends.close();
  await nodes.close();
});

/** A publisher whose slow subscriber has a full queue, and what the other one gets from now on. */
async function withSlow(policy?: QueuePolicy): Promise<{
  readonly publisher: PubSubGanglion;
  readonly slow: BareSubscriber;
  readonly got: readonly number[];
}> {
  const queue = policy === undefined ? { limit } : { limit, policy };
  const publisher = await nodes.publisher({ queue, lingerMs: 0 });
  const slow = await slowSubscriber(publisher);
  const got: number[] = [];
  const prompt = await nodes.listener([publisher]);
  await prompt.react(Blob, (value) => void got.push(value[0] ?? 0)).ready;
  await fillQueue(publisher);
  await until("the other one has all", () => got.length === publisher.stats().sent / 2);
  got.length = 0;
  return { publisher, slow, got };
}

/** One that wants something, and reads nothing from now on. */
async function slowSubscriber(
  publisher: PubSubGanglion,
  options?: { readonly plexo: typeof plexo },
): Promise<BareSubscriber> {
  const slow = await BareSubscriber.of(publisher, ends, options);
  slow.subscribe(Blob.name);
  await publisher.ready(Blob);
  slow.pause();
  return slow;
}

async function fillQueue(publisher: PubSubGanglion): Promise<void> {
  while (publisher.stats().queueDepth < limit) {
    await publisher.transmit(Blob, payload);
    // The system takes some of it, but in the end no more.
    for (let count = 0; count < 10; count++) await turn();
  }
}

function numbered(number: number): Uint8Array {
  return payload.with(0, number);
}

/** The next numbers that it gets, once it reads. */
async function numbersAt(slow: BareSubscriber, count: number): Promise<number[]> {
  slow.resume();
  const numbers: number[] = [];
  while (numbers.length < count) {
    const number = (await slow.nextMessage())[1]?.charCodeAt(0) ?? 0;
    if (number > 0) numbers.push(number);
  }
  return numbers;
}

/** The frames of the next messages that do not fill a queue. */
async function shortMessages(subscriber: BareSubscriber, count: number): Promise<string[][]> {
  const messages: string[][] = [];
  while (messages.length < count) {
    const frames = await subscriber.nextMessage();
    if (frames.at(-1).length < payload.length) messages.push(frames);
  }
  return messages;
}

describe("a slow subscriber", () => {
  test("loses the newest messages by default, which are counted and reported, and nobody else waits", async () => {
    const { publisher, slow, got } = await withSlow();
    const incidents = incidentsOf(publisher);
    for (const number of [1, 2, 3]) await publisher.transmit(Blob, numbered(number));
    await until("the other one has them", () => got.length === 3);
    expect(publisher.stats().dropped).toEqual({ "queue-full": 3 });
    expect(publisher.stats().topics[Blob.name]?.dropped).toEqual({ "queue-full": 3 });
    const told = incidents.of("dropped").map(({ reason, topic }) => `${reason} ${topic}`);
    expect(told).toEqual(Array(3).fill(`queue-full ${Blob.name}`));
    slow.resume();
    await until("it has caught up", () => publisher.stats().queueDepth === 0);
    await publisher.transmit(Blob, numbered(4));
    expect(await numbersAt(slow, 1)).toEqual([4]);
    await until("the other one has it too", () => got.length === 4);
    expect(got).toEqual([1, 2, 3, 4]);
  });

  test("gets the same payloads later, in the compact form if it is a plexo peer", async () => {
    const queue = { limit, policy: "drop-oldest" } as const;
    const publisher = await nodes.publisher({ queue, lingerMs: 0 });
    const slow = await slowSubscriber(publisher, { plexo });
    const ours = await BareSubscriber.of(publisher, ends, { plexo });
    const foreign = await BareSubscriber.of(publisher, ends);
    for (const each of [ours, foreign]) each.subscribe(Blob.name);
    await publisher.ready(Blob, { receivers: 3 });
    await fillQueue(publisher);
    incidentsOf(publisher);
    const payloads = Array.from({ length: limit }, (_, index) => "x".repeat(1 + (index >> 1)));
    for (const text of payloads) await publisher.transmit(Blob, new TextEncoder().encode(text));
    const compact = await shortMessages(ours, limit);
    expect(compact.map(([frame], at) => frame.slice(-payloads[at].length))).toEqual(payloads);
    // Equal payloads differ by their ids.
    expect(new Set(compact.flat()).size).toBe(limit);
    expect(await shortMessages(foreign, limit)).toEqual(payloads.map((text) => [Blob.name, text]));
    slow.resume();
    expect(await shortMessages(slow, limit)).toEqual(compact);
  });

  test("with drop-oldest loses the oldest messages", async () => {
    const { publisher, slow, got } = await withSlow("drop-oldest");
    const incidents = incidentsOf(publisher);
    const numbers = Array.from({ length: limit }, (_, index) => index + 1);
    for (const number of numbers) await publisher.transmit(Blob, numbered(number));
    await until("the other one has them", () => got.length === limit);
    expect(publisher.stats().dropped).toEqual({ "queue-full": limit });
    expect(incidents.of("dropped")).toHaveLength(limit);
    expect([await numbersAt(slow, limit), got]).toEqual([numbers, numbers]);
  });

  test("with error: the sender gets an error, and the others get the message", async () => {
    const { publisher, got } = await withSlow("error");
    const incidents = incidentsOf(publisher);
    await expect(publisher.transmit(Blob, numbered(1))).rejects.toThrow(
      /^the send queue to the subscriber at 127\.0\.0\.1:\d+ is full at 10 messages/,
    );
    await until("the other one has it", () => got.length === 1);
    expect(publisher.stats().dropped).toEqual({ "queue-full": 1 });
    expect(incidents.of("dropped")).toHaveLength(1);
  });

  test("with block makes the sender wait, while the others get the message at once", async () => {
    const { publisher, slow, got } = await withSlow("block");
    const transmitted = publisher.transmit(Blob, numbered(1));
    await until("the other one has it", () => got.length === 1);
    expect(await outcomeOf(transmitted)).toBe("pending");
    await expect(publisher.transmit(Blob, numbered(2), { timeoutMs: 1 })).rejects.toThrow("full");
    await until("the other one has it", () => got.length === 2);
    expect([await numbersAt(slow, 1), got]).toEqual([[1], [1, 2]]);
    await transmitted;
    expect(publisher.stats().dropped).toEqual({ "timed-out": 1 });
  });

  test("with block makes the sender wait, which adds no timer that keeps an unreferenced publisher alive", async () => {
    const { publisher } = await withSlow("block");
    const timerCount = (): number =>
      process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
    publisher.unref();
    const before = timerCount();
    const transmitted = publisher.transmit(Blob, numbered(1));
    // The other subscriber has to confirm the message.
    while (timerCount() > before) await turn();
    expect([timerCount(), await outcomeOf(transmitted)]).toEqual([before, "pending"]);
  });

  test("that leaves ends the wait of the sender without an error", async () => {
    const { publisher, slow } = await withSlow("block");
    const incidents = incidentsOf(publisher);
    const transmitted = publisher.transmit(Blob, numbered(1));
    slow.destroy();
    await transmitted;
    await until("it is gone", () => publisher.stats().queueDepth === 0);
    const { sent, dropped } = publisher.stats();
    expect(dropped.closed).toBe(limit + 1);
    expect(incidents.of("dropped").map((incident) => [incident.reason, incident.count])).toEqual([
      ["closed", limit + 1],
      ["unconfirmed", dropped.unconfirmed],
    ]);
    expect(sent % 2).toBe(0);
  });

  test("that leaves ends the wait of flush()", async () => {
    const { publisher, slow } = await withSlow();
    incidentsOf(publisher);
    const flushed = publisher.flush();
    expect(await outcomeOf(flushed)).toBe("pending");
    slow.destroy();
    await flushed;
  });

  test("that reads nothing makes flush() reject after its time limit", async () => {
    const heartbeat = { timeoutMs: 30 };
    const publisher = await nodes.publisher({ queue: { limit }, heartbeat, lingerMs: 0 });
    await slowSubscriber(publisher);
    await fillQueue(publisher);
    incidentsOf(publisher);
    await expect(publisher.flush()).rejects.toThrow(
      /^the peer at .* has neither answered nor read anything for 30 ms/,
    );
  });
});
