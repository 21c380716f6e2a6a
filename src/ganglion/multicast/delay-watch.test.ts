import { expect, test } from "vitest";
import { DelayWatch } from "./delay-watch.ts";

const bytesPerMs = 1_000;
const slowestReceiver = "10.0.0.3";

/** A watch that has begun to follow the last of three queued messages. */
function watching() {
  const watch = new DelayWatch();
  const usage = {
    bitsPerSecondMax: bytesPerMs * 8_000,
    takenBytes: 1e9,
    withheldBytes: 1e9,
    slowestReceiver,
  };
  let nowMs = 0;
  watch.check(3, usage, nowMs);
  /** Lets time pass, in which these shares of the rate are taken and withheld. */
  const pass = (timeMs: number, { taken = 0, withheld = 0, stepMs = 100 } = {}) => {
    let cause;
    for (let passedMs = 0; passedMs < timeMs; passedMs += stepMs) {
      usage.takenBytes += taken * bytesPerMs * stepMs;
      usage.withheldBytes += withheld * bytesPerMs * stepMs;
      cause ??= watch.check(3, usage, (nowMs += stepMs));
    }
    return cause;
  };
  return { watch, usage, pass };
}

test("names the event loop after 2.5 s, although a receiver has lowered the rate earlier", () => {
  const { pass } = watching();
  expect(pass(2_400, { taken: 0.1 })).toBeUndefined();
  expect(pass(100, { taken: 0.1 })).toEqual({ kind: "event-loop" });
});

test.for([0.3, 0.9])("names the receiver for which %f of the rate is withheld", (withheld) => {
  const cause = watching().pass(2_500, { taken: 0.95 - withheld, withheld });
  expect(cause).toEqual({ kind: "receiver", address: slowestReceiver });
});

test("does not blame a receiver that explains little of the delay", () => {
  expect(watching().pass(2_500, { taken: 0.03, withheld: 0.1 })).toEqual({ kind: "event-loop" });
});

test("accepts a wait that the configured rate demands", () => {
  expect(watching().pass(60_000, { taken: 0.85, withheld: 0.1 })).toBeUndefined();
});

test("tells one long pause from a loop that keeps blocking", () => {
  const { pass } = watching();
  expect(pass(6_000, { stepMs: 6_000 })).toBeUndefined();
  expect(pass(24_000, { stepMs: 6_000 })).toEqual({ kind: "event-loop" });
});

test.for([
  [2, { kind: "event-loop" }],
  [3, undefined],
] as const)("follows its message until it is sent: %i of 3 sent", ([sentCount, cause]) => {
  const { watch, pass } = watching();
  pass(2_000);
  for (let count = 0; count < sentCount; count++) watch.sent();
  expect(pass(2_000)).toEqual(cause);
});

test("starts again after a drop, and on another channel", () => {
  const { watch, usage, pass } = watching();
  pass(2_400);
  watch.dropped();
  expect(pass(2_500)).toBeUndefined();
  expect(watch.check(3, { ...usage }, 5_000)).toBeUndefined();
});
