import { expect, test } from "vitest";
import { readArrival } from "../marks.ts";
import { RelayFilter } from "./relay-filter.ts";

const message = readArrival(Uint8Array.of(1), {}, false, false);

test.each([
  ["drops the topic's copy right after a relay", "relay", 1, "topic", false],
  ["delivers an equal message long after a relay", "relay", 5, "topic", true],
  ["drops the late relay of a paused member", "topic", 100, "relay", false],
] as const)("%s", (_, first, tickCount, second, isDelivered) => {
  const filter = new RelayFilter();
  expect(filter.isFirst(message, first)).toBe(true);
  for (let tick = 0; tick < tickCount; tick += 1) filter.tick();
  expect(filter.isFirst(message, second)).toBe(isDelivered);
});
