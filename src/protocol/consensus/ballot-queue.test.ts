import { describe, expect, test } from "vitest";
import { BallotQueue } from "./ballot-queue.ts";

describe("turns", () => {
  test("types without an address come before moves, each in their order", () => {
    const turns = new BallotQueue();
    turns.addDelayed("dev.Move", 0);
    turns.addFirst("dev.A");
    turns.addFirst("dev.B");
    const given = [turns.shift(1), turns.shift(1), turns.shift(1), turns.shift(1)];
    expect(given).toEqual(["dev.A", "dev.B", "dev.Move", undefined]);
  });

  test("a type whose time has not come gets no turn, but a deadline", () => {
    const turns = new BallotQueue();
    turns.addDelayed("dev.Late", 500);
    turns.addDelayed("dev.Soon", 100);
    expect(turns.deadlineMs).toBe(100);
    expect(turns.shift(99)).toBeUndefined();
    expect(turns.shift(100)).toBe("dev.Soon");
    expect(turns.shift(100)).toBeUndefined();
    expect(turns.deadlineMs).toBe(500);
  });

  test("a deleted type does not wait any more", () => {
    const turns = new BallotQueue();
    turns.addFirst("dev.A");
    turns.addDelayed("dev.B", 10);
    turns.delete("dev.A");
    turns.delete("dev.B");
    expect(turns.size).toBe(0);
    expect(turns.has("dev.A") || turns.has("dev.B")).toBe(false);
    expect(turns.shift(20)).toBeUndefined();
  });
});
