import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { expect, onTestFinished, test, vi } from "vitest";
import { PendingRates } from "../../../../../src/cli/commands/ls/pending-rates.ts";

test("the rate of a type is awaited only while one of its senders is active", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const Press = new Neuron("Press", new Namespace("dev.brewery"), jsonCodec());
  await using plexus = new Plexus({ ganglia: [await openGanglion("pubsub://127.0.0.1:0")] });
  plexus.react(Press, () => {});
  await plexus.transmit(Press, 1);
  using network = new Network(plexus);
  const isSampled = (): boolean => {
    vi.advanceTimersByTime(1);
    const series = [...network.samplesOf(Press.name).values()];
    return series.some((samples) => samples.at(-1).value.activity?.sent !== undefined);
  };
  await expect.poll(isSampled, { interval: 1 }).toBe(true);
  const rates = new PendingRates(network, ">");
  expect(rates.isEmpty).toBe(false);
  vi.advanceTimersByTime(3_001);
  expect(rates.isEmpty).toBe(true);
});
