import { expect, test } from "vitest";
import { CallQueue } from "./call-queue.ts";
import { OutgoingCall, RequesterSession } from "./requester-session.ts";
import { ResponderSessions } from "./responder-sessions.ts";

const address = { from: "a".repeat(16), to: "b".repeat(16), topic: "a.Admin.json", session: 1 };
const message = { bytes: new Uint8Array(1) };
const times = { sentMs: 0, endedBelow: 0 };

function openResponder(limits = { concurrency: 1, waitingMax: 10 }) {
  const queue = new CallQueue(limits, { changed() {}, waiting() {}, ended() {} });
  const sessions = new ResponderSessions(() => ({ replyTopic: "a.Reply.json", queue }));
  const sent = [];
  const channel = { error: undefined, isBlocked: false, isReachable: true };
  channel.send = (frame) => channel.error ?? void sent.push(frame);
  const receive = (frame) => sessions.receive({ address, ...frame }, 0, () => channel);
  receive({ kind: "hello", token: 0, ...times });
  return { queue, sessions, sent, channel, receive };
}

const request = { kind: "request", id: 0, token: 1, timeoutMs: 1_000, message, ...times };

test("a session takes no request under another topic, whose permissions may differ", () => {
  const { queue, receive } = openResponder();
  receive({ ...request, address: { ...address, topic: "a.Public.json" } });
  expect(queue.waitingCount).toBe(0);
  receive(request);
  expect(queue.waitingCount).toBe(1);
});

test("all sessions together remember a limited number of missing ids", () => {
  const { sessions, receive } = openResponder();
  for (let session = 2; session < 80; session++) {
    receive({ kind: "hello", token: 0, ...times, address: { ...address, session } });
    receive({ kind: "cancel", id: 10_000, address: { ...address, session } });
    if (session % 20 === 0) sessions.tick();
  }
  expect(sessions.all.reduce((sum, { skippedCount }) => sum + skippedCount, 0)).toBe(500_000);
});

test("a refusal that found no room is sent after the next check", () => {
  const { queue, sent, channel, receive } = openResponder();
  receive(request);
  channel.error = new Error("full");
  queue.clear();
  channel.error = undefined;
  receive({ kind: "hello", token: 1, ...times });
  const calls = [{ id: 0, received: 0, consumed: 0 }];
  receive({ kind: "check", token: 1, beat: 2, fromId: 0, belowId: 1, calls });
  expect(sent.at(-1)).toMatchObject({ kind: "refuse", id: 0, reason: "handed-back" });
});

test("after a suspend, a reset lets only the requests be repeated that it has rejected", () => {
  const channel = { send() {}, isBlocked: false, isReachable: true, silenceMsMax: Infinity };
  const session = new RequesterSession(address, channel, 0);
  session.receive({ kind: "welcome", address, token: 1, beat: 1 }, 0);
  const ends = [];
  const sink = { unanswered: (end) => ends.push(end) };
  session.start(new OutgoingCall(message, 10_000, sink), 10);
  // The machine sleeps for minutes here, and its clock does not advance.
  session.start(new OutgoingCall(message, 10_000, sink), 20);
  session.receive({ kind: "reset", address, token: 1, sentMs: 20 }, 21);
  expect(ends).toEqual(["lost", "unseen"]);
});

test("a requester without a request responds to the first `welcome` with `hello`", () => {
  const sent = [];
  const session = new RequesterSession(address, { send: (frame) => void sent.push(frame) }, 0);
  for (const beat of [1, 2]) session.receive({ kind: "welcome", address, token: 1, beat }, beat);
  expect(sent).toMatchObject([{ kind: "hello", token: 1, sentMs: 1 }]);
});

test("a request that was held up starts at a later `hello`", () => {
  const { queue, sessions, channel } = openResponder();
  const receive = (frame, nowMs) => sessions.receive({ address, ...frame }, nowMs, () => channel);
  const hello = { kind: "hello", token: 1, endedBelow: 0 };
  receive({ ...request, timeoutMs: 10_000 }, 2_000);
  receive({ ...hello, sentMs: 1_900 }, 2_010);
  expect(queue.next(2_010, 2_010)).toBeUndefined();
  receive({ ...hello, sentMs: 2_400 }, 2_400);
  expect(queue.next(2_400, 2_400)).toMatchObject({ id: 0 });
});

test("a request that was held up, and then waits for its handler, expires with its requester's timeout", () => {
  const { queue, sessions, channel, sent } = openResponder();
  const receive = (frame, nowMs) => sessions.receive({ address, ...frame }, nowMs, () => channel);
  receive({ ...request, timeoutMs: 10_000 }, 2_000);
  receive({ kind: "hello", token: 1, endedBelow: 0, sentMs: 2_400 }, 2_400);
  const call = queue.next(2_400, 2_400);
  queue.refuseIfExpired(call, 9_000);
  expect(call.abortReason).toBeUndefined();
  queue.refuseIfExpired(call, 10_100);
  expect([call.abortReason, sent.at(-1).reason]).toEqual(["expired", "expired"]);
});

test("a responder that is blocked again and again starts a request that was confirmed", () => {
  const { queue, sessions, channel, sent } = openResponder();
  const receive = (frame, nowMs) => sessions.receive({ address, ...frame }, nowMs, () => channel);
  receive({ ...request, timeoutMs: 10_000 }, 1_500);
  receive({ kind: "hello", token: 1, endedBelow: 0, sentMs: 1_100 }, 1_500);
  expect(queue.next(1_500, 1_500)).toBeUndefined();
  // The next read has the confirmation, and the heartbeats that were sent during the block.
  const calls = [{ id: 0, received: 0, consumed: 0 }];
  receive({ kind: "check", token: 1, beat: sent.at(-1).beat, fromId: 0, belowId: 1, calls }, 3_500);
  for (const sentMs of [1_600, 2_100, 2_600, 3_100])
    receive({ kind: "hello", token: 1, endedBelow: 0, sentMs }, 3_500);
  sessions.tick();
  sessions.tick();
  receive({ kind: "hello", token: 1, endedBelow: 0, sentMs: 3_600 }, 5_500);
  expect(queue.next(5_500, 5_500)).toMatchObject({ id: 0 });
});
