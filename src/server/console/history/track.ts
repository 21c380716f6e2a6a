/** The plotted values of one sender, key and schema. A track outlives the messages and their sender. */
import { isOverduePause } from "../../../inspect/monitor/reading-time.ts";
import { Expiry } from "./expiry.ts";
import type { FieldNode } from "./field.ts";
import { limits } from "./limits.ts";
import type { Share } from "./pool.ts";
import type { KnownSchema } from "./schemas.ts";
import type { Sender } from "./sender.ts";
import { Series } from "./series.ts";

export interface Origin {
  readonly key: string | undefined;
  readonly sender: Sender;
  readonly schema: KnownSchema | undefined;
}

/** An estimate of the JavaScript objects. */
const trackBytes = 800;

export class Track {
  static #count = 0;
  /** Orders the values with which a history begins, since those can have one time. */
  readonly serial: number = ++Track.#count;
  origin: Origin;
  /** By the index of the field: the series of its latest unit. */
  series: (Series | undefined)[] = [];
  /** With those of earlier units. */
  allSeries: Series[] = [];
  /**
   * For each text field: its only value so far, or a track for each value, or undefined if it has
   * too many.
   */
  readonly texts: Map<FieldNode, string | Map<string, Track> | undefined> = new Map();
  /** When the last message arrived, how many there were, and the usual time between two. */
  lastMs = 0;
  count = 0;
  usualMs = 0;
  lastSequence: number | undefined;
  /** Present if its first message was a snapshot, which may repeat the end of another track. */
  snapshot: { readonly timeMs: number; readonly sequence: number | undefined } | undefined;
  /** The time and number of its last message, snapshots aside. */
  readingMs: number = -Infinity;
  readingSequence: number = Number.NaN;
  /** The time between its last two messages. */
  readingPauseMs: number = Infinity;
  /** True while it has only the stale value that a server has restored, which any sender may have sent. */
  isOnlyRestored = false;
  /** When its last late message arrived. */
  backlogMs: number = -Infinity;
  /** Present if a declared type limits the age of its values. */
  expiry: Expiry | undefined;
  isReleased = false;
  readonly #share: Share;

  constructor(origin: Origin, share: Share) {
    this.origin = origin;
    this.#share = share;
    share.charge(trackBytes);
  }

  /** This track, and those of the values of its text fields. */
  get family(): readonly Track[] {
    const splits = [...this.texts.values()].filter((each) => typeof each === "object");
    return [this, ...splits.flatMap((parts) => [...parts.values()])];
  }

  /** Whether a value has been missing for far longer than the usual time between two. */
  isOverdue(pauseMs: number): boolean {
    return isOverduePause(pauseMs, this.usualMs, this.count);
  }

  /** @param unit That of the value's variant, or else the member `unit` beside the value. */
  seriesOf(index: number, unit: string | undefined): Series {
    let series = this.allSeries.find((each) => each.index === index && each.unit === unit);
    if (series === undefined) {
      series = new Series(this.#share, index, unit);
      this.allSeries.push(series);
    }
    this.series[index] = series;
    return series;
  }

  /** Returns the series that has the last value of a field up to `atMs`. */
  seriesAt(index: number, atMs: number): Series | undefined {
    const all = this.allSeries.filter((each) => each.index === index);
    const rankOf = (series: Series): number => {
      const point = series.at(atMs);
      return point === undefined ? 0 : point.timeMs - (Number.isNaN(point.value) ? 0.001 : 0);
    };
    return all.sort((one, other) => rankOf(other) - rankOf(one))[0];
  }

  /** Returns the track for one value of a text field; undefined if the field has too many values. */
  partOf(field: FieldNode, text: string): Track | undefined {
    let parts = this.texts.get(field);
    if (typeof parts === "string") {
      const first = new Track(this.origin, this.#share);
      first.#append(this);
      parts = new Map([[parts, first]]);
      this.texts.set(field, parts);
    }
    if (parts === undefined || parts.has(text)) return parts?.get(text);
    if (parts.size >= limits.splitValuesMax || text.length > limits.fieldNameLengthMax) {
      this.#giveUp(field);
      return undefined;
    }
    const part = new Track(this.origin, this.#share);
    parts.set(text, part);
    return part;
  }

  addGap(timeMs: number): void {
    for (const { series } of this.family) {
      for (const each of series) each?.add(timeMs, Number.NaN);
    }
  }

  /** Adds the gap before a value at `nextMs`, if the last value had expired by then. */
  expireBefore(nextMs: number): void {
    if (this.expiry === undefined || this.expiry.dueMs >= nextMs) return;
    this.addGap(this.expiry.dueMs);
    this.expiry.addSpan(nextMs);
  }

  /** Notes a new value, which expires at `dueMs`. */
  renew(timeMs: number, dueMs: number): void {
    if (this.expiry === undefined) this.expiry = new Expiry(this.#share);
    else this.expiry.renewedMs = Math.min(this.expiry.renewedMs, timeMs);
    this.expiry.dueMs = dueMs;
  }

  /** Takes over the values of a later track, and releases it. */
  absorb(later: Track): void {
    if (later.expiry !== undefined) {
      const nextMs = Math.min(later.lastMs, ...later.allSeries.map(({ firstMs }) => firstMs));
      this.expireBefore(nextMs);
      this.renew(nextMs, later.expiry.dueMs);
    }
    for (const field of new Set([...this.texts.keys(), ...later.texts.keys()])) {
      if (!this.texts.has(field)) this.texts.set(field, "");
      const theirs = later.texts.has(field) ? later.texts.get(field) : "";
      if (theirs === this.texts.get(field)) continue;
      if (theirs === undefined) this.#giveUp(field);
      for (const [text, part] of typeof theirs === "string"
        ? [[theirs, later] as const]
        : (theirs ?? [])) {
        const own = this.partOf(field, text);
        if (own !== undefined) own.#append(part);
      }
    }
    this.#append(later);
    later.release();
  }

  /** Returns its memory to the pool. */
  release(): void {
    for (const field of this.texts.keys()) this.#giveUp(field);
    for (const series of this.allSeries) series.release();
    this.expiry?.rewind(-Infinity);
    this.series = [];
    this.allSeries = [];
    this.isReleased = true;
    this.#share.charge(-trackBytes);
  }

  #giveUp(field: FieldNode): void {
    const parts = this.texts.get(field);
    if (typeof parts === "object") for (const part of parts.values()) part.release();
    this.texts.set(field, undefined);
  }

  #append(later: Track): void {
    for (const series of later.allSeries) {
      const own = this.seriesOf(series.index, series.unit);
      if (this.isOverdue(series.firstMs - this.lastMs)) own.add(this.lastMs + 1, Number.NaN);
      own.append(series);
    }
    if (this.count === 0) this.snapshot = later.snapshot;
    this.origin = later.origin;
    this.lastMs = later.lastMs;
    this.count = later.count;
    this.usualMs = later.usualMs;
    this.lastSequence = later.lastSequence;
  }
}
