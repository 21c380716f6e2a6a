import { expect, test } from "vitest";
import { ReleasedSenders } from "./released-senders.ts";

const follow = { kind: "follow", leaseMs: 30_000 };
const beat = { kind: "beat", intervalMs: 1_000, seeks: false, isForAll: false };

// The subscriber has the name "5", and renews at 20 s.
test.each([
  ["nobody else looks", [], true],
  ["a lower name looks", [[follow, "3", 12_000]], false],
  ["only a higher name looks", [[follow, "7", 12_000]], true],
  ["the lower name has missed its turn", [[follow, "3", 7_000]], true],
  [
    "the lower name has left",
    [
      [follow, "3", 12_000],
      [{ ...follow, leaseMs: 0 }, "3", 13_000],
    ],
    true,
  ],
  [
    "a released sender is present",
    [
      [beat, "9", 11_000],
      [follow, "3", 12_000],
    ],
    true,
  ],
  [
    "a current sender has started",
    [
      [{ ...beat, seeks: true }, "9", 11_000],
      [follow, "3", 12_000],
    ],
    false,
  ],
  [
    "the released sender has long gone",
    [
      [beat, "9", -12_000],
      [follow, "3", 12_000],
    ],
    false,
  ],
])("the subject of a routine renewal when %s", (_, heard, expected) => {
  const released = new ReleasedSenders("5");
  for (const [message, peer, atMs] of heard) released.heard(message, peer, atMs);
  expect(released.needsCommonSubject(true, 20_000)).toBe(expected);
});

test("a bridge looks once for all its subscribers, but passes on every new one", () => {
  const released = new ReleasedSenders("5");
  const renewals = [0, 10, 20, 10_000].map((atMs) => released.needsCommonSubject(true, atMs));
  expect(renewals).toEqual([true, false, false, true]);
  expect(released.needsCommonSubject(false, 10_001)).toBe(true);
});
