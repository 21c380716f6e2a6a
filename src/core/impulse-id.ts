/**
 * Message ids and duplicate detection. Every message that leaves a process has an origin, a
 * sequence number and a hop count, so a receiver can detect copies that arrive by different paths.
 */

import { randomUint32 } from "../io/entropy.ts";
import type { Label } from "../protocol/message-id.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";

export type { Label } from "../protocol/message-id.ts";

/** The id of a message. */
export interface ImpulseId {
  /** The sender: 64 random bits, generated for each plexus and each standalone ganglion. */
  readonly origin: bigint;
  /** The sequence number, counted from 0 for each origin and neuron. */
  readonly sequence: number;
  /** How many transports the message has crossed. */
  readonly hops: number;
}

/** Returns the id of a received message: the id on the wire, with one more hop. */
export function arrivedLabel({ originHigh, originLow, sequence, hops }: Label): Label {
  return { originHigh, originLow, sequence, hops: hops + 1 };
}

/** A message that has crossed this many transports is delivered, but no longer forwarded. */
export const hopsMax = 16;

/** How many sequence numbers a window remembers for one origin and neuron. */
export const duplicateWindowWidth = 4_096;

// A window takes 512 bytes once messages have arrived out of order.
const windowsMaxDefault = 16_384;

// Origins remembered per neuron. That covers a fleet of devices, and leaves windows for other neurons.
const originsMax = 10_000;

/** Nearly all messages have the same sender as the one before. */
let lastFormatted = { originHigh: 0, originLow: 0, text: "0000000000000000" };

/** Formats the origin of an id as 16 hexadecimal digits. */
export function textOfOrigin({
  originHigh,
  originLow,
}: Pick<Label, "originHigh" | "originLow">): string {
  if (originLow !== lastFormatted.originLow || originHigh !== lastFormatted.originHigh) {
    const halves = [originHigh, originLow].map((half) =>
      (half >>> 0).toString(16).padStart(8, "0"),
    );
    lastFormatted = { originHigh, originLow, text: halves.join("") };
  }
  return lastFormatted.text;
}

/** The inverse of `textOfOrigin`. */
export function originOfText(text: string): Pick<Label, "originHigh" | "originLow"> {
  const [originHigh, originLow] = [text.slice(0, 8), text.slice(8)].map((half) => {
    return Number.parseInt(half, 16) | 0;
  }) as [number, number];
  return { originHigh, originLow };
}

/**
 * The first half of the origin under which a bridge forwards a message that came without an id: `anon`
 * in ASCII. Unlike a field, an origin passes every transport, and the bridges of all releases.
 */
const anonymousHigh = 0x616e6f6e;

/** True if the id only detects duplicates: its origin sends neither heartbeats nor snapshots. */
export function isAnonymous(label: Label | undefined): boolean {
  return label?.originHigh === anonymousHigh;
}

export function anonymousLabel(bridge: Origin, sequence: number): Label {
  return { originHigh: anonymousHigh, originLow: bridge.low, sequence, hops: 0 };
}

/** The identity of one sender, from which it creates message ids. */
export class Origin {
  #text: string | undefined;
  readonly high: number = randomUint32() | 0;
  // On the wire, origin 0 means "no id".
  readonly low: number = randomUint32() | 0 || 1;

  /** The 64 bits in hexadecimal. */
  get text(): string {
    this.#text ??= textOfOrigin({ originHigh: this.high, originLow: this.low });
    return this.#text;
  }

  label(sequence: number): Label {
    return { originHigh: this.high, originLow: this.low, sequence, hops: 0 };
  }

  isOriginOf(label: Label): boolean {
    return label.originLow === this.low && (label.originHigh === this.high || isAnonymous(label));
  }
}

/** The result of a duplicate check: not seen yet, already seen, or too old to tell. */
export type DuplicateVerdict = "fresh" | "duplicate" | "late";

/** A sliding window over the last `duplicateWindowWidth` sequence numbers of one origin. */
export class DuplicateWindow {
  #lowest: number;
  #highest: number;
  // Created at the first gap. Until then, every number from #lowest to #highest has been seen.
  #seen: SeenNumbers | undefined;

  /** Creates a window that has seen only `sequence`. */
  constructor(sequence: number) {
    this.#lowest = sequence;
    this.#highest = sequence;
  }

  /** The next in-order sequence number. It is never a duplicate. */
  get next(): number {
    return this.#highest + 1;
  }

  /** Records that all numbers from `next` to `sequence` have arrived. */
  extendTo(sequence: number): void {
    if (this.#seen !== undefined) {
      const first = Math.max(this.next, sequence - duplicateWindowWidth + 1);
      for (let number = first; number <= sequence; number++) this.#seen.add(number);
    }
    this.#highest = sequence;
  }

  /** Records `sequence`, and returns whether it is new. */
  accept(sequence: number): DuplicateVerdict {
    if (sequence === this.#highest + 1 && this.#seen === undefined) {
      this.#highest = sequence;
      return "fresh";
    }
    const isGapless = this.#seen === undefined;
    if (isGapless && sequence >= this.#lowest && sequence <= this.#highest) return "duplicate";
    if (sequence <= this.#highest - duplicateWindowWidth) return "late";
    this.#seen ??= this.#contiguous();
    return this.#acceptWithGaps(this.#seen, sequence);
  }

  #contiguous(): SeenNumbers {
    const seen = new SeenNumbers();
    const first = Math.max(this.#lowest, this.#highest - duplicateWindowWidth + 1);
    for (let number = first; number <= this.#highest; number++) seen.add(number);
    return seen;
  }

  #acceptWithGaps(seen: SeenNumbers, sequence: number): DuplicateVerdict {
    if (sequence > this.#highest) {
      if (sequence - this.#highest >= duplicateWindowWidth) seen.clear();
      else for (let n = this.#highest + 1; n < sequence; n++) seen.delete(n);
      this.#highest = sequence;
    } else if (seen.has(sequence)) {
      return "duplicate";
    }
    seen.add(sequence);
    return "fresh";
  }
}

/** A 512-byte bit set of numbers that are less than `duplicateWindowWidth` apart. */
class SeenNumbers {
  // Indexes are taken modulo the width, so every word accessed exists.
  readonly #words = new Uint32Array(duplicateWindowWidth / 32);

  has(number: number): boolean {
    const bit = number % duplicateWindowWidth;
    return ((this.#words[bit >>> 5] as number) & (1 << (bit & 31))) !== 0;
  }

  add(number: number): void {
    const bit = number % duplicateWindowWidth;
    this.#words[bit >>> 5] = (this.#words[bit >>> 5] as number) | (1 << (bit & 31));
  }

  delete(number: number): void {
    const bit = number % duplicateWindowWidth;
    this.#words[bit >>> 5] = (this.#words[bit >>> 5] as number) & ~(1 << (bit & 31));
  }

  clear(): void {
    this.#words.fill(0);
  }
}

/** The window of one origin, in the filter of one neuron. */
export class OriginWindow extends DuplicateWindow {
  readonly originHigh: number;
  readonly originLow: number;
  readonly filter: DuplicateFilter;

  constructor({ originHigh, originLow, sequence }: Label, filter: DuplicateFilter) {
    super(sequence);
    this.originHigh = originHigh;
    this.originLow = originLow;
    this.filter = filter;
  }

  isOf({ originHigh, originLow }: Label): boolean {
    return originLow === this.originLow && originHigh === this.originHigh;
  }
}

/**
 * Limits the number of windows in one ganglion, because a peer can invent origins and topics. Over
 * the limit, the pool evicts the least recently used windows from their filters. In addition, each
 * synapse may keep the window of its last message's origin.
 */
export class DuplicateWindowPool {
  readonly #windowsMax: number;
  readonly #windows = new Set<OriginWindow>();

  constructor(windowsMax: number = windowsMaxDefault) {
    this.#windowsMax = windowsMax;
  }

  /** Marks a window as most recently used. */
  use(window: OriginWindow): void {
    this.#windows.delete(window);
    this.#windows.add(window);
    evictOldest(this.#windows, this.#windowsMax, (oldest) => oldest.filter.evict(oldest));
  }

  remove(window: OriginWindow): void {
    this.#windows.delete(window);
  }
}

/** Detects duplicate messages of one neuron, with one window per origin. */
export class DuplicateFilter {
  readonly #pool: DuplicateWindowPool;
  // The window of the most recent origin. A synapse uses it directly.
  #last: OriginWindow | undefined;
  // All windows by origin. Created with the second window, because most neurons have only one.
  #windows: Map<string, OriginWindow> | undefined;

  constructor(pool: DuplicateWindowPool = new DuplicateWindowPool()) {
    this.#pool = pool;
  }

  accept(label: Label): DuplicateVerdict {
    return this.#last?.isOf(label)
      ? this.#last.accept(label.sequence)
      : this.#acceptFromOtherOrigin(label);
  }

  /** The window of the most recent origin, unless it was evicted. */
  get last(): OriginWindow | undefined {
    return this.#last;
  }

  #acceptFromOtherOrigin(label: Label): DuplicateVerdict {
    const key = keyOf(label);
    const known = this.#windows?.get(key);
    const window = known ?? new OriginWindow(label, this);
    if (this.#last !== undefined) this.#windows ??= new Map([[keyOf(this.#last), this.#last]]);
    this.#windows?.delete(key);
    this.#windows?.set(key, window);
    this.#last = window;
    this.#pool.use(window);
    this.#evictOldest();
    return known === undefined ? "fresh" : window.accept(label.sequence);
  }

  #evictOldest(): void {
    if (this.#windows === undefined || this.#windows.size <= originsMax) return;
    evictOldest(this.#windows, originsMax, (key) => {
      const window = this.#windows?.get(key);
      if (window !== undefined) this.evict(window);
    });
  }

  evict(window: OriginWindow): void {
    this.#pool.remove(window);
    this.#windows?.delete(keyOf(window));
    if (this.#last === window) this.#last = undefined;
  }
}

function keyOf({ originHigh, originLow }: Pick<Label, "originHigh" | "originLow">): string {
  return `${originHigh}:${originLow}`;
}
