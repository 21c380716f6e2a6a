import { expect, test } from "vitest";
import { makeLatch, outcomeOf } from "../../../test/support/notebook.ts";
import { joinWaits } from "./wait.ts";

test("if one of two waits is undefined, the other one is returned unchanged", () => {
  const wait = Promise.resolve();
  expect(joinWaits(undefined, undefined)).toBeUndefined();
  expect(joinWaits(wait, undefined)).toBe(wait);
  expect(joinWaits(undefined, wait)).toBe(wait);
});

test("two waits end when both have ended, in any order", async () => {
  for (const order of [
    [0, 1],
    [1, 0],
  ] as const) {
    const gates = [makeLatch(), makeLatch()] as const;
    const wait = joinWaits(gates[0].opened, gates[1].opened) as Promise<void>;
    gates[order[0]].open();
    expect(await outcomeOf(wait)).toBe("pending");
    gates[order[1]].open();
    expect(await outcomeOf(wait)).toBe("resolved");
  }
});

test("a failure is reported when both have ended, and that of the first if both fail", async () => {
  const [one, other] = [new Error("one"), new Error("other")];
  await expect(joinWaits(Promise.reject(one), Promise.reject(other))).rejects.toBe(one);
  await expect(joinWaits(Promise.resolve(), Promise.reject(other))).rejects.toBe(other);
  const gate = makeLatch();
  const wait = joinWaits(Promise.reject(one), gate.opened) as Promise<void>;
  expect(await outcomeOf(wait)).toBe("pending");
  gate.open();
  expect(await outcomeOf(wait)).toBe(one);
});
