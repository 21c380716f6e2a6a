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

test("a burst of frames spans several ticks, and a close behind it loses none", async () => {
  const { connect, plexus } = await startServer();
  const wire = await connect();
  const type = wire.declare(Note);
  await wire.publish(type, -1);
  const received: unknown[] = [];
  const firstTick = new Promise<number>((resolve) => {
    plexus.react(Note, (value) => {
      if (received.push(value) === 1) process.nextTick(() => resolve(received.length));
    });
  });

  const sent = Array.from({ length: 1_000 }, (_, index) => index);
  for (const value of sent) wire.send({ op: "publish", type, seq: ++wire.seq }, value);
  wire.socket.close(1000);

  expect(await firstTick).toBeLessThanOrEqual(200);
  await expect.poll(() => received).toEqual(sent);
});
