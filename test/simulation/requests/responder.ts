/** A simulated responder: the real cores, with handlers that take time, stream and fail. */
import {
  type CallFrame,
  isRequesterFrame,
  type ResponderFrame,
} from "../../../src/protocol/requests/call-frame.ts";
import { isPlainRequest } from "../../../src/protocol/requests/call-mark.ts";
import { type Call, CallQueue } from "../../../src/protocol/requests/call-queue.ts";
import { ResponderSessions } from "../../../src/protocol/requests/responder-sessions.ts";
import { type Message, messageOf, Process, replyTopic, textOf } from "./process.ts";
import type { World } from "./world.ts";

export class Responder extends Process {
  readonly queue: CallQueue<Message>;
  readonly sessions: ResponderSessions<Message>;
  /** The requesters that have announced themselves, which takes a while after the start. */
  readonly knownRequesters = new Set<string>();
  #isDue = false;
  #polledMs = Number.NEGATIVE_INFINITY;

  constructor(id: string, world: World) {
    super(id, world);
    this.queue = new CallQueue(world.limits, {
      changed: () => this.#schedule(),
      waiting: () => {},
      ended: () => {},
    });
    this.sessions = new ResponderSessions(() => ({ replyTopic, queue: this.queue }));
  }

  receive(frame: CallFrame<Message>): void {
    if (!isRequesterFrame(frame)) return;
    const send = (reply: ResponderFrame<Message>): undefined => this.world.send(reply);
    const connect = () => ({ send, isBlocked: false, isReachable: true });
    this.sessions.receive(frame, this.nowMs, connect);
  }

  /** The copy of a request for subscribers has arrived. */
  receiveCopy(sender: string, request: Message, mark: Uint8Array): void {
    const isPlain = isPlainRequest(mark, this.knownRequesters.has(sender));
    if (isPlain) this.world.ledger.executed(textOf(request), this);
  }

  /** As `close()`: finishes the running calls, and exits. */
  drain(lingerMs: number): void {
    this.sessions.drain(this.queue);
    this.after(lingerMs, () => {
      this.queue.close();
      this.world.exit(this);
    });
    this.#schedule();
  }

  protected tick(): void {
    this.sessions.tick();
    this.queue.tick(this.nowMs);
  }

  #schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.soon(() => this.#startCalls());
  }

  #startCalls(): void {
    for (;;) {
      const call = this.queue.next(this.nowMs, this.#polledMs);
      if (call === undefined) break;
      if (call === "poll") return this.#poll();
      if (this.queue.runningCount > this.world.limits.concurrency) {
        throw new Error(`${this.id} runs ${this.queue.runningCount} handlers`);
      }
      const name = textOf(call.message);
      this.world.ledger.started(name, this);
      this.#continue(call, name, 0);
    }
    this.#isDue = false;
    if (this.queue.isDraining && !this.queue.hasWork) this.world.exit(this);
  }

  /** Two timers, so that the input of a pause between them is read, too. */
  #poll(): void {
    this.after(0.01, () => {
      const polledMs = this.nowMs;
      this.after(0.01, () => {
        this.#polledMs = polledMs;
        this.#startCalls();
      });
    });
  }

  #continue(call: Call<Message>, name: string, part: number): void {
    const { partCount, partBytes, stepMs, fails } = this.world.ledger.planOf(name);
    const step = (): void => {
      call.onChange = undefined;
      if (call.abortReason !== undefined) return this.queue.finish(call, "ok");
      if (!call.hasCredit) {
        call.onChange = () => {
          call.onChange = undefined;
          this.after(0, step);
        };
        return;
      }
      const isLast = part === partCount - 1;
      if (isLast && fails) call.fail({ name: "Error", message: name, data: new Uint8Array(0) });
      else call.reply(messageOf(`${name} ${part}`, partBytes), isLast);
      this.world.ledger.produced(name, part);
      if (isLast) this.queue.finish(call, fails ? "error" : "ok");
      else this.#continue(call, name, part + 1);
    };
    this.after(stepMs, step);
  }
}
