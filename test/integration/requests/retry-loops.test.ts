/** A loop that repeats a failed request at once must let its program read the network. */
import type { Plexus } from "plexo";
import { describe, expect, test, vi } from "vitest";
import { systemClock } from "../../../src/io/clock.ts";
import { nextTask } from "../../../src/io/fake-timers.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { quietPlexus } from "../../support/wired.ts";
import { SetTarget, serve, visit } from "../client/site.ts";

const target = { tank: "A", celsius: 4 };

async function askAll(plexus: Plexus): Promise<void> {
  for await (const { error } of plexus.askAll(SetTarget, target)) if (error) throw error;
}

/** How many calls fail before the event loop runs again; at most 1,000. */
async function failuresInOneTask(call: () => Promise<unknown>, failure: object): Promise<number> {
  // The first request searches for responders.
  await expect(call()).rejects.toMatchObject(failure);
  await nextTask();
  let hasLoopRun = false;
  setImmediate(() => (hasLoopRun = true));
  for (let count = 0; count < 1_000; count++) {
    await expect(call()).rejects.toMatchObject(failure);
    if (hasLoopRun) return count;
  }
  return 1_000;
}

/** The first failures come as early as without a loop. */
async function expectBrake(call: () => Promise<unknown>, failure: object): Promise<void> {
  const count = await failuresInOneTask(call, failure);
  expect(count).toBeGreaterThan(0);
  expect(count).toBeLessThan(200);
}

describe.each([
  ["ask", (plexus: Plexus) => plexus.ask(SetTarget, target)],
  ["askAll", askAll],
])("a loop of %s lets the event loop run", (_call, call) => {
  test("without a responder", async () => {
    const plexus = quietPlexus();
    await expectBrake(() => call(plexus), { reason: "nobody" });
  });

  test("while its own responder is busy", async () => {
    const [plexus, started, released] = [quietPlexus(), makeLatch(), makeLatch()];
    const handler = () => (started.open(), released.opened.then(() => "set"));
    await plexus.answer(SetTarget, handler, { concurrency: 1, waitingMax: 0 }).ready;
    const running = plexus.ask(SetTarget, target);
    await started.opened;
    await expectBrake(() => call(plexus), { reason: "busy" });
    released.open();
    await running;
  });

  test("while its own handler fails", async () => {
    // After a stall of 25 ms, a responder reads its sockets before it starts a handler.
    vi.spyOn(systemClock, "nowMs").mockReturnValue(systemClock.nowMs());
    const plexus = quietPlexus();
    await plexus.answer(SetTarget, () => Promise.reject(new Error("no reading yet"))).ready;
    await expectBrake(() => call(plexus), { name: "AnswerError" });
  });
});

test("a refused client's loop gets its reply after the next login", async () => {
  const site = await serve({ token: "the right token for this test" });
  await site.plexus.answer(SetTarget, () => "set").ready;
  let token = "a wrong token";
  const { client } = await visit(site, { token: () => token });
  const ask = () => client.ask(SetTarget, target);
  await expectBrake(ask, { reason: "nobody" });

  setTimeout(() => {
    token = "the right token for this test";
    client.reconnect();
  });
  let reply: string | undefined;
  while (reply === undefined) reply = await ask().catch(() => undefined);
  expect(reply).toBe("set");
});

test("a loop of transmit in a refused client lets the event loop run", async () => {
  const site = await serve({ token: "the right token for this test" });
  const { client } = await visit(site, { token: "a wrong token" });
  await expectBrake(() => client.transmit(SetTarget.asked, target), { name: "TransportError" });
});
