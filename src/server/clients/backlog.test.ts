import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Backlog } from "./backlog.ts";

test("beyond 1,000 connections, each tick handles 200, in the order of arrival", async () => {
  const backlog = new Backlog();
  const handled: number[] = [];
  const add = (index: number) => backlog.add({ handleLines: () => void handled.push(index) });

  for (let index = 0; index < 1_300; index++) add(index);
  expect(handled).toHaveLength(1_000);
  await nextTurn();
  add(1_300);
  expect(handled).toHaveLength(1_200);
  await nextTurn();
  await nextTurn();
  for (let index = 1_301; index < 2_301; index++) add(index);

  expect(handled).toEqual(Array.from({ length: 2_301 }, (_, index) => index));
});

test("the frames of a few clients do not wait for the next tick of a busy program", () => {
  const backlog = new Backlog();
  const connection = { handleLines: vi.fn() };

  for (let index = 0; index < 2_000; index++) backlog.add(connection);

  expect(connection.handleLines).toHaveBeenCalledTimes(2_000);
});

test("a frame that arrives under fake timers does not stall later ones", async () => {
  const backlog = new Backlog();
  const handleLines = vi.fn();
  vi.useFakeTimers();
  backlog.add({ handleLines });
  vi.useRealTimers();

  for (let index = 1; index < 1_100; index++) backlog.add({ handleLines });
  await nextTurn();

  expect(handleLines).toHaveBeenCalledTimes(1_100);
});
