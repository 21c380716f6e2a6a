import { expect, test } from "vitest";
import { decideKey } from "./key-decision.ts";
import { replayedVersion, unknownVersion, versionOf } from "./version.ts";
import { ValueMaker } from "./viewed-value.ts";

const maker = new ValueMaker();
const silent = { sender: { reason: "silent", sinceMs: 5 } };
const durable = { isDurable: true };

/** The value of a sender, frozen so that a change would throw. */
function of(sender, version, details = {}, doubts = {}) {
  const arrival = { key: "A", value: sender, sender, details: { version, ...details } };
  return Object.freeze(Object.assign(maker.make(arrival, 0), { doubts: Object.freeze(doubts) }));
}

test.each([
  ["the higher version wins", [of("b", 20), of("a", 10)], [], "a, [b]"],
  ["the higher sender id wins a tie", [of("b", 10), of("a", 10)], [], "a, [b]"],
  [
    "a fresh reading beats a later stale one",
    [of("a", 10), of("b", 20, {}, silent)],
    [],
    "[a], b silent",
  ],
  [
    "an unproven reading does not",
    [of("a", 10, {}, { isUnproven: true }), of("b", 20, {}, silent)],
    [],
    "a replaced, [b silent]",
  ],
  [
    "a stale durable value stays current",
    [of("a", 10, durable), of("b", 20, durable, silent)],
    [],
    "a replaced, [b silent]",
  ],
  [
    "a broker's replay loses against a message",
    [of("a", 10), of("b", replayedVersion, { isStored: true })],
    [],
    "b replaced, [a]",
  ],
  [
    "a value from a log beats another adapter's unknown one",
    [
      of(
        "a",
        versionOf({ version: unknownVersion, sentAtMs: 5 }),
        { isStored: true },
        { own: { reason: "restored", sinceMs: 5 } },
      ),
      of("b", unknownVersion, { isStored: true }),
    ],
    [],
    "b replaced, [a restored]",
  ],
  ["a later unreadable value makes one stale", [of("a", 10)], [of("b", 20)], "[a unreadable]"],
  ["an earlier one does not", [of("a", 20)], [of("b", 10)], "[a]"],
  ["an oversized value is missed", [of("a", 10)], [of("b", 20, { isOmitted: true })], "[a missed]"],
  ["the earliest reason shows", [of("a", 10, {}, silent)], [of("b", 20)], "[a silent]"],
  [
    "a proven age overrules a fast clock",
    [
      of("fast", 3.6e9),
      Object.freeze(
        Object.assign(of("b", 20).withStaleness(), { keptAtMs: 900, uncertaintyMs: 0 }),
      ),
    ],
    [],
    "fast, [b]",
  ],
])("%s", (_, values, unusable, expected) => {
  for (const given of [values, values.toReversed()]) {
    const { verdicts, current } = decideKey({ values: given, unusable }, Object.is, 100);
    const shown = verdicts.map((verdict) => {
      const text = `${verdict.of.sender} ${verdict.stale?.reason ?? ""}`.trim();
      return verdict === current ? `[${text}]` : text;
    });
    expect(shown.join(", ")).toBe(expected);
  }
});

test("the wrong age of a lost sender's reading does not reverse two fresh ones", () => {
  const aged = (value, keptAtMs, uncertaintyMs) =>
    Object.assign(value.withStaleness(), { keptAtMs, uncertaintyMs });
  const values = [
    aged(of("newer", 3.604e9), 4_000, 0),
    aged(of("slow clock", 1e6, {}, silent), 5_000, 0),
    aged(of("delayed", 3.601e9, {}, silent), 5_200, undefined),
    aged(of("older", 3.603e9), 3_000, 0),
  ];
  expect(decideKey({ values, unusable: [] }, Object.is, 100).current.of.sender).toBe("newer");
});
