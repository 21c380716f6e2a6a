/** Scene: what the demo shows, independent of the screen. */
import type { SetPointSighting } from "../launch/protocol.ts";
import type { Alert, Stamp, Tally } from "../types.ts";
import { celsiusText } from "./quantity.ts";
import { alertText } from "./wording.ts";

/** The latest reading of one kind. */
export interface Row {
  readonly about: string;
  readonly sender: string;
  readonly text: string;
  /** The last few values, oldest first, and the value of the highest bar; see `sparkline`. */
  readonly values: readonly number[];
  readonly top: number | undefined;
  /** How many readings of this kind the sender has sent. */
  readonly count: number;
  /** True if its sender has left, or is not heard. */
  readonly isGone: boolean;
}

export interface News {
  readonly kind: "joined" | "left" | "alert" | "set-point";
  /** The time since the scene was created. */
  readonly afterMs: number;
  readonly text: string;
}

/** What is shown of a reading. */
export interface Sight {
  readonly about: string;
  readonly text: string;
  readonly value: number;
  readonly top?: number;
}

/** How many values a row keeps. */
export const valuesMax = 20;
/** A sender that has reached this number has been there for a while. */
const settledNumber = 5;

export class Scene {
  readonly #startMs: number;
  readonly #rows = new Map<string, Row>();
  #news: News[] = [];
  #setPoint: SetPointSighting | undefined;

  /** @param nowMs The current time, by any clock; all later times must be by the same one. */
  constructor(nowMs: number) {
    this.#startMs = nowMs;
  }

  /** A row for each kind of reading, in the order in which they first appeared. */
  get rows(): readonly Row[] {
    return [...this.#rows.values()];
  }

  afterMs(nowMs: number): number {
    return nowMs - this.#startMs;
  }

  reading({ about, text, value, top }: Sight, { sender, number }: Stamp, nowMs: number): void {
    const before = this.#rows.get(about);
    if (before?.sender !== sender) this.#joined(sender, nowMs);
    this.#rows.set(about, {
      about,
      sender,
      text,
      values: [...(before?.values ?? []), value].slice(-valuesMax),
      top,
      count: number,
      isGone: false,
    });
  }

  /** The last reading of this kind may not hold any more. */
  gone({ about }: Pick<Sight, "about">): void {
    const row = this.#rows.get(about);
    if (row !== undefined) this.#rows.set(about, { ...row, isGone: true });
  }

  alert(alert: Alert, nowMs: number): void {
    this.#tell("alert", alertText(alert), nowMs);
  }

  /** @param staleReason Why the set-point is stale, if it is. */
  setPoint(sighting: SetPointSighting, staleReason: string | undefined, nowMs: number): void {
    const before = this.#setPoint;
    this.#setPoint = sighting;
    const isSame = before?.celsius === sighting.celsius && before.setAtMs === sighting.setAtMs;
    if (isSame && before.isStale === sighting.isStale) return;
    const what = `set-point ${celsiusText(sighting.celsius)}`;
    let text = `${what}, stored in a file by the controller`;
    if (sighting.isStale) text = `${what} is stale (${staleReason}): the controller is gone`;
    else if (isSame) text = `${what} is fresh again: the controller is back, with its file`;
    this.#tell("set-point", text, nowMs);
  }

  /** @param isComplete True if every message of the sender has arrived here. */
  tally({ sender, sent }: Tally, isComplete: boolean, nowMs: number): void {
    const count = Object.values(sent).reduce((total, each) => total + each, 0);
    const messages = count === 1 ? "1 message" : `${count} messages`;
    const seen = isComplete ? "all seen here" : "not all seen here";
    this.#tell("left", `${sender} has left after ${messages}, ${seen}`, nowMs);
  }

  /** Returns what has happened since the last call, oldest first. */
  takeNews(): readonly News[] {
    const news = this.#news;
    this.#news = [];
    return news;
  }

  #joined(sender: string, nowMs: number): void {
    const isMidway = this.rows.some(({ count }) => count >= settledNumber);
    const remark = isMidway ? "; nothing was reconfigured" : "";
    this.#tell("joined", `${sender} has joined${remark}`, nowMs);
  }

  #tell(kind: News["kind"], text: string, nowMs: number): void {
    this.#news.push({ kind, text, afterMs: this.afterMs(nowMs) });
  }
}
