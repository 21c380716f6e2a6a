import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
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
