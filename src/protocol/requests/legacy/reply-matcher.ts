/**
 * The requester's side of the plexo 0.2 protocol: matches each reply with its note, in either
 * order.
 */
import type { PlexusId } from "../../kept/control-messages.ts";
import type { CallEnd, CallSink } from "../requester-session.ts";
import type { AnswerNote, FailNote, Note, NoteRefusal, RequestId } from "./note-codec.ts";
import { evictExpired, keyOf } from "./request-matcher.ts";

export interface LegacyCall<M> extends RequestId {
  readonly responder: PlexusId;
  readonly replyTopic: string;
  readonly endsMs: number;
  readonly sink: Omit<CallSink<M>, "unanswered"> & { unanswered(end: CallEnd | "unheard"): void };
  /** True once the responder's offer is stale. */
  isGone(): boolean;
}

/** The id of a reply's message. */
interface ReplyId extends RequestId {
  readonly sender: PlexusId;
}

interface OpenCall<M> {
  readonly call: LegacyCall<M>;
  nextPart: number;
  readonly notes: Map<number, AnswerNote | FailNote>;
  /** The key of the message that the next note names, while that message is missing. */
  wanted: string | undefined;
}

/** Almost a month: no requester waits longer. */
const leftMsMax = 2 ** 31;
/** How many replies may wait for their notes, and for how long. Most are for other requesters. */
const messagesMax = 10_000;
const messageMs = 2_000;
/** How many notes of one call may wait behind a message that has not arrived. */
const notesMax = 10_000;

/** `closed` does not say whether the handler has started. */
const ends: Readonly<Record<NoteRefusal, CallEnd | "unheard">> = {
  busy: "busy",
  unheard: "unheard",
  closed: "aborted",
  lost: "lost",
};

export class LegacyReplyMatcher<M> {
  readonly #send: (to: PlexusId, note: Note) => void;
  readonly #open = new Map<string, OpenCall<M>>();
  readonly #messages = new Map<string, { readonly message: M; readonly untilMs: number }>();
  readonly #wanted = new Map<string, OpenCall<M>>();

  constructor(send: (to: PlexusId, note: Note) => void) {
    this.#send = send;
  }

  start(call: LegacyCall<M>, nowMs: number): void {
    this.#open.set(callKeyOf(call), { call, nextPart: 0, notes: new Map(), wanted: undefined });
    this.#sendAskNote(call, nowMs, false);
  }

  cancel(call: LegacyCall<M>): void {
    const { responder, topic, number } = call;
    if (this.#remove(call)) this.#send(responder, { kind: "drop", topic, number });
  }

  receive(from: PlexusId, note: Note): void {
    const open = this.#open.get(keyOf({ from, topic: note.topic, number: note.number }));
    if (open === undefined) return;
    if (note.kind === "refuse") {
      this.#remove(open.call);
      open.call.sink.unanswered(ends[note.why]);
    } else if ((note.kind === "answer" || note.kind === "fail") && note.part >= open.nextPart) {
      open.notes.set(note.part, note);
      this.#deliverParts(open);
      if (open.notes.size <= notesMax) return;
      this.cancel(open.call);
      open.call.sink.unanswered("lost");
    }
  }

  message({ sender: from, topic, number }: ReplyId, message: M, nowMs: number): void {
    if (this.#open.size === 0) return;
    const key = keyOf({ from, topic, number });
    this.#messages.set(key, { message, untilMs: nowMs + messageMs });
    const open = this.#wanted.get(key);
    if (open !== undefined) this.#deliverParts(open);
    if (this.#messages.size > messagesMax) evictExpired(this.#messages, nowMs, messagesMax / 2);
  }

  /**
   * Resends all notes after a reconnect, because they may have been lost with the old connection.
   */
  resendNotes(nowMs: number): void {
    for (const { call } of this.#open.values()) this.#sendAskNote(call, nowMs, true);
  }

  tick(nowMs: number): void {
    evictExpired(this.#messages, nowMs, this.#open.size === 0 ? 0 : messagesMax);
    for (const { call } of [...this.#open.values()]) {
      if (call.isGone() && this.#remove(call)) call.sink.unanswered("gone");
    }
  }

  #sendAskNote(
    { responder, topic, number, endsMs }: LegacyCall<M>,
    nowMs: number,
    isAgain: boolean,
  ): void {
    const leftMs = Math.min(Math.max(0, Math.ceil(endsMs - nowMs)), leftMsMax);
    this.#send(responder, { kind: "ask", topic, number, leftMs, isAgain });
  }

  /** Delivers the parts that are complete, in order. */
  #deliverParts(open: OpenCall<M>): void {
    const { call, notes } = open;
    for (let note = notes.get(open.nextPart); note; note = notes.get(open.nextPart)) {
      if (open.wanted !== undefined) this.#wanted.delete(open.wanted);
      if (note.kind === "fail") {
        if (this.#remove(call)) call.sink.failed(note);
        return;
      }
      let message: M | undefined;
      if (note.message !== undefined) {
        open.wanted = keyOf({ from: call.responder, topic: call.replyTopic, number: note.message });
        message = this.#messages.get(open.wanted)?.message;
        if (message === undefined) return void this.#wanted.set(open.wanted, open);
        this.#messages.delete(open.wanted);
      }
      notes.delete(open.nextPart++);
      if (!note.isLast && message !== undefined) call.sink.part(message);
      else if (note.isLast && this.#remove(call)) call.sink.completed(message);
    }
  }

  #remove(call: LegacyCall<M>): boolean {
    const open = this.#open.get(callKeyOf(call));
    if (open?.wanted !== undefined) this.#wanted.delete(open.wanted);
    open?.notes.clear();
    return this.#open.delete(callKeyOf(call));
  }
}

function callKeyOf({ responder: from, topic, number }: LegacyCall<unknown>): string {
  return keyOf({ from, topic, number });
}
