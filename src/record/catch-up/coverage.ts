/**
 * What a log has of one sender's messages of one topic. Each number up to `latest` is in one state:
 *
 * | state   | meaning                                                             |
 * | ------- | ------------------------------------------------------------------- |
 * | missing | it has to be fetched                                                |
 * | settled | it is no message, is older than the log, or was recorded as lost    |
 * | logged  | the log has the message. A settled message that arrives is logged too |
 *
 * Numbers only move down this table, so the order of the calls does not matter, nor does repeating them.
 */
import type { FetchedMessage, HistoryBatch } from "../../plexus/history/fetch.ts";
import { type Range, Ranges, type Span } from "./ranges.ts";

export interface SavedCoverage {
  readonly logged: readonly Range[];
  readonly settled: readonly Range[];
  readonly latest: number;
  readonly owedFrom: number;
}

/** Missing messages that will never be fetched. */
export interface Hole {
  readonly sequences: Span;
  /** The times of the logged messages around it, if there are any. */
  readonly beforeMs: number | undefined;
  readonly afterMs: number | undefined;
}

/** Gaps this close share a request. */
const nearCount = 1_000;
/** The start of the log is most likely among this many numbers before its first message. */
const probeCount = 64;

export class Coverage {
  /** The highest number that the sender is known to have used. */
  latest = -1;
  /** From this number on, messages are newer than the log. For lower ones, only their ages tell. */
  #owedFrom = Number.MAX_SAFE_INTEGER;
  #hasProbed = false;
  readonly #logged = new Ranges();
  /** Includes the logged numbers. */
  readonly #settled = new Ranges();

  get hasMissing(): boolean {
    return this.#settled.missing(0, this.latest).next().done !== true;
  }

  /** True until any number is known. */
  get isEmpty(): boolean {
    return this.latest < 0 && this.#owedFrom > 0;
  }

  has(sequence: number): boolean {
    return this.#logged.has(sequence);
  }

  log(sequence: number, timeMs: number): void {
    this.#logged.add(sequence, sequence, timeMs);
    this.settle(sequence, sequence);
  }

  settle(first: number, last: number): void {
    this.#settled.add(first, last);
    this.latest = Math.max(this.latest, last);
  }

  /** This number and all higher ones are newer than the log. */
  oweFrom(sequence: number): void {
    this.#owedFrom = Math.min(this.#owedFrom, sequence);
  }

  /** The next numbers to fetch; undefined if none is missing. */
  nextSpan(): Span | undefined {
    let span: Span | undefined;
    for (const [first, last] of this.#settled.missing(0, this.latest)) {
      if (span !== undefined && first > span[1] + nearCount) break;
      span = [span?.[0] ?? first, last];
    }
    if (span === undefined || span[0] >= this.#owedFrom || this.#hasProbed) return span;
    // Otherwise each new recording would fetch whole histories, only to discard them.
    const last = Math.min(this.#owedFrom - 1, this.latest);
    return [Math.max(span[0], last - probeCount), last];
  }

  /**
   * Settles the numbers of a batch that need no entry in the log, apart from the expired ones.
   * @param logAgeMs How long ago the log began.
   * @returns The messages that the log lacks.
   */
  select({ from, to, expired, messages }: HistoryBatch, logAgeMs: number): FetchedMessage[] {
    this.#hasProbed = true;
    if (to >= from) this.latest = Math.max(this.latest, to);
    const older = messages.findLast((it) => it.sequence < this.#owedFrom && it.heldMs > logAgeMs);
    if (older !== undefined) this.settle(0, older.sequence);
    const used = new Ranges();
    if (expired !== undefined) used.add(...expired);
    for (const { sequence } of messages) used.add(sequence, sequence);
    for (const span of used.missing(from, to)) this.settle(...span);
    return messages.filter(({ sequence }) => !this.#settled.has(sequence));
  }

  /** Settles a span. @returns What was missing there, without what may be older than the log. */
  giveUp(first: number, last: number): Hole[] {
    const spans = [...this.#settled.missing(Math.max(first, this.#owedFrom), last)];
    if (first <= last) this.settle(first, last);
    return spans.map((sequences) => {
      const [beforeMs, afterMs] = this.#logged.timesAround(sequences[0]);
      return { sequences, beforeMs, afterMs };
    });
  }

  /** Gives up the oldest gaps beyond a limit. */
  limit(gapsMax: number): Hole[] | undefined {
    const [logged, settled] = [this.#logged.all, this.#settled.all];
    if (logged.length > 2 * gapsMax) logged.splice(0, logged.length - 2 * gapsMax);
    return settled.length > gapsMax ? this.giveUp(0, settled.at(-gapsMax)?.[0] ?? 0) : undefined;
  }

  save(): SavedCoverage {
    const [logged, settled] = [this.#logged.all, this.#settled.all];
    return structuredClone({ logged, settled, latest: this.latest, owedFrom: this.#owedFrom });
  }

  restore({ logged, settled, latest, owedFrom }: SavedCoverage): void {
    for (const range of logged) this.#logged.add(...range);
    for (const range of settled) this.#settled.add(...range);
    this.latest = Math.max(this.latest, latest);
    this.oweFrom(owedFrom);
  }
}
