import { expect, test } from "vitest";
import { InitialSync } from "./initial-sync.ts";

const channelOf = (peers, more = {}) => ({
  name: "me",
  peers: peers && new Set(peers),
  isOpening: false,
  ...more,
});

const here = (name, more = {}) => ({
  from: name,
  names: [name],
  others: [],
  isSure: true,
  latest: -1,
  ...more,
});

test("it is over when all have answered, those behind bridges included", () => {
  const call = new InitialSync(0);
  const channels = [channelOf(["bridge"])];
  call.handleFollowAck(here("bridge", { others: ["far", "me"] }), -1, 1);
  expect(call.result(() => channels, 1)).toMatchObject({ isOver: false });
  call.handleFollowAck(here("far"), -1, 2);
  expect(call.result(() => channels, 2)).toEqual({ isOver: true, isSure: true, missing: [] });
});

test("it waits for a sender that has not told everything", () => {
  const call = new InitialSync(0);
  const channels = [channelOf(["x"])];
  // What it had told an earlier follower of this plexus was less.
  call.handleFollowAck(here("x", { latest: 9 }), 5, 1);
  call.handleSnapshot("x", { upTo: 8, hadSnapshot: true }, 1);
  expect(call.result(() => channels, 1).isOver).toBe(false);
  call.handleSnapshot("x", { upTo: 9, hadSnapshot: true }, 2);
  expect(call.result(() => channels, 2).isOver).toBe(true);
});

test("where nobody can know who is there, it ends 250 ms after the last answer, and says so", () => {
  const call = new InitialSync(0);
  call.handleFollowAck(here("x"), -1, 100);
  expect(call.result(() => [channelOf(undefined)], 349)).toEqual({ isOver: false, nextMs: 350 });
  expect(call.result(() => [channelOf(undefined)], 350)).toMatchObject({
    isOver: true,
    isSure: false,
  });
});

test("who is silent for two seconds is named as missing", () => {
  const result = new InitialSync(0).result(() => [channelOf(["x"])], 2_000);
  expect(result).toEqual({ isOver: true, isSure: false, missing: ["x"] });
});

test("it waits for a line that is opening", () => {
  const channels = [channelOf([], { isOpening: true })];
  expect(new InitialSync(0).result(() => channels, 1).isOver).toBe(false);
});

test("it waits beyond the timeout only for a line that is loading", () => {
  const isOver = (isLoading) =>
    new InitialSync(0).result(() => [channelOf([], { isOpening: true, isLoading })], 9_000).isOver;
  expect([isOver(true), isOver(false)]).toEqual([false, true]);
});

test("while one is known to be missing, nobody else is looked for", () => {
  const call = new InitialSync(0);
  const channels = [channelOf(["x"]), channelOf(["y"])];
  let lookCount = 0;
  const look = () => {
    lookCount += 1;
    return channels;
  };
  expect(call.result(look, 1).isOver).toBe(false);
  call.handleFollowAck(here("x"), -1, 2);
  expect(call.result(look, 2).isOver).toBe(false);
  expect(lookCount).toBe(1);
  call.handleFollowAck(here("y"), -1, 3);
  expect(call.result(look, 3).isOver).toBe(true);
});

test("it waits no longer for one whose line has gone", () => {
  const call = new InitialSync(0);
  expect(call.result(() => [channelOf(["x"])], 1).isOver).toBe(false);
  call.channelClosed();
  expect(call.result(() => [], 2).isOver).toBe(true);
});

test("replies to probes do not prolong the wait for a silent plexus", () => {
  const sync = new InitialSync(0);
  const channels = [channelOf(["x", "silent"])];
  for (const nowMs of [0, 500, 1_000, 2_000])
    sync.handleFollowAck(here("x"), -1, nowMs, () => channels);
  expect(sync.result(() => channels, 2_499).isOver).toBe(false);
  expect(sync.result(() => channels, 2_500)).toMatchObject({ isOver: true, missing: ["silent"] });
});
