/** Fills a stalled connection with numbered messages, and fails unless it becomes full. */
import { setImmediate as nextImmediate, setTimeout as sleep } from "node:timers/promises";
import type { Driver } from "./driver.ts";
import type { Site } from "./site.ts";
import type { Reading, Type } from "./types.ts";

/** Beyond what the buffers and queues of any way hold together. */
const countMax = 250;
/** How many messages follow once the connection is full. */
const queuedCount = 8;
const tank = "A".repeat(300_000);

export const image = (value: number): Reading => ({ tank, value });
/** A kept type has the tank as its key, which must be short. */
const readingOf = (type: Type, value: number): Reading =>
  type.isKept ? { tank: "A", value } : image(value);
export const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

/** True if the promise is still pending after half a second. */
export function staysPending(promise: Promise<unknown>): Promise<boolean> {
  return Promise.race([promise.then(() => false), sleep(500, true)]);
}

/**
 * Stalls the link, and publishes at the site until messages wait in its send queue.
 * @returns The values sent, and a promise until all calls of `transmit` have resolved.
 */
export async function fillFromSite(
  { expect, plexus, relay, isFull }: Site,
  typeOf: (value: number) => Type,
): Promise<{ sent: number[]; accepted: Promise<unknown> }> {
  relay.stall();
  const sent: number[] = [];
  const calls: Promise<void>[] = [];
  const send = (value: number): Promise<void> => {
    sent.push(value);
    calls.push(plexus.transmit(typeOf(value), readingOf(typeOf(value), value)));
    return nextImmediate();
  };
  while (!isFull() && sent.length < countMax) await send(sent.length);
  for (let left = queuedCount; left > 0; left--) await send(sent.length);
  expect(isFull(), "the connection is full").toBe(true);
  return { sent, accepted: Promise.all(calls) };
}

/**
 * Stalls the link, and publishes in the program until the backpressure blocks its `transmit`.
 * @returns The accepted values, and the call that waits with the next one.
 */
export async function fillFromProgram(
  { relay }: Site,
  driver: Driver,
  typeOf: (value: number) => Type,
): Promise<{ accepted: number[]; blocked: Promise<void> }> {
  relay.stall();
  for (let count = 0; count < countMax; count++) {
    const sending = driver.transmit(typeOf(count), readingOf(typeOf(count), count));
    if (await staysPending(sending)) return { accepted: upTo(count), blocked: sending };
  }
  throw new Error("the stalled link has not blocked the publisher");
}

/** Like `fillFromProgram`, but then resumes the link, and publishes more. @returns The values sent. */
export async function publishThroughStall(
  site: Site,
  driver: Driver,
  typeOf: (value: number) => Type,
): Promise<number[]> {
  const { accepted, blocked } = await fillFromProgram(site, driver, typeOf);
  site.relay.resume();
  await blocked;
  const sent = upTo(accepted.length + 1 + queuedCount);
  for (const value of sent.slice(-queuedCount))
    await driver.transmit(typeOf(value), readingOf(typeOf(value), value));
  return sent;
}
