/** Sends requests with the plexo 0.2 protocol; see `protocol/requests/legacy/`. */
import type { Impulse } from "../../impulse.ts";
import { systemClock } from "../../io/clock.ts";
import type { Note } from "../../protocol/questions/notes/note.ts";
import { LegacyReplyMatcher } from "../../protocol/questions/notes/reply-matcher.ts";
import type { PendingRequest } from "../questions/pending-request.ts";
import type { ResponderLeg } from "../questions/responder-leg.ts";
import type { ResponderLink } from "../questions/responder-link.ts";

export class NoteRequester {
  readonly #calls: LegacyReplyMatcher<Impulse>;

  constructor(sendNote: (to: string, note: Note) => void) {
    this.#calls = new LegacyReplyMatcher(sendNote);
  }

  /** Sends the note for a request whose message is about to be transmitted. */
  send(
    { question, impulse, endsMs }: PendingRequest,
    leg: ResponderLeg,
    link: ResponderLink,
  ): void {
    const call = {
      responder: leg.responder,
      topic: question.asked.name,
      number: impulse.label?.sequence ?? 0,
      replyTopic: question.answered.name,
      endsMs,
      sink: leg,
      isGone: () => link.isGone,
    };
    leg.sentWithNote(() => this.#calls.cancel(call));
    this.#calls.start(call, systemClock.nowMs());
  }

  receive(from: string, note: Note): void {
    this.#calls.receive(from, note);
  }

  /** Handles an ordinary message of a reply type. */
  published(sender: string, reply: Impulse): void {
    const id = { sender, topic: reply.topic, number: reply.label?.sequence ?? 0 };
    this.#calls.message(id, reply, systemClock.nowMs());
  }

  sendAgain(nowMs: number): void {
    this.#calls.resendNotes(nowMs);
  }

  tick(nowMs: number): void {
    this.#calls.tick(nowMs);
  }
}
