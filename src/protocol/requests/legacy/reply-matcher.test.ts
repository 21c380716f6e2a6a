import { describe, expect, it } from "vitest";
import type { Note } from "./note-codec.ts";
import { type LegacyCall, LegacyReplyMatcher } from "./reply-matcher.ts";

const id = { topic: "Stock", number: 7 };
const responder = "responder";

/** Starts one call. */
function setUp(isGone = () => false) {
  const sent: Note[] = [];
  const events: string[] = [];
  const calls = new LegacyReplyMatcher<string>((_, note) => sent.push(note));
  const call: LegacyCall<string> = {
    ...id,
    responder,
    replyTopic: "Level",
    endsMs: 5_000,
    isGone,
    sink: {
      part: (message) => events.push(`part ${message}`),
      completed: (message) => events.push(`completed ${message}`),
      failed: ({ message }) => events.push(`failed ${message}`),
      unanswered: (end) => events.push(end),
      unsendable: ({ message }) => events.push(message),
    },
  };
  calls.start(call, 0);
  const note = (part: number, message: number | undefined, isLast: boolean): void =>
    calls.receive(responder, { kind: "answer", ...id, part, message, isLast });
  const reply = (number: number, sender = responder): void =>
    calls.message({ sender, topic: "Level", number }, `${sender} ${number}`, 0);
  return { calls, call, sent, events, note, reply };
}

describe("LegacyReplyMatcher", () => {
  it("passes on the parts of a stream once and in order, however they arrive", () => {
    const { events, note, reply } = setUp();
    note(2, undefined, true);
    reply(21);
    note(1, 21, false);
    note(0, 20, false);
    reply(20, "other");
    expect(events).toEqual([]);
    reply(20);
    note(2, undefined, true);
    expect(events).toEqual(["part responder 20", "part responder 21", "completed undefined"]);
  });

  it("lets an error replace a part whose message could not be sent", () => {
    const { calls, events, note, reply } = setUp();
    note(0, 20, true);
    const failure = { name: "Error", message: "too long", data: new Uint8Array(0) };
    calls.receive(responder, { kind: "fail", ...id, part: 0, ...failure });
    reply(20);
    expect(events).toEqual(["failed too long"]);
  });

  it.each([
    ["busy", "busy"],
    ["unheard", "unheard"],
    ["closed", "aborted"],
    ["lost", "lost"],
  ] as const)("ends a call that its responder refuses as %s with %s", (why, end) => {
    const { calls, events } = setUp();
    calls.receive("other", { kind: "refuse", ...id, why });
    expect(events).toEqual([]);
    calls.receive(responder, { kind: "refuse", ...id, why });
    expect(events).toEqual([end]);
  });

  it("repeats the note of an open call with the remaining time, and cancels it once", () => {
    const { calls, call, sent, events, note } = setUp();
    calls.resendNotes(2_000);
    calls.cancel(call);
    calls.cancel(call);
    calls.resendNotes(3_000);
    note(0, undefined, true);
    expect(sent).toEqual([
      { kind: "ask", ...id, leftMs: 5_000, isAgain: false },
      { kind: "ask", ...id, leftMs: 3_000, isAgain: true },
      { kind: "drop", ...id },
    ]);
    expect(events).toEqual([]);
  });

  it("ends a call once when its responder is gone", () => {
    let isGone = false;
    const { calls, events } = setUp(() => isGone);
    calls.tick(100);
    expect(events).toEqual([]);
    isGone = true;
    calls.tick(200);
    calls.tick(300);
    expect(events).toEqual(["gone"]);
  });

  it("gives up a stream when over 10,000 notes wait behind a missing reply", () => {
    const { sent, events, note } = setUp();
    for (let part = 0; part <= 10_000; part++) note(part, part, false);
    expect(events).toEqual(["lost"]);
    expect(sent.at(-1)).toEqual({ kind: "drop", ...id });
  });
});
