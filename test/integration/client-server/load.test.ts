/** What a server saves or defers when it has many devices. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Note, startServer } from "./wire.ts";

test("only a client whose lines confirm its clock, and get a response, needs no ping", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const { connect } = await startServer();
  const clockMs = () => Math.ceil(performance.now());
  const wires = [await connect(), await connect(), await connect()];
  const [punctual, paused, unanswered] = wires;
  for (const wire of wires) await wire.publish(wire.declare(Note), 1, { clockMs: clockMs() });

  for (let second = 0; second < 7; second++) {
    await vi.advanceTimersByTimeAsync(1_000);
    unanswered.send({ op: "pong", clockMs: clockMs() });
    await paused.publish(1, 1, { clockMs: clockMs() - 900 });
    // `publish` would advance the fake clock while it polls.
    punctual.send({ op: "publish", type: 1, seq: ++punctual.seq, clockMs: clockMs() }, 1);
    await new Promise((resolve) => punctual.socket.once("message", resolve));
  }

  await unanswered.roundTrip();
  expect(wires.map((wire) => wire.all({ op: "ping" }).length > 0)).toEqual([false, true, true]);
});

test("a burst of many clients spans several ticks, and a close behind it loses nothing", async () => {
  const { connect, plexus } = await startServer();
  const join = async () => {
    const wire = await connect();
    const type = wire.declare(Note);
    await wire.publish(type, -1);
    return { wire, type };
  };
  const clients = [];
  while (clients.length < 500)
    clients.push(...(await Promise.all(Array.from({ length: 100 }, join))));
  const received: number[] = [];
  const firstTick = new Promise<number>((resolve) => {
    plexus.react(Note, (value) => {
      if (received.push(value) === 1) setImmediate(() => resolve(received.length));
    });
  });

  let sentCount = 0;
  for (const { wire, type } of clients) {
    wire.send({ op: "publish", type, seq: ++wire.seq }, sentCount++);
    wire.send({ op: "publish", type, seq: ++wire.seq }, sentCount++);
    wire.socket.close(1000);
  }

  expect(await firstTick).toBeLessThan(sentCount);
  await expect.poll(() => received.length).toBe(sentCount);
  const byClient = (a: number, b: number) => Math.floor(a / 2) - Math.floor(b / 2);
  expect(received.toSorted(byClient)).toEqual([...Array(sentCount).keys()]);
});
