import { expect, test } from "vitest";
import { makeLatch, microtasks } from "../../../test/support/notebook.ts";
import { Backlog } from "./backlog.ts";

test("while a message is held, the following ones wait, and are then delivered in order", async () => {
  const gate = makeLatch();
  const got: number[] = [];
  const backlog = new Backlog<number>({
    deliver: (message) => {
      got.push(message);
      return message === 1 ? gate.opened : undefined;
    },
    overflowed: () => expect.fail("there is room"),
  });
  for (const message of [0, 1, 2, 3]) backlog.take(message);
  expect(got).toEqual([0, 1]);
  expect(backlog.depth).toBe(2);
  gate.open();
  await backlog.empty();
  expect(got).toEqual([0, 1, 2, 3]);
});

test("it can also be held from outside", async () => {
  const gate = makeLatch();
  const got: number[] = [];
  const backlog = new Backlog<number>({
    deliver: (message) => void got.push(message),
    overflowed: () => expect.fail("there is room"),
  });
  backlog.pauseUntil(gate.opened);
  backlog.take(1);
  expect(got).toEqual([]);
  gate.open();
  await backlog.empty();
  expect(got).toEqual([1]);
});

test("messages beyond the limits of number or bytes are reported", () => {
  const refused: number[] = [];
  const backlog = new Backlog<number>({
    deliver: () => new Promise(() => {}),
    overflowed: (message) => refused.push(message),
    bytes: { max: 10, countOf: (message) => message },
  });
  for (const message of [1, 6, 5, 4]) backlog.take(message);
  expect(refused).toEqual([5]);
  for (let count = 0; count < 1_000; count++) backlog.take(0);
  expect(refused).toEqual([5, 0, 0]);
});

test("after the close it delivers nothing more, and returns the number of waiting messages", async () => {
  const gate = makeLatch();
  const got: number[] = [];
  const backlog = new Backlog<number>({
    deliver: (message) => {
      got.push(message);
      return gate.opened;
    },
    overflowed: () => {},
  });
  for (const message of [0, 1, 2]) backlog.take(message);
  const empty = backlog.empty();
  expect(backlog.close()).toEqual([1, 2]);
  await empty;
  gate.open();
  await microtasks();
  expect(got).toEqual([0]);
});
