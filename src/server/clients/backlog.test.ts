import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Backlog } from "./backlog.ts";

test("each tick handles 200 connections, in the order of arrival", async () => {
  const backlog = new Backlog();
  const handled: number[] = [];
  const add = (index: number) => backlog.add({ handleLines: () => void handled.push(index) });

  for (let index = 0; index < 500; index++) add(index);
  expect(handled).toHaveLength(200);
  await nextTurn();
  add(500);
  expect(handled).toHaveLength(400);
  await nextTurn();
  await nextTurn();
  for (let index = 501; index < 701; index++) add(index);

  expect(handled).toEqual(Array.from({ length: 701 }, (_, index) => index));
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

  for (let index = 1; index < 300; index++) backlog.add({ handleLines });
  await nextTurn();

  expect(handleLines).toHaveBeenCalledTimes(300);
});
