/**
 * Handles requests that arrive as ordinary messages, as in the plexo 0.2 protocol. Such a message
 * is a request for this plexus if a note says so, or if its sender does not use `ask`.
 */
import type { Impulse } from "../../core/impulse.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { Failure, Refusal } from "../../protocol/requests/call-frame.ts";
import { hadMark, isPlainRequest } from "../../protocol/requests/call-mark.ts";
import type { Note } from "../../protocol/requests/legacy/note-codec.ts";
import {
  keyOf,
  type LegacyRequest,
  LegacyRequestMatcher,
} from "../../protocol/requests/legacy/request-matcher.ts";
import type { Endpoint } from "../requests/endpoint.ts";
import type { ResponderParts } from "../requests/service-parts.ts";
import { type CallTimes, PublishedCall } from "../requests/sessionless-calls.ts";

/** Requesters announce themselves within this time after a connection opens. */
const settlingMs = 300;
/** The maximum number of messages held back during that time. */
const heldMax = 1_000;

export class LegacyResponder {
  readonly #parts: ResponderParts;
  readonly #endpointOf: (topic: string) => Endpoint | undefined;
  readonly #matcher: LegacyRequestMatcher<Impulse>;
  readonly #calls = new Map<string, IncomingLegacyCall>();
  /** Messages from unknown senders, which may turn out to be plexo 0.2 requesters. */
  #held: (readonly [sender: string, message: Impulse])[] = [];
  #settledAtMs = 0;
  #timer: ClockTimer | undefined;

  constructor(parts: ResponderParts, endpointOf: (topic: string) => Endpoint | undefined) {
    this.#parts = parts;
    this.#endpointOf = endpointOf;
    this.#matcher = new LegacyRequestMatcher({
      matched: (request, message, leftMs) => this.#start(request, message, leftMs),
      refused: ({ from, topic, number }, why) =>
        parts.sendNote(from, { kind: "refuse", topic, number, why }),
    });
  }

  receive(from: string, note: Note): void {
    const request = { from, topic: note.topic, number: note.number };
    const call = this.#calls.get(keyOf(request));
    if (note.kind === "drop") {
      this.#matcher.drop(request);
      call?.cancel();
    } else if (note.kind === "ask" && (call === undefined || call.state === "ended")) {
      if (this.#endpointOf(note.topic) === undefined) this.#refuseClosed(request);
      else this.#matcher.note(request, note, systemClock.nowMs());
    }
  }

  /** Handles an ordinary message of a request type from another program that assigns ids. */
  published(sender: string, message: Impulse): void {
    const nowMs = systemClock.nowMs();
    const isEarly = nowMs < this.#settledAtMs && message.source !== undefined;
    const mustWait = (isEarly || this.#held.length > 0) && this.#isPlain(sender, message);
    if (!mustWait) return this.#dispatch(sender, message);
    this.#held.push([sender, message]);
    this.#timer ??= systemClock.startTimer(this.#settledAtMs - nowMs, () => this.release());
    if (this.#held.length >= heldMax) this.release();
  }

  /** Called when a new connection or subscription may bring messages from unknown requesters. */
  peersChanged(): void {
    this.#settledAtMs = systemClock.nowMs() + settlingMs;
  }

  /** Stops waiting for requesters to announce themselves. */
  release(): void {
    const held = this.#held;
    this.#held = [];
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const [sender, message] of held) this.#dispatch(sender, message);
  }

  tick(nowMs: number): void {
    this.#matcher.tick(nowMs);
    for (const [key, call] of this.#calls) {
      if (call.state === "ended") this.#calls.delete(key);
      else call.checkRequester(this.#parts.isRequester(call.request.from));
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#calls.clear();
  }

  #isPlain(sender: string, { call, label }: Impulse): boolean {
    return isPlainRequest(call, hadMark(label) || this.#parts.isRequester(sender));
  }

  #dispatch(from: string, message: Impulse): void {
    const { topic, label } = message;
    const request = { from, topic, number: label?.sequence ?? 0 };
    const isPlain = this.#isPlain(from, message) && !this.#matcher.awaits(request);
    const endpoint = this.#endpointOf(topic);
    if (!isPlain) this.#matcher.message(request, message, systemClock.nowMs());
    else if (endpoint?.queue.isDraining === false) endpoint.takePlain(message);
    else endpoint?.synapse.dropped("closed");
  }

  #start(request: LegacyRequest, message: Impulse, leftMs: number): void {
    const endpoint = this.#endpointOf(request.topic);
    if (endpoint === undefined) return this.#refuseClosed(request);
    const arrivedMs = systemClock.nowMs();
    // After a pause, the `drop` note may wait in the socket.
    const times = { arrivedMs, leftMs, readUntilMs: arrivedMs - endpoint.blockedMs(arrivedMs) };
    const call = new IncomingLegacyCall(request, message, times, endpoint, this.#parts.sendNote);
    this.#calls.set(keyOf(request), call);
    endpoint.queue.add(call);
  }

  #refuseClosed({ from, topic, number }: LegacyRequest): void {
    this.#parts.sendNote(from, { kind: "refuse", topic, number, why: "closed" });
  }
}

/** A call whose replies are ordinary messages, each with a note. */
class IncomingLegacyCall extends PublishedCall {
  readonly request: LegacyRequest;
  readonly #endpoint: Endpoint;
  readonly #sendNote: ResponderParts["sendNote"];
  #part = 0;
  #wasRequesterKnown = false;

  constructor(
    request: LegacyRequest,
    message: Impulse,
    times: CallTimes,
    endpoint: Endpoint,
    sendNote: ResponderParts["sendNote"],
  ) {
    super(message, request.from, times);
    this.request = request;
    this.#endpoint = endpoint;
    this.#sendNote = sendNote;
  }

  reply(reply: Impulse | undefined, isLast: boolean): undefined {
    const { from, topic, number } = this.request;
    const part = this.#part;
    const message = reply?.label?.sequence;
    this.#sendNote(from, { kind: "answer", topic, number, part, message, isLast });
    // If the message cannot be sent, the error replaces this part.
    const sending = reply && this.#endpoint.publish(reply);
    const sent = (): void => void (this.#part = part + 1);
    this.sending = sending?.then(sent);
    if (sending === undefined) sent();
  }

  fail({ name, message, data }: Failure): void {
    const { from, topic, number } = this.request;
    this.#sendNote(from, { kind: "fail", topic, number, part: this.#part, name, message, data });
  }

  refuse(reason: Refusal): void {
    const { from, topic, number } = this.request;
    // The requester detects its own timeout.
    if (reason === "expired") return;
    this.#sendNote(from, {
      kind: "refuse",
      topic,
      number,
      why: reason === "busy" ? reason : "closed",
    });
  }

  cancel(): void {
    this.#endpoint.queue.cancel(this);
  }

  /** Cancels the call if its requester has gone. */
  checkRequester(isKnown: boolean): void {
    if (this.#wasRequesterKnown && !isKnown) this.cancel();
    this.#wasRequesterKnown = isKnown;
  }
}
