import { expect, onTestFinished, test } from "vitest";
import { SendPacer } from "../../../src/ganglion/epgm/send-pacer.ts";
import { freePort } from "../../support/free-port.ts";
import { openOnLoopback, someGroup } from "../../support/multicast.ts";

/** As many as Node reads from a socket in one turn of the event loop. */
const readInTurn = 32;

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("a node with much to send to many groups sends no more in a turn than it can read", async () => {
  const node = await openOnLoopback(await freePort());
  onTestFinished(() => node.close({ lingerMs: 0 }));
  const channels = await Promise.all([1, 2, 3, 4, 5].map(() => node.join(someGroup())));
  await Promise.all(channels.map((channel) => channel.openSource()));
  const sentCount = (): number => channels.reduce((sum, { sent }) => sum + (sent?.packets ?? 0), 0);
  await Promise.all(channels.map((channel) => channel.send([new Uint8Array(100_000)])));
  const counts = [0];
  while (channels.some(({ isIdle }) => !isIdle)) {
    await nextTurn();
    counts.push(sentCount());
  }
  const perTurn = counts.slice(1).map((count, index) => count - (counts[index] ?? 0));
  expect(Math.max(...perTurn)).toBeLessThanOrEqual(readInTurn);
  expect(counts.at(-1)).toBeGreaterThan(5 * readInTurn);
});

/** How many datagrams each of two senders, which never run out, sends in the next turn. */
async function sharesOf(pace: SendPacer): Promise<number[]> {
  const shares = [0, 0];
  const senders = shares.map((_, index) => {
    const send = (): void => {
      while (pace.take(send)) shares[index] = (shares[index] ?? 0) + 1;
    };
    return send;
  });
  for (const send of senders) send();
  shares.fill(0);
  await nextTurn();
  await nextTurn();
  for (const send of senders) pace.forget(send);
  return shares;
}

test("senders take turns", async () => {
  const [first = 0, second = 0] = await sharesOf(new SendPacer());
  expect(first).toBeGreaterThan(0);
  expect(second).toBe(first);
});

test("a node that has not read everything sends less, but is not silenced", async () => {
  const [whole = 0] = await sharesOf(new SendPacer());
  const behind = new SendPacer();
  const readMuch = (): void => {
    for (let count = 0; count < readInTurn; count += 1) behind.read("a socket");
  };
  readMuch();
  const shares = await sharesOf(behind);
  const least = Math.min(...shares);
  expect(least).toBeGreaterThan(0);
  expect(least).toBeLessThan(whole);
});
