import { expect, onTestFinished, test, vi } from "vitest";
import { SendPacer } from "../../../src/ganglion/epgm/send-pacer.ts";
import { CoalescedImmediate } from "../../../src/io/immediate.ts";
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

/** Sends one datagram in each of some ticks, and reads it back. */
async function sendSingles(pace: SendPacer, count: number): Promise<void> {
  for (let index = 0; index < count; index += 1) {
    expect(pace.take(() => {})).toBe(true);
    pace.read("a socket");
    await nextTurn();
  }
}

/** How many datagrams may be sent at once. */
function burstOf(pace: SendPacer): number {
  let count = 0;
  while (pace.take(() => {})) count += 1;
  return count;
}

test("few single datagrams need a callback in the next tick", async () => {
  const pace = new SendPacer();
  const schedule = vi.spyOn(CoalescedImmediate.prototype, "schedule");
  onTestFinished(() => schedule.mockRestore());
  await sendSingles(pace, 80);
  expect(schedule).toHaveBeenCalledTimes(10);
});

test("a burst after single datagrams is not shortened, and can be read in one tick", async () => {
  const whole = burstOf(new SendPacer());
  for (let count = 1; count <= 40; count += 1) {
    const pace = new SendPacer();
    await sendSingles(pace, count);
    const burst = burstOf(pace);
    expect(burst).toBeGreaterThanOrEqual(whole);
    expect(burst).toBeLessThan(readInTurn);
    await nextTurn();
    expect(burstOf(pace)).toBe(whole);
  }
});

test("reads between single datagrams do not add up to a backlog", async () => {
  const whole = burstOf(new SendPacer());
  for (let tickCount = 1; tickCount <= 10; tickCount += 1) {
    const pace = new SendPacer();
    for (let tick = 0; tick < tickCount; tick += 1) {
      for (let count = 0; count < 10; count += 1) pace.read("a socket");
      await sendSingles(pace, 1);
    }
    expect(burstOf(pace)).toBeGreaterThanOrEqual(whole);
  }
});

test("a quiet node throttles in the tick after it gets a backlog", async () => {
  const pace = new SendPacer();
  await sendSingles(pace, 1);
  for (let count = 0; count < readInTurn; count += 1) pace.read("a socket");
  pace.read("another socket");
  await sendSingles(pace, 1);
  expect(burstOf(pace)).toBe(4);
});
