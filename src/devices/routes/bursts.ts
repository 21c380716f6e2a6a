/** Joins the messages that a device sends on several topics into one payload. */
import type { Clock, ClockTimer } from "../../io/clock.ts";
import type { Order } from "./routed-keys.ts";

interface Burst<Origin> {
  /** That of the newest part. */
  origin: Origin;
  readonly parts: Map<string, unknown>;
  size: number;
  timer: ClockTimer | undefined;
}

const burstsMax = 1_000;
const partsMax = 100;
/** The characters of all open bursts of one route. */
const sizeMax = 4 * 1024 * 1024;

export class Bursts<Origin extends Order & { readonly source: string }> {
  readonly #clock: Clock;
  readonly #quietMs: number;
  readonly #ended: (origin: Origin, parts: Readonly<Record<string, unknown>>) => void;
  readonly #open = new Map<string, Burst<Origin>>();
  #size = 0;

  /** @param ended Must not throw. */
  constructor(
    clock: Clock,
    quietMs: number,
    ended: (origin: Origin, parts: Readonly<Record<string, unknown>>) => void,
  ) {
    this.#clock = clock;
    this.#quietMs = quietMs;
    this.#ended = ended;
  }

  /** Returns false if there is no room for the part. */
  add(origin: Origin, part: string, value: unknown, size: number): boolean {
    let burst = this.#open.get(origin.source);
    // A repeated part begins the next burst, so that a device that is never quiet gets through.
    // Retained parts never join live ones, or they would pass as news.
    if (
      burst !== undefined &&
      (burst.parts.has(part) || burst.origin.isReplay !== origin.isReplay)
    ) {
      this.#end(burst);
      burst = undefined;
    }
    const isFull = burst ? burst.parts.size >= partsMax : this.#open.size >= burstsMax;
    if (isFull || this.#size + size > sizeMax) return false;
    const current = burst ?? { origin, parts: new Map(), size: 0, timer: undefined };
    this.#open.set(origin.source, current);
    if (origin.serial > current.origin.serial) current.origin = origin;
    current.parts.set(part, value);
    current.size += size;
    this.#size += size;
    current.timer?.cancel();
    current.timer = this.#clock.startTimer(this.#quietMs, () => this.#end(current));
    return true;
  }

  /** Ends the selected bursts now. */
  flush(isSelected: (origin: Origin) => boolean): void {
    for (const burst of this.#open.values()) if (isSelected(burst.origin)) this.#end(burst);
  }

  /** Discards the open burst of a source, or all bursts. Returns their number. */
  discard(source?: string): number {
    const bursts = source === undefined ? [...this.#open.values()] : [this.#open.get(source)];
    const open = bursts.filter((burst) => burst !== undefined);
    for (const burst of open) this.#remove(burst);
    return open.length;
  }

  #end(burst: Burst<Origin>): void {
    this.#remove(burst);
    const parts = [...burst.parts].filter(([, value]) => value !== undefined);
    this.#ended(burst.origin, Object.fromEntries(parts));
  }

  #remove(burst: Burst<Origin>): void {
    burst.timer?.cancel();
    this.#open.delete(burst.origin.source);
    this.#size -= burst.size;
  }
}
