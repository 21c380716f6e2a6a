import { TestNetwork } from "plexo/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SetTarget, startSensor, Temperature } from "./brewery.js";

let network: TestNetwork;
beforeEach(() => {
  vi.useFakeTimers();
  network = new TestNetwork();
});
afterEach(() => network.close().finally(() => vi.useRealTimers()));

test("the sensor publishes once a minute", async () => {
  const plexus = await network.join();
  const received = vi.fn();
  plexus.react(Temperature, (value) => received(value));
  const stop = startSensor(plexus, "A", () => 11.4);

  await vi.advanceTimersByTimeAsync(5 * 60_000);
  stop();

  expect(received).toHaveBeenCalledTimes(5);
  expect(received).toHaveBeenLastCalledWith({ tank: "A", celsius: 11.4 });
});

test("a request times out if its handler hangs", async () => {
  const [thermostat, panel] = [await network.join(), await network.join()];
  thermostat.answer(SetTarget, () => new Promise<never>(() => {}));

  const reply = panel.ask(SetTarget, { tank: "A", celsius: 18 }, { timeoutMs: 30_000 });
  const outcome = reply.catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(30_000);

  expect(await outcome).toMatchObject({ reason: "timed-out" });
});
