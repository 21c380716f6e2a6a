/**
 * The responder's side of the plexo 0.2 protocol: matches each request with its note, in either
 * order.
 */
import type { PlexusId } from "../../kept/control-messages.ts";
import type { NoteRefusal, RequestId } from "./note-codec.ts";

export interface LegacyRequest extends RequestId {
  readonly from: PlexusId;
}

export interface LegacyRequestSink<M> {
  matched(request: LegacyRequest, message: M, leftMs: number): void;
  refused(request: LegacyRequest, why: NoteRefusal): void;
}

/**
 * A note and its message arrive within this time of each other, or one of them was lost. A large
 * message may take half of the request's timeout.
 */
const matchTimeoutMs = 1_000;
const matchTimeoutMsMax = 10_000;
/** How many notes may wait before requests are refused. Also the limit on waiting messages. */
const waitingMax = 10_000;

interface WaitingNote {
  readonly request: LegacyRequest;
  readonly endsMs: number;
  readonly isAgain: boolean;
  readonly untilMs: number;
}

export class LegacyRequestMatcher<M> {
  readonly #sink: LegacyRequestSink<M>;
  readonly #notes = new Map<string, WaitingNote>();
  /** Messages without a note, oldest first. Most are requests for other responders. */
  readonly #messages = new Map<string, { readonly message: M; readonly untilMs: number }>();

  constructor(sink: LegacyRequestSink<M>) {
    this.#sink = sink;
  }

  /** True if a note has announced the request. */
  awaits(request: LegacyRequest): boolean {
    return this.#notes.has(keyOf(request));
  }

  note(
    request: LegacyRequest,
    { leftMs, isAgain = false }: { readonly leftMs: number; readonly isAgain?: boolean },
    nowMs: number,
  ): void {
    const key = keyOf(request);
    const known = this.#messages.get(key);
    if (known !== undefined) {
      this.#messages.delete(key);
      this.#sink.matched(request, known.message, leftMs);
    } else if (this.#notes.size >= waitingMax) this.#sink.refused(request, "busy");
    else if (!this.#notes.has(key)) {
      const untilMs = nowMs + Math.max(matchTimeoutMs, Math.min(leftMs / 2, matchTimeoutMsMax));
      this.#notes.set(key, { request, endsMs: nowMs + leftMs, isAgain, untilMs });
    }
  }

  message(request: LegacyRequest, message: M, nowMs: number): void {
    const key = keyOf(request);
    const note = this.#notes.get(key);
    if (note !== undefined) {
      this.#notes.delete(key);
      this.#sink.matched(request, message, note.endsMs - nowMs);
      return;
    }
    this.#messages.set(key, { message, untilMs: nowMs + matchTimeoutMs });
    if (this.#messages.size > waitingMax) evictExpired(this.#messages, nowMs, waitingMax / 2);
  }

  /** Drops a request for which the requester no longer waits. */
  drop(request: LegacyRequest): void {
    this.#notes.delete(keyOf(request));
  }

  tick(nowMs: number): void {
    for (const [key, { request, isAgain, untilMs }] of this.#notes) {
      if (untilMs > nowMs) continue;
      this.#notes.delete(key);
      // A request whose note is repeated may have been handled before.
      this.#sink.refused(request, isAgain ? "lost" : "unheard");
    }
    evictExpired(this.#messages, nowMs, waitingMax);
  }
}

export function keyOf({ from, topic, number }: LegacyRequest): string {
  return `${from} ${number} ${topic}`;
}

/** Removes the oldest entries: those that have expired, and those beyond `countMax`. */
export function evictExpired(
  entries: Map<string, { readonly untilMs: number }>,
  nowMs: number,
  countMax: number,
): void {
  for (const [key, { untilMs }] of entries) {
    if (untilMs > nowMs && entries.size <= countMax) return;
    entries.delete(key);
  }
}
