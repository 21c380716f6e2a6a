/** The keys and senders of one type, within their limits. */
import { limits } from "./limits.ts";
import { Line } from "./line.ts";
import type { Share } from "./pool.ts";
import { Sender, senderBytes } from "./sender.ts";
import { Source } from "./source.ts";

export interface LinesOptions {
  readonly share: Share;
  readonly onChange: () => void;
  /** Called for each forgotten source, and without one for each forgotten sender. */
  readonly onForget: (sender: Sender, source?: Source) => void;
}

export class Lines {
  readonly senders: Map<string | undefined, Sender> = new Map();
  /** The time of the first message whose source has been forgotten. */
  forgottenFromMs: number = Infinity;
  /** By key, or else by sender. */
  readonly #lines = new Map<string | Sender, Line>();
  readonly #options: LinesOptions;
  #sorted: readonly Line[] | undefined;

  constructor(options: LinesOptions) {
    this.#options = options;
  }

  /** Sorted by key, with numbers in numeric order. Lines of senders are in the order of appearance. */
  get all(): readonly Line[] {
    this.#sorted ??= this.unsorted.sort((one, other) => byKey(one.key ?? "", other.key ?? ""));
    return this.#sorted;
  }

  get unsorted(): Line[] {
    return [...this.#lines.values()];
  }

  /** With the forgotten senders whose values have stayed. */
  get senderIds(): (string | undefined)[] {
    const owners = this.unsorted.flatMap(({ sources }) => sources.map(({ sender }) => sender.id));
    return [...this.senders.keys(), ...owners];
  }

  get(id: string | Sender): Line | undefined {
    return this.#lines.get(id);
  }

  addSender(id: string | undefined, timeMs: number, serial: number): Sender {
    if (this.senders.size >= limits.sendersMax) this.#forgetSenders();
    const sender = new Sender(id, timeMs, serial);
    this.senders.set(id, sender);
    this.#options.share.charge(senderBytes);
    this.#options.onChange();
    return sender;
  }

  addLine(key: string | undefined, sender: Sender): Line {
    if (this.#lines.size >= limits.linesMax) this.#forgetLines();
    const line = new Line(key);
    this.#lines.set(key ?? sender, line);
    this.#changed();
    return line;
  }

  addSource(line: Line, sender: Sender, timeMs: number): Source {
    if (line.sources.length >= limits.sendersPerKeyMax) {
      const [oldest] = line.sources.sort(byAge).splice(0, 1);
      if (oldest !== undefined) this.#forgetSource(oldest);
    }
    const source = new Source(line.key, sender, timeMs, this.#options.share);
    line.sources.push(source);
    // The key may be back after all its values were withdrawn.
    this.#options.onChange();
    return source;
  }

  /**
   * Frees memory: first by truncating large last values, then by forgetting lines or senders.
   * @returns Whether it has truncated values.
   */
  shrink(): boolean {
    const { share } = this.#options;
    const before = share.bytes;
    for (const source of this.unsorted.flatMap(({ sources }) => sources).sort(byAge)) {
      if (share.bytes < 0.9 * before) return true;
      const { base } = source;
      if (base && base.payload.length > limits.startBytes) source.keepBase(base, limits.startBytes);
    }
    if (share.bytes < before) return true;
    if (this.#lines.size > this.senders.size) this.#forgetLines();
    else this.#forgetSenders();
    return false;
  }

  /** Removes these sources, and then the senders that have ended and left no value. */
  remove(removed: ReadonlySet<Source>, hasEnded: (sender: Sender) => boolean): void {
    const owners = new Set<string | undefined>();
    for (const [id, { sources }] of this.#lines) {
      for (const source of sources.splice(0)) {
        if (removed.has(source)) source.release();
        else sources.push(source);
      }
      for (const { sender } of sources) owners.add(sender.id);
      if (sources.length === 0) this.#lines.delete(id);
    }
    for (const [id, sender] of this.senders) {
      if (owners.has(id) || !hasEnded(sender)) continue;
      this.senders.delete(id);
      this.#options.share.charge(-senderBytes);
    }
    this.#changed();
  }

  #forgetLines(): void {
    for (const [id, line] of oldestTenth(this.#lines)) this.#forgetLine(id, line);
  }

  /** The values that a forgotten sender has left under a key stay. */
  #forgetSenders(): void {
    for (const [id, sender] of oldestTenth(this.senders)) {
      this.senders.delete(id);
      this.#options.share.charge(-senderBytes);
      const line = this.#lines.get(sender);
      if (line !== undefined) this.#forgetLine(sender, line);
      this.#options.onForget(sender);
    }
  }

  #forgetLine(id: string | Sender, line: Line): void {
    this.#lines.delete(id);
    for (const source of line.sources) this.#forgetSource(source);
    this.#changed();
  }

  #forgetSource(source: Source): void {
    this.forgottenFromMs = Math.min(this.forgottenFromMs, source.firstMs);
    source.release();
    this.#options.onForget(source.sender, source);
  }

  #changed(): void {
    this.#sorted = undefined;
    this.#options.onChange();
  }
}

export const byKey: (one: string, other: string) => number = new Intl.Collator("en", {
  numeric: true,
}).compare;

function byAge(one: { lastMs: number }, other: { lastMs: number }): number {
  return one.lastMs - other.lastMs;
}

/** Forgetting many at once spreads the cost of sorting. */
function oldestTenth<K, V extends { lastMs: number }>(map: Map<K, V>): readonly [K, V][] {
  return [...map].sort((one, other) => byAge(one[1], other[1])).slice(0, Math.ceil(map.size / 10));
}
