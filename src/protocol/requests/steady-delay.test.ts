import { expect, test } from "vitest";
import { CallQueue } from "./call-queue.ts";
import { ResponderSessions } from "./responder-sessions.ts";

const address = { from: "a".repeat(16), to: "b".repeat(16), topic: "a.Valve.json", session: 1 };
const message = { bytes: new Uint8Array(1) };

/** A responder that has received opening `hello` frames for `openingMs`, each `delayMs` late. */
function opened(openingMs, delayMs) {
  const owner = { changed() {}, waiting() {}, ended() {} };
  const queue = new CallQueue({ concurrency: 10, waitingMax: 10 }, owner);
  const sessions = new ResponderSessions(() => ({ replyTopic: "a.Done.json", queue }));
  const sent = [];
  const channel = { isBlocked: false, isReachable: true, send: (frame) => void sent.push(frame) };
  const receive = (frame, nowMs) =>
    sessions.receive({ address, token: 1, endedBelow: 0, ...frame }, nowMs, () => channel);
  for (let sentMs = 0; sentMs <= openingMs; sentMs += 500)
    receive({ kind: "hello", token: 0, sentMs }, sentMs + delayMs);
  const request = (id, sentMs, timeoutMs, lateMs = delayMs) =>
    receive({ kind: "request", id, endedBelow: id, sentMs, timeoutMs, message }, sentMs + lateMs);
  return { sent, receive, request, next: (nowMs) => queue.next(nowMs, nowMs)?.id };
}

test("a request does not start if the handshake took longer than its timeout", () => {
  const { request, receive, next, sent } = opened(2_000, 2_500);
  for (const id of [0, 1]) {
    const sentMs = 3_000 + id * 1_000;
    request(id, sentMs, 1_000);
    expect([next(sentMs + 2_500), next(sentMs + 3_100)]).toEqual([undefined, undefined]);
    expect(sent.at(-1)).toMatchObject({ kind: "refuse", id, reason: "expired" });
    receive({ kind: "cancel", id }, sentMs + 3_500);
  }
});

test.each([
  [8_000, 0],
  [8_600, undefined],
])("a steady delay shortens the time for which a request may wait (%i)", (nowMs, started) => {
  const { request, receive, next } = opened(2_000, 2_500);
  request(0, 2_500, 6_000);
  receive({ kind: "hello", sentMs: 5_100 }, 7_600);
  expect(next(nowMs)).toBe(started);
});

test("after a slow handshake, a request waits for the frames that were sent before it arrived", () => {
  const { request, receive, next } = opened(2_000, 2_500);
  request(0, 2_500, 20_000);
  expect(next(5_000)).toBeUndefined();
  receive({ kind: "hello", sentMs: 3_000 }, 5_500);
  expect(next(5_500)).toBeUndefined();
  receive({ kind: "hello", sentMs: 5_100 }, 7_600);
  expect(next(7_600)).toBe(0);
});

test("a delay that lasts for an hour does not become clock drift", () => {
  const { request, receive, next } = opened(0, 0);
  for (let sentMs = 500; sentMs < 3_600_000; sentMs += 500)
    receive({ kind: "hello", sentMs }, sentMs + 2_500);
  request(0, 3_600_000, 1_000, 2_500);
  expect(next(3_602_500)).toBeUndefined();
});

test("after a lost `welcome` on a fast link, a `check` releases the request", () => {
  const { request, receive, next, sent } = opened(2_000, 1);
  request(0, 3_000, 300);
  expect([next(3_001), sent.at(-1)]).toMatchObject([undefined, { kind: "welcome", beat: 6 }]);
  const calls = [{ id: 0, received: 0, consumed: 0 }];
  receive({ kind: "check", beat: 6, fromId: 0, belowId: 1, calls, sentMs: 3_002 }, 3_003);
  expect(next(3_003)).toBe(0);
});

test("a fast `check` between two backlogs does not hide their delay", () => {
  const { request, receive, next } = opened(2_000, 2_500);
  request(0, 2_500, 20_000);
  const calls = [{ id: 0, received: 0, consumed: 0 }];
  receive({ kind: "check", beat: 6, fromId: 0, belowId: 1, calls, sentMs: 5_001 }, 5_002);
  expect(next(5_002)).toBe(0);
  request(1, 5_100, 1_000);
  expect(next(7_600)).toBeUndefined();
});

test("the first request has a slow handshake measured again, so that a short timeout need not wait", () => {
  const { request, receive, next, sent } = opened(0, 150);
  request(0, 490, 30_000);
  expect([next(640), sent.at(-1)]).toMatchObject([0, { kind: "welcome", beat: 2 }]);
  const calls = [{ id: 0, received: 0, consumed: 0 }];
  receive({ kind: "check", beat: 2, fromId: 0, belowId: 1, calls, sentMs: 790 }, 940);
  request(1, 1_000, 450);
  expect(next(1_150)).toBe(1);
});

test("a lost cancellation does not count as a fast round trip", () => {
  const { request, next } = opened(2_000, 2_500);
  for (const id of [0, 1]) {
    const sentMs = 3_000 + id * 1_000;
    request(id, sentMs, 1_000);
    expect([next(sentMs + 2_500), next(sentMs + 3_100)]).toEqual([undefined, undefined]);
  }
});

test("a slow handshake shows even if the repeats of its `hello` were lost", () => {
  const { request, next } = opened(0, 2_500);
  request(0, 2_500, 1_000);
  expect(next(5_000)).toBeUndefined();
});

test("a session that opened long ago on a fast link starts a request at once", () => {
  const { request, receive, next } = opened(0, 1);
  receive({ kind: "hello", sentMs: 2 }, 3);
  request(0, 10_000, 300);
  expect(next(10_001)).toBe(0);
});

test.each([
  ["has timed out", 15_000, undefined],
  ["has time left", 16_000, 0],
])("when the backlog of the handshake has gone, a held request %s", (_, timeoutMs, started) => {
  const { request, receive, next } = opened(9_500, 10_000);
  request(0, 10_000, timeoutMs);
  expect(next(20_000)).toBeUndefined();
  receive({ kind: "hello", sentMs: 25_500 }, 25_501);
  expect(next(25_501)).toBe(started);
});
