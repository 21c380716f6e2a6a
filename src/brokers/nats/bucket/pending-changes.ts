/**
 * The changes that a bucket has not confirmed yet: at most two for each entry. The first is being
 * sent, and stays the same until the server replies. The second waits, and later changes replace
 * its content. So the changes to an entry take effect in order, whatever is lost or repeated.
 */
import { CountWaiters } from "../../../util/waiting/count-waiters.ts";

export interface Change<Content> {
  readonly entryName: string;
  /** Counts changes in the order of their creation. */
  readonly number: number;
  content: Content;
  /** True once it has been sent. A copy may then still reach the server at any time. */
  isSent: boolean;
  /** The change to the same entry that waits for this one. */
  next: Change<Content> | undefined;
}

export interface ChangeLimits {
  readonly countMax: number;
  /** A single change is accepted whatever its length. */
  readonly bytesMax: number;
}

/** Limits for the changes that await a reply. */
const inFlightMax = 1_024;
const inFlightBytesMax = 4 * 1024 * 1024;

export class PendingChanges<Content extends { readonly payload: Uint8Array }> {
  readonly #limits: ChangeLimits;
  /** All changes by number, oldest first. */
  readonly #all = new Map<number, Change<Content>>();
  /** The first change of each entry. */
  readonly #firsts = new Map<string, Change<Content>>();
  /** Each first change is in one of these two sets. */
  #sendable = new Set<Change<Content>>();
  readonly #inFlight = new Set<Change<Content>>();
  #count = 0;
  #bytes = 0;
  #inFlightBytes = 0;
  readonly #flushing = new CountWaiters();

  constructor(limits: ChangeLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#all.size;
  }

  /** The change that has been waiting longest for a reply. */
  get oldestInFlight(): Change<Content> | undefined {
    const [oldest] = this.#inFlight;
    return oldest;
  }

  find(number: number): Change<Content> | undefined {
    return this.#all.get(number);
  }

  firstOf(entryName: string): Change<Content> | undefined {
    return this.#firsts.get(entryName);
  }

  all(): Change<Content>[] {
    return [...this.#all.values()];
  }

  /** @returns The change that has the content now; undefined if there is no room. */
  add(entryName: string, content: Content): Change<Content> | undefined {
    const first = this.#firsts.get(entryName);
    const replaced = first?.isSent === false ? first : first?.next;
    const growth = byteCountOf(entryName, content) - (replaced ? byteCountIn(replaced) : 0);
    const otherCount = this.#all.size - (replaced === undefined ? 0 : 1);
    const { countMax, bytesMax } = this.#limits;
    const isTooLong = growth > 0 && otherCount > 0 && this.#bytes + growth > bytesMax;
    if (isTooLong || otherCount >= countMax) return undefined;
    this.#bytes += growth;
    if (replaced !== undefined) {
      replaced.content = content;
      return replaced;
    }
    const change = { entryName, number: ++this.#count, content, isSent: false, next: undefined };
    this.#all.set(change.number, change);
    if (first === undefined) this.#makeFirst(change);
    else first.next = change;
    return change;
  }

  #makeFirst(change: Change<Content>): void {
    this.#firsts.set(change.entryName, change);
    this.#sendable.add(change);
  }

  /** Yields the changes that may be sent now, which are then in flight. */
  *take(): Generator<Change<Content>> {
    for (const change of this.#sendable) {
      if (this.#inFlight.size >= inFlightMax || this.#inFlightBytes >= inFlightBytesMax) return;
      this.#sendable.delete(change);
      this.#inFlight.add(change);
      this.#inFlightBytes += byteCountIn(change);
      change.isSent = true;
      yield change;
    }
  }

  /** Makes `take` yield the changes in flight again, because they may be lost. */
  rewind(): void {
    if (this.#inFlight.size === 0) return;
    this.#sendable = new Set([...this.#inFlight, ...this.#sendable]);
    this.#inFlight.clear();
    this.#inFlightBytes = 0;
  }

  /** Removes the first change of an entry, because it is stored or has failed. */
  remove(change: Change<Content>): void {
    this.#all.delete(change.number);
    this.#bytes -= byteCountIn(change);
    if (this.#inFlight.delete(change)) this.#inFlightBytes -= byteCountIn(change);
    this.#sendable.delete(change);
    if (change.next === undefined) this.#firsts.delete(change.entryName);
    else this.#makeFirst(change.next);
  }

  /** Resolves at the first `notifyFlushed` after all current changes have been removed. */
  flushed(signal?: AbortSignal): Promise<void> {
    return this.#all.size === 0 ? Promise.resolve() : this.#flushing.wait(this.#count, signal);
  }

  /** Call it once after many removals, because finding the oldest change skips removed slots. */
  notifyFlushed(): void {
    if (!this.#flushing.hasWaiters) return;
    const [oldest = Number.POSITIVE_INFINITY] = this.#all.keys();
    this.#flushing.reached(oldest - 1);
  }

  rejectFlushed(cause: Error): void {
    this.#flushing.rejectAll(cause);
  }
}

function byteCountOf(entryName: string, { payload }: { readonly payload: Uint8Array }): number {
  return entryName.length + payload.length;
}

function byteCountIn({ entryName, content }: Change<{ readonly payload: Uint8Array }>): number {
  return byteCountOf(entryName, content);
}
