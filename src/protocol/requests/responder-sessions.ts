/** The session table of a responder. It opens sessions, and expires silent ones. */
import type { PlexusId } from "../kept/control-messages.ts";
import {
  type CallAddress,
  type CallChannel,
  type CallMessage,
  type RequesterFrame,
  type ResponderFrame,
  reverse,
  sessionMemoryMs,
} from "./call-frame.ts";
import type { CallQueue } from "./call-queue.ts";
import { ResponderSession, type SessionBudget } from "./responder-session.ts";

/** A request type that is handled here. */
export interface Endpoint<M> {
  readonly replyTopic: string;
  readonly queue: CallQueue<M>;
}

/** Returns a channel to the sender of the current frame: `known` with its route updated, or a new one. */
export type Connect<M> = (
  known: CallChannel<ResponderFrame<M>> | undefined,
) => CallChannel<ResponderFrame<M>>;

/** Further requesters have to wait until a session ends. */
const sessionsMax = 16_384;
/** Beyond this, the outcome of a finished call is not kept, and cannot be sent again. */
const outcomesCostMax = 32 * 1024 * 1024;
/** How many skipped ids (whose requests have not arrived) all sessions together remember. */
const skippedIdsMax = 500_000;

export class ResponderSessions<M extends CallMessage> {
  readonly #endpointOf: (topic: string) => Endpoint<M> | undefined;
  readonly #sessions = new Map<PlexusId, Map<number, ResponderSession<M>>>();
  readonly #budget: SessionBudget = { freeCost: outcomesCostMax, freeIdCount: skippedIdsMax };
  #count = 0;
  #lastToken = 0;

  constructor(endpointOf: (topic: string) => Endpoint<M> | undefined) {
    this.#endpointOf = endpointOf;
  }

  get all(): ResponderSession<M>[] {
    return [...this.#sessions.values()].flatMap((sessions) => [...sessions.values()]);
  }

  #find({ from, session }: CallAddress): ResponderSession<M> | undefined {
    return this.#sessions.get(from)?.get(session);
  }

  receive(frame: RequesterFrame<M>, nowMs: number, connect: Connect<M>): void {
    const { address } = frame;
    const token = "token" in frame ? frame.token : undefined;
    const isOpening = frame.kind === "hello" && token === 0;
    const session = this.#find(address) ?? (isOpening ? this.#open(address, connect) : undefined);
    // Permissions and filters were checked for the topic of the frame.
    if (session !== undefined && session.requestTopic !== address.topic) return;
    if (session !== undefined && (token === undefined || isOpening || token === session.token)) {
      connect(session.channel);
      session.receive(frame, nowMs);
      if (frame.kind === "bye") this.#delete(session);
    } else if (frame.kind === "hello" || frame.kind === "request") {
      const rejected = { token: frame.token, sentMs: frame.sentMs };
      connect(undefined).send({
        kind: "reset",
        address: reverse(address, address.topic),
        ...rejected,
      });
    }
  }

  tick(): void {
    this.#budget.freeIdCount = skippedIdsMax;
    for (const session of this.all) {
      session.tick();
      this.#budget.freeIdCount -= session.skippedCount;
      if (session.silentMs <= sessionMemoryMs) continue;
      session.close();
      this.#delete(session);
    }
  }

  /** Hands back all calls of a queue that have not started. */
  drain(queue: CallQueue<M>): void {
    // Notify the sessions first, so that requesters do not send the calls back here.
    for (const session of this.all) if (session.queue === queue) session.drain();
    queue.drain();
  }

  #open(address: CallAddress, connect: Connect<M>): ResponderSession<M> | undefined {
    const endpoint = this.#endpointOf(address.topic);
    if (endpoint === undefined || endpoint.queue.isDraining) return undefined;
    if (this.#count >= sessionsMax) return undefined;
    const session = new ResponderSession({
      address: reverse(address, endpoint.replyTopic),
      requestTopic: address.topic,
      channel: connect(undefined),
      token: ++this.#lastToken,
      queue: endpoint.queue,
      budget: this.#budget,
    });
    const sessions = this.#sessions.get(address.from) ?? new Map<number, ResponderSession<M>>();
    this.#sessions.set(address.from, sessions.set(address.session, session));
    this.#count += 1;
    return session;
  }

  #delete({ address: { to, session } }: ResponderSession<M>): void {
    const sessions = this.#sessions.get(to);
    if (sessions?.delete(session) === true) this.#count -= 1;
    if (sessions?.size === 0) this.#sessions.delete(to);
  }
}
