import { expect, test } from "vitest";
import { RttEstimator } from "./rtt-estimator.ts";

test("it becomes slow with slow answers, and quick again after some quick ones", () => {
  const tempo = new RttEstimator();
  expect(tempo.roundTripMs).toBe(0);
  for (let count = 0; count < 3; count += 1) tempo.addSample(400);
  expect(tempo.roundTripMs).toBe(400);
  for (let count = 0; count < 5; count += 1) tempo.addSample(1);
  expect(tempo.roundTripMs).toBe(12.5);
});

test("a single late answer has little effect, and many make it at most 2 s slow", () => {
  const tempo = new RttEstimator();
  tempo.addSample(4_000);
  expect(tempo.roundTripMs).toBe(100);
  for (let count = 0; count < 10; count += 1) tempo.addSample(60_000);
  expect(tempo.roundTripMs).toBe(2_000);
});
