/** A member whose event loop is always busy reads its sockets, but each of its timers fires late. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { MeshGanglion } from "plexo/mesh";
import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../src/io/clock.ts";
import { StallAwareClock } from "../../../src/io/stall-aware-clock.ts";
import { Count, Door, home } from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";

useSimulatedHost();
const host = "127.0.0.1";
const Who = new Question(Count, new Neuron("Name", home, jsonCodec<string>()));

function member(name: string, port: number, peers: { host: string; port: number }[] = []) {
  const mesh = new MeshGanglion({ interface: host, discovery: false, port, peers });
  const plexus = quietPlexus({ name, ganglia: [mesh] });
  plexus.answer(Who, () => name);
  return plexus;
}

/** Returns a member that is not busy, connected to one whose protocol timers are all late. */
async function besideBusyMember(lateMs: number) {
  const starts = vi.spyOn(StallAwareClock.prototype, "startTimer");
  const busy = member("busy", 7000);
  await busy.transmit(Door, "open");
  await busy.ask(Who, 0);
  await sleep(3_000);
  const busyClocks = new Set(starts.mock.contexts);
  const startTimer = systemClock.startTimer.bind(systemClock);
  const delays = vi.spyOn(systemClock, "startTimer").mockImplementation((delayMs, callback) => {
    const { contexts, results } = starts.mock;
    const isOfBusy = results.at(-1)?.type === "incomplete" && busyClocks.has(contexts.at(-1));
    return startTimer(isOfBusy ? delayMs + lateMs : delayMs, callback);
  });
  onTestFinished(() => {
    for (const spy of [starts, delays]) spy.mockRestore();
  });
  const idle = member("idle", 7001, [{ host, port: 7000 }]);
  await sleep(3_000);
  return idle;
}

test.for([200, 900])("askAll includes a member whose timers are %i ms late", async (lateMs) => {
  const idle = await besideBusyMember(lateMs);
  for (let round = 0; round < 100; round++) {
    const state = idle.state(Door);
    expect(await state.ready).toMatchObject({ isComplete: true });
    expect(state.entry()).toMatchObject({ value: "open", isStale: false });
    state.close();
    const names: string[] = [];
    for await (const { value, error } of idle.askAll(Who, 0)) names.push(value ?? String(error));
    expect(names.sort(), `round ${round}`).toEqual(["busy", "idle"]);
    await sleep(400);
  }
});
