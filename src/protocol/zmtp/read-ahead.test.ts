import { expect, test } from "vitest";
import { Span } from "../span.ts";
import { ReadAhead } from "./read-ahead.ts";

const kiB = 1024;
/** A body that takes this much room, with its flags and its length. */
const bodyOf = (byteCount: number): Span => Span.of(new Uint8Array(byteCount - 5));

test("frames of any size come back in order, while others are added", () => {
  const frames = new ReadAhead(() => {});
  const sizes = [
    0,
    1,
    64 * kiB - 16,
    0,
    64 * kiB - 5,
    64 * kiB - 4,
    200 * kiB,
    3,
    40 * kiB,
    40 * kiB,
  ];
  const bodies = sizes.map((size, index) => Buffer.alloc(size, index + 1));
  const taken: [flags: number | undefined, body: Uint8Array][] = [];
  const take = () => taken.push([frames.shift(), frames.body.bytes]);
  for (const [index, body] of bodies.entries()) {
    frames.push(Span.of(body), index);
    if (index % 3 === 2) take();
  }
  while (!frames.isEmpty) take();
  const results = taken.map(([flags, body], index) => [flags, bodies[index].equals(body)]);
  expect(results).toEqual(sizes.map((_, index) => [index, true]));
  expect([frames.shift(), frames.body.byteCount]).toEqual([undefined, 0]);
});

test("a frame is copied, so that its chunk can be reused", () => {
  const frames = new ReadAhead(() => {});
  const chunk = Uint8Array.of(1, 2, 3, 4);
  const body = Span.of(chunk);
  body.move(body.chunk, 1, 3);
  frames.push(body, 0);
  chunk.fill(0);
  expect([frames.shift(), [...frames.body.bytes]]).toEqual([0, [2, 3]]);
});

test("the peer holds back from 8 MiB on, and continues below 7.75 MiB", () => {
  const changes: boolean[] = [];
  const frames = new ReadAhead((isHolding) => changes.push(isHolding));
  const push = (count: number) => {
    for (let left = count; left > 0; left--) frames.push(bodyOf(32 * kiB), 0);
    return changes.splice(0);
  };
  const shift = (count: number) => {
    for (let left = count; left > 0; left--) frames.shift();
    return changes.splice(0);
  };
  expect([push(255), push(1), push(1)]).toEqual([[], [true], []]);
  expect([shift(9), shift(1), push(8), push(1)]).toEqual([[], [false], [], [true]]);
});

test("it is full at 32 MiB, until a frame is taken", () => {
  const frames = new ReadAhead(() => {});
  const body = bodyOf(1024 * kiB);
  let count = 0;
  for (; !frames.isFull && count < 40; count++) frames.push(body, 0);
  frames.shift();
  expect([count, frames.isFull]).toEqual([32, false]);
});

test("empty frames count too", () => {
  let isHolding = false;
  const frames = new ReadAhead((given) => (isHolding = given));
  const empty = bodyOf(5);
  for (let count = 0; count < 1_700_000; count++) frames.push(empty, 0);
  expect(isHolding).toBe(true);
});
