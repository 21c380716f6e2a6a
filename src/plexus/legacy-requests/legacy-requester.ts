/** Sends requests with the plexo 0.2 protocol; see `protocol/requests/legacy/`. */
import type { Impulse } from "../../core/impulse.ts";
import { systemClock } from "../../io/clock.ts";
import type { Note } from "../../protocol/requests/legacy/note-codec.ts";
import { LegacyReplyMatcher } from "../../protocol/requests/legacy/reply-matcher.ts";
import type { PendingRequest } from "../requests/pending-request.ts";
import type { ResponderLeg } from "../requests/responder-leg.ts";
import type { ResponderLink } from "../requests/responder-link.ts";

export class LegacyRequester {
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

  resendNotes(nowMs: number): void {
    this.#calls.resendNotes(nowMs);
  }

  tick(nowMs: number): void {
    this.#calls.tick(nowMs);
  }
}
