import { describe, expect, it } from "vitest";
import { LegacyRequestMatcher } from "./request-matcher.ts";

const request = { from: "requester", topic: "Stock", number: 7 };

function setUp() {
  const events: string[] = [];
  const joiner = new LegacyRequestMatcher<string>({
    matched: ({ number }, message, leftMs) => events.push(`${number} ${message}, ${leftMs} ms`),
    refused: ({ number }, why) => events.push(`${number} ${why}`),
  });
  return { joiner, events };
}

describe("LegacyRequestMatcher", () => {
  it("joins a request with its note once, and subtracts the time that the note has waited", () => {
    const { joiner, events } = setUp();
    joiner.note(request, { leftMs: 5_000 }, 0);
    joiner.note(request, { leftMs: 9_000, isAgain: true }, 100);
    expect(joiner.awaits(request)).toBe(true);
    joiner.message(request, "A", 200);
    joiner.message(request, "A", 300);
    joiner.tick(60_000);
    expect(events).toEqual(["7 A, 4800 ms"]);
  });

  it("does not run a request again when its note is repeated", () => {
    const { joiner, events } = setUp();
    joiner.message(request, "A", 0);
    joiner.note(request, { leftMs: 1_000 }, 10);
    joiner.note(request, { leftMs: 990, isAgain: true }, 20);
    joiner.tick(1_020);
    expect(events).toEqual(["7 A, 1000 ms", "7 lost"]);
  });

  it.each([{ from: "other" }, { topic: "Other" }, { number: 8 }])(
    "ignores a message with %o",
    (other) => {
      const { joiner, events } = setUp();
      joiner.note(request, { leftMs: 5_000 }, 0);
      joiner.message({ ...request, ...other }, "A", 0);
      expect(events).toEqual([]);
    },
  );

  it.each([
    [100, 1_000],
    [6_000, 3_000],
    [600_000, 10_000],
  ])("with a timeout of %i ms, waits %i ms for the message", (leftMs, waitMs) => {
    const { joiner, events } = setUp();
    joiner.note(request, { leftMs }, 0);
    joiner.tick(waitMs - 1);
    expect(events).toEqual([]);
    joiner.tick(waitMs);
    expect(events).toEqual(["7 unheard"]);
  });

  it("forgets a message whose note does not arrive", () => {
    const { joiner, events } = setUp();
    joiner.message(request, "A", 0);
    joiner.tick(1_000);
    joiner.note(request, { leftMs: 5_000 }, 1_000);
    expect(events).toEqual([]);
  });

  it("does not run a request that was cancelled before its message arrived", () => {
    const { joiner, events } = setUp();
    joiner.note(request, { leftMs: 5_000 }, 0);
    joiner.drop(request);
    joiner.message(request, "A", 10);
    joiner.tick(60_000);
    expect(events).toEqual([]);
  });

  it("refuses a request while 10,000 notes wait", () => {
    const { joiner, events } = setUp();
    for (let number = 0; number <= 10_000; number++) {
      joiner.note({ ...request, number }, { leftMs: 5_000 }, 0);
    }
    expect(events).toEqual(["10000 busy"]);
  });
});
