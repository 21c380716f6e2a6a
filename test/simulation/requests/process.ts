/** Process: a simulated program, with a clock of its own, that can be paused and killed. */
import type { CallFrame } from "../../../src/protocol/requests/call-frame.ts";
import { tickMs } from "../../../src/protocol/requests/call-frame.ts";
import type { World } from "./world.ts";

/** A request or a part of a reply. Its text says which. */
export interface Message {
  readonly bytes: Uint8Array;
}

export const requestTopic = "dev.sim.Stock.json";
export const replyTopic = "dev.sim.Level.json";

/** @param byteCount Padding, so that streams fill their window. */
export function messageOf(text: string, byteCount = 0): Message {
  const bytes = new Uint8Array(Math.max(byteCount, text.length + 1));
  new TextEncoder().encodeInto(text, bytes);
  return { bytes };
}

export function textOf({ bytes }: Message): string {
  return new TextDecoder().decode(bytes.subarray(0, bytes.indexOf(0)));
}

export abstract class Process {
  readonly id: string;
  isRunning = true;
  protected readonly world: World;
  readonly #clockOffsetMs: number;
  readonly #microtasks: (() => void)[] = [];
  /** What has become due during a pause; undefined while the process runs. */
  #backlog: { readonly timers: (() => void)[]; readonly input: (() => void)[] } | undefined;

  constructor(id: string, world: World) {
    this.id = id;
    this.world = world;
    this.#clockOffsetMs = world.random.between(0, 1e7);
    this.#tickLater();
  }

  get nowMs(): number {
    return this.world.nowMs + this.#clockOffsetMs;
  }

  get isPaused(): boolean {
    return this.#backlog !== undefined;
  }

  abstract receive(frame: CallFrame<Message>): void;
  protected abstract tick(): void;

  after(delayMs: number, action: () => void): void {
    this.world.after(delayMs, () => this.#run(action, "timers"));
  }

  /** As a microtask: runs when the current timer or input has been handled. */
  soon(action: () => void): void {
    this.#microtasks.push(action);
  }

  /** Something has arrived from the network. */
  input(action: () => void): void {
    this.#run(action, "input");
  }

  /** As in Node, overdue timers run before the sockets are read. */
  pause(durationMs: number): void {
    if (this.#backlog !== undefined) return;
    const backlog = { timers: [], input: [] };
    this.#backlog = backlog;
    this.world.note(() => `${this.id} pauses for ${Math.round(durationMs)} ms`);
    this.world.after(durationMs, () => {
      this.#backlog = undefined;
      for (const action of [...backlog.timers, ...backlog.input]) this.#run(action, "input");
    });
  }

  #run(action: () => void, kind: "timers" | "input"): void {
    if (this.#backlog !== undefined) this.#backlog[kind].push(action);
    else if (this.isRunning) {
      action();
      while (this.isRunning && this.#microtasks.length > 0) this.#microtasks.shift()?.();
    }
  }

  #tickLater(): void {
    this.after(tickMs, () => {
      this.tick();
      this.#tickLater();
    });
  }
}
