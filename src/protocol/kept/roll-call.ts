/**
 * RollCall: finds out when a new follower has heard everybody. Each plexus that answers names those
 * that it has passed the question on to, so that in the end all are known.
 */
import type { Line } from "./line.ts";
import type { Here, PlexusId } from "./message.ts";

/** Without news for this long, nobody else is expected if a transport cannot know who is there. */
const quietMs = 250;
/** A plexus that has not answered within this time is asked again. */
export const askAgainMs = 500;
/** Without any news for this long, a follower does not wait for the rest. */
const patienceMs = 2_000;

/** What is known of a sender whose values have just arrived. */
interface ToldSoFar {
  /** How far its messages are known now. */
  readonly upTo: number;
  /** True if all its values had arrived before these. */
  readonly wasTold: boolean;
}

export class RollCall {
  #lastNewsMs: number;
  #isSure = true;
  readonly #heard = new Set<string>();
  readonly #others = new Set<string>();
  /**
   * The plexuses whose values have not all arrived, with the numbers of their last changes. What
   * they sent before they were asked may end earlier.
   */
  readonly #telling = new Map<PlexusId, number>();
  /** One that was missing last time, and its line. While it still is, no others are looked for. */
  #laggard: { readonly name: string; readonly line: Line | undefined } | undefined;

  constructor(nowMs: number) {
    this.#lastNewsMs = nowMs;
  }

  /** Somebody else is asked. */
  asked(nowMs: number): void {
    this.#lastNewsMs = nowMs;
  }

  /** @param upTo How far the messages of this plexus are known. */
  here({ from, names, others, isSure, latest }: Here, upTo: number, nowMs: number): void {
    this.#lastNewsMs = nowMs;
    for (const name of names) this.#heard.add(name);
    for (const name of others) this.#others.add(name);
    if (!isSure) this.#isSure = false;
    if (latest > upTo) this.#telling.set(from, latest);
  }

  /**
   * Values of a sender have arrived. If it had told everything before, they are changes, which may
   * never end, and nobody is waited for longer.
   */
  told(from: PlexusId, { upTo, wasTold }: ToldSoFar, nowMs: number): void {
    if (!wasTold || this.#telling.has(from)) this.#lastNewsMs = nowMs;
    this.reached(from, upTo);
  }

  /**
   * The messages of a sender are known up to this number.
   * @returns True if that completes its values.
   */
  reached(from: PlexusId, upTo: number): boolean {
    const latest = this.#telling.get(from);
    return latest !== undefined && upTo >= latest && this.#telling.delete(from);
  }

  /** The plexuses that have not answered, or not sent all values. Some may appear twice. */
  *#missing(lines: readonly Line[]): Generator<string> {
    // A bridge may have passed the question on to this plexus.
    const own = new Set(lines.map(({ name }) => name));
    const isExpected = (name: string): boolean => !this.#heard.has(name) && !own.has(name);
    for (const { peers } of lines) for (const name of peers ?? []) if (isExpected(name)) yield name;
    for (const name of this.#others) if (isExpected(name)) yield name;
    yield* this.#telling.keys();
  }

  /** A line is gone, with its peers. */
  lineWent(): void {
    this.#laggard = undefined;
  }

  /** The outcome, or when to look again. This is called for every message. */
  result(linesNow: () => readonly Line[], nowMs: number): RollCallResult {
    const endsMs = this.#lastNewsMs + patienceMs;
    if (nowMs < endsMs && this.#isLagging) return { isOver: false, nextMs: endsMs };
    const lines = linesNow();
    const isOpening = lines.some((line) => line.isOpening);
    if (nowMs < endsMs && isOpening) return { isOver: false, nextMs: endsMs };
    const missing = [...new Set(this.#missing(lines))];
    const isMissing = missing.length > 0;
    const isSure = this.#isSure && lines.every(({ peers }) => peers !== undefined);
    const quietEndsMs = this.#lastNewsMs + quietMs;
    if (!isOpening && !isMissing) {
      if (isSure || nowMs >= quietEndsMs) return { isOver: true, isSure, missing: [] };
      return { isOver: false, nextMs: quietEndsMs };
    }
    if (nowMs >= endsMs) return { isOver: true, isSure: false, missing };
    // The last one, because they answer in about this order.
    const name = missing.at(-1) ?? "";
    this.#laggard = { name, line: lines.find(({ peers }) => peers?.has(name)) };
    return { isOver: false, nextMs: endsMs };
  }

  get #isLagging(): boolean {
    if (this.#laggard === undefined) return false;
    const { name, line } = this.#laggard;
    if (this.#telling.has(name)) return true;
    if (this.#heard.has(name)) return false;
    return this.#others.has(name) || line?.peers?.has(name) === true;
  }
}

export type RollCallResult =
  | { readonly isOver: false; readonly nextMs: number }
  | { readonly isOver: true; readonly isSure: boolean; readonly missing: readonly string[] };
