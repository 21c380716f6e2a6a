/** A simulated requester: the real sessions. It repeats a request whenever they call that safe. */
import {
  type CallFrame,
  costOf,
  isRequesterFrame,
} from "../../../src/protocol/requests/call-frame.ts";
import {
  isSafeToRepeat,
  OutgoingCall,
  RequesterSession,
} from "../../../src/protocol/requests/requester-session.ts";
import type { Request } from "./ledger.ts";
import { type Message, messageOf, Process, requestTopic, textOf } from "./process.ts";

export class Requester extends Process {
  /** The responders whose offers are fresh here. */
  readonly offers = new Set<string>();
  readonly sessions = new Map<number, RequesterSession<Message>>();
  readonly #current = new Map<string, RequesterSession<Message>>();
  #sessionCount = 0;
  #turn = 0;

  ask(request: Request): void {
    const { timeoutMs, cancelAfterMs } = request;
    const message = messageOf(request.name);
    if (timeoutMs !== Number.POSITIVE_INFINITY)
      this.after(timeoutMs, () => request.end("timed-out"));
    if (cancelAfterMs !== undefined) this.after(cancelAfterMs, () => request.end("cancelled"));
    this.world.publishCopy(this, message);
    this.#dispatch(request, message, this.nowMs + timeoutMs);
  }

  receive(frame: CallFrame<Message>): void {
    if (!isRequesterFrame(frame))
      this.sessions.get(frame.address.session)?.receive(frame, this.nowMs);
  }

  protected tick(): void {
    for (const [number, session] of [...this.sessions]) {
      session.tick(this.nowMs);
      if (session.state === "closed") this.sessions.delete(number);
    }
  }

  #dispatch(request: Request, message: Message, endsMs: number): void {
    if (request.outcome !== undefined) return;
    const all = [...this.offers].map((responder) => this.#sessionTo(responder));
    const open = all.filter(({ state }) => state === "open");
    const usable = open.length > 0 ? open : all.filter(({ state }) => state === "opening");
    const session = usable[this.#turn++ % usable.length];
    if (session === undefined)
      return this.after(100, () => this.#dispatch(request, message, endsMs));
    const call: OutgoingCall<Message> = new OutgoingCall(message, endsMs, {
      part: (part) => {
        request.received(textOf(part));
        request.readyMs = Math.max(request.readyMs, this.nowMs) + request.readMs;
        this.after(request.readyMs - this.nowMs, () => {
          request.consumedCount += 1;
          session.consume(call, costOf(part));
        });
      },
      completed: (last) => {
        if (last !== undefined) request.received(textOf(last));
        request.settle("ok");
      },
      failed: () => request.settle("error"),
      unanswered: (end) => {
        if (this.nowMs >= endsMs && end === "expired") return;
        if (end === "busy" || !isSafeToRepeat(end)) request.settle(end);
        else this.#dispatch(request, message, endsMs);
      },
      unsendable: (error) => {
        throw error;
      },
    });
    request.cancel = () => session.cancel(call);
    session.start(call, this.nowMs);
  }

  #sessionTo(to: string): RequesterSession<Message> {
    const known = this.#current.get(to);
    if (known !== undefined && known.state !== "retired" && known.state !== "closed") return known;
    const address = { from: this.id, to, topic: requestTopic, session: ++this.#sessionCount };
    const { offers, world } = this;
    const session = new RequesterSession<Message>(
      address,
      {
        send: (frame) => world.send(frame),
        isBlocked: false,
        isReachable: true,
        get silenceMsMax() {
          return offers.has(to) ? Number.POSITIVE_INFINITY : 3_500;
        },
      },
      this.nowMs,
    );
    this.#current.set(to, session);
    this.sessions.set(address.session, session);
    session.sendHello(this.nowMs);
    return session;
  }
}
