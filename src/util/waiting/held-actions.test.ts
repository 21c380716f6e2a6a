import { expect, test } from "vitest";
import { HeldActions } from "./held-actions.ts";
import { makeLatch } from "./latch.ts";

test("a lane keeps its order and holds up no other, and all lanes share one limit", async () => {
  const [held, latch, ran] = [new HeldActions(), makeLatch(), []];
  const large = 40 * 2 ** 20;
  void held.add("a", latch.opened, large, () => void ran.push("a1"));
  void held.add("a", undefined, 0, () => void ran.push("a2"));
  const other = held.add("b", undefined, large, () => void ran.push("b"));
  expect(held.isFull).toBe(true);
  await other;
  expect([ran, held.isFull]).toEqual([["b"], false]);
  latch.open();
  await held.idle();
  expect([ran, held.isEmpty]).toEqual([["b", "a1", "a2"], true]);
});
