import { expect, test } from "vitest";
import { MqttTopicState } from "./topic-state.ts";

test("a lost message of each of 3,000 senders is counted", () => {
  const state = new MqttTopicState("dev:Reading:json", "dev/Reading/json");
  let lostCount = 0;
  for (const sequence of [0, 2])
    for (let originLow = 1; originLow <= 3_000; originLow++)
      lostCount += state.gapBefore({ originHigh: 1, originLow, sequence, hops: 1 });
  expect(lostCount).toBe(3_000);
});
