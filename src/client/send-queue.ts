/** Orders what waits for a client's link. A type that overloads the link waits here, and other types pass it. */

import type { Flow } from "../protocol/client/flow.ts";

/** The waiting lines of one type. */
interface Lane {
  readonly name: string;
  readonly items: Queued[];
  /** Nothing passes the items up to this number, because the sender of that one has continued. */
  acceptedNumber: number;
}

export interface Queued {
  readonly lane: Lane;
  readonly number: number;
  /** The number of the first item that the same synchronous code has added. */
  readonly burst: number;
  readonly sinceMs: number;
  readonly byteCount: number;
  /** True while it waits for something other than the link, and so holds up no other lane. */
  readonly isStalled: (() => boolean) | undefined;
  write(): void;
  /** Call it when its sender no longer waits. */
  accept(): void;
  remove(): void;
}

/** While the window is closed, each type may still write this much, or one message. */
const shareBytes = 32_768;
/** A shorter wait is no overload, and keeps the order. */
const passAfterMs = 250;
/** Requests and replies need no share. */
const callLane = "";

export class SendQueue {
  readonly #nowMs: () => number;
  readonly #lanes = new Map<string, Lane>();
  /** By lane, what it has written since the window was last open. */
  readonly #usedBytes = new Map<string, number>();
  #flow: Flow | undefined;
  #count = 0;
  #burst = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** @param flow Undefined while the client is disconnected. Messages outlast that, but calls do not. */
  setFlow(flow: Flow | undefined): void {
    this.#flow = flow;
    if (!flow) this.#lanes.delete(callLane);
    this.pump();
  }

  /** True if the caller must now write a message, without `add`. */
  takes(name: string, byteCount: number): boolean {
    return this.isEmpty && this.#useShare(name, byteCount);
  }

  /** Call `pump` afterwards. */
  add(name: string, byteCount: number, isStalled: Queued["isStalled"], write: () => void): Queued {
    const lane = this.#lanes.get(name) ?? { name, items: [], acceptedNumber: 0 };
    const number = ++this.#count;
    if (this.#burst === 0) queueMicrotask(() => (this.#burst = 0));
    const item: Queued = {
      lane,
      number,
      burst: (this.#burst ||= number),
      sinceMs: this.#nowMs(),
      byteCount,
      isStalled,
      write,
      accept: () => void (lane.acceptedNumber = Math.max(lane.acceptedNumber, number)),
      remove: () => {
        // `shift` need not move the other elements.
        if (lane.items[0] === item) lane.items.shift();
        else lane.items.splice(lane.items.lastIndexOf(item), 1);
        if (lane.items.length === 0) this.#lanes.delete(name);
      },
    };
    this.#lanes.set(name, lane);
    lane.items.push(item);
    return item;
  }

  addCall(write: () => void): void {
    this.add(callLane, 0, undefined, write);
    this.pump();
  }

  /** Writes what may leave now. Call it after each confirmation. */
  pump(): void {
    for (let next = this.#next(); next; next = this.#next()) {
      next.remove();
      next.write();
    }
  }

  #next(): Queued | undefined {
    if (this.isEmpty || !this.#flow) return undefined;
    const heads = [...this.#lanes.values()].flatMap(({ items }) => items[0] ?? []);
    const passedBursts: number[] = [];
    for (const head of heads.sort((a, b) => a.number - b.number)) {
      const { lane, byteCount, burst } = head;
      if (head.isStalled?.()) continue;
      // The messages of one burst keep their order, but a handler's reply need not wait for its upload.
      const followsBurst = byteCount > 0 && passedBursts.includes(burst);
      if (!followsBurst && this.#useShare(lane.name, byteCount)) return head;
      if (head.number <= lane.acceptedNumber || this.#nowMs() < head.sinceMs + passAfterMs) break;
      passedBursts.push(burst);
    }
    return undefined;
  }

  #useShare(name: string, byteCount: number): boolean {
    if (!this.#flow) return false;
    const { isOpen } = this.#flow;
    if (isOpen && this.#usedBytes.size > 0) this.#usedBytes.clear();
    if (isOpen && byteCount < shareBytes) return true;
    const usedBytes = this.#usedBytes.get(name) ?? 0;
    if (usedBytes >= shareBytes) return false;
    this.#usedBytes.set(name, usedBytes + byteCount);
    return true;
  }
}
