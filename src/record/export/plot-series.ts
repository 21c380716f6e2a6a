/** Follows the values of one field, key and program, and draws them as the console's plot does. */

import type { MessageEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { isOverduePause, usualPauseAfter } from "../../inspect/monitor/reading-time.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { type Grid, PlotColumn } from "./plot-columns.ts";
import type { Cell } from "./row.ts";

/** Beyond this many senders of a durable value, the oldest value is forgotten. */
const sendersMax = 64;

export interface Reading {
  /** Null if the message lacks the field. */
  readonly cell: Cell;
  readonly unit: string | undefined;
}

interface KeptValue extends Reading {
  readonly sender: string | undefined;
  readonly sequence: number | undefined;
  expiresMs: number;
  isFresh: boolean;
}

export class PlotSeries {
  /** By unit. */
  readonly columns: Map<string | undefined, PlotColumn> = new Map();
  /** The times of its first and last message. */
  firstMs: number = Infinity;
  lastMs: number = -Infinity;
  drawnUntilMs: number = -Infinity;
  readonly #grid: Grid;
  /** One for each sender, the newest last. */
  #kept: KeptValue[] = [];
  /** The last reading of a type that is not kept. */
  #previous: Reading | undefined;
  #count = 0;
  #usualMs = 0;

  constructor(grid: Grid) {
    this.#grid = grid;
  }

  /** Adds the totals of the readings that a rollup has left out before this message. */
  addRun({ skipped, timeMs }: MessageEvent, { unit }: Reading, totals: readonly number[]): void {
    if (skipped !== undefined) this.#columnOf(unit).addRun(skipped, totals);
    this.drawnUntilMs = timeMs;
  }

  /** A kept value holds while it is fresh. */
  addKept(event: MessageEvent, reading: Reading, isDurable: boolean, staleAfterMs: number): void {
    const { timeMs, sender, role, olderThan, sentAtMs = timeMs } = event;
    this.holdUntil(timeMs);
    const isSnapshot = role === "snapshot";
    const { ageMs = Math.max(0, timeMs - sentAtMs) } = event;
    const expiresMs = timeMs + staleAfterMs - (isSnapshot ? ageMs : 0);
    const value = { ...reading, sender, expiresMs, isFresh: event.stale === undefined };
    const own = this.#kept.find((each) => each.sender === sender);
    if (isSnapshot && own?.cell === value.cell && own.unit === value.unit) {
      // Repeating a value does not make it newer.
      own.isFresh = value.isFresh;
      if (event.sequence !== own.sequence) own.expiresMs = expiresMs;
    } else {
      this.#kept = this.#kept.filter((each) => isDurable && each !== own).slice(-sendersMax);
      this.#insert({ ...value, sequence: event.sequence }, olderThan);
    }
    const isInForce = !isSnapshot && this.#kept.at(-1)?.sender === sender;
    this.#addReading(timeMs, isInForce ? reading : { ...reading, cell: null }, true);
  }

  /** Any other reading is joined to the previous one, unless it is overdue. */
  addPlain({ timeMs, skipped, ageMs }: MessageEvent, reading: Reading): void {
    const { cell, unit } = reading;
    if (ageMs !== undefined && timeMs < this.drawnUntilMs) {
      // A later reading has overtaken it.
      if (cell !== null) this.#columnOf(unit).addReading(timeMs, cell);
      return;
    }
    if (cell === null) return this.#endPlain(timeMs);
    const isStep = typeof cell !== "number";
    const messageCount = 1 + (skipped?.count ?? 0);
    const pauseMs = (timeMs - this.lastMs) / messageCount;
    const previous = this.#previous?.unit === unit ? (this.#previous?.cell ?? null) : null;
    const isJoined =
      previous !== null &&
      typeof previous === typeof cell &&
      (skipped !== undefined || !isOverduePause(pauseMs, this.#usualMs, this.#count));
    if (isJoined && timeMs > this.drawnUntilMs) {
      const span = { fromMs: this.drawnUntilMs, toMs: timeMs };
      this.#columnOf(unit).draw(span, previous, isStep ? previous : cell);
    }
    this.#usualMs = usualPauseAfter(pauseMs, this.#usualMs, this.#count, messageCount);
    this.#count += messageCount;
    this.#previous = reading;
    this.drawnUntilMs = timeMs;
    this.#addReading(timeMs, reading, isStep);
  }

  addStatus({ sender, status, timeMs, sinceMs = timeMs, olderThan }: StatusEvent): void {
    const own = this.#kept.find((each) => each.sender === sender);
    if (own === undefined) return;
    this.holdUntil(status === "fresh" ? timeMs : Math.min(sinceMs, timeMs));
    own.isFresh = status === "fresh";
    if (olderThan === undefined && status !== "withdrawn") return;
    this.#kept = this.#kept.filter((each) => each !== own);
    if (status !== "withdrawn") this.#insert(own, olderThan);
  }

  /** Draws the newest fresh value up to a time. */
  holdUntil(timeMs: number): void {
    if (this.#previous !== undefined) return;
    const value = this.#kept.findLast(({ isFresh }) => isFresh);
    const span = { fromMs: this.drawnUntilMs, toMs: Math.min(timeMs, value?.expiresMs ?? timeMs) };
    this.drawnUntilMs = Math.max(this.drawnUntilMs, timeMs);
    if (value === undefined || value.cell === null || span.toMs <= span.fromMs) return;
    const column = this.#columnOf(value.unit);
    column.isStep = true;
    column.draw(span, value.cell);
  }

  /** Leaves the time out that a step of the clock has skipped. */
  step(fromMs: number, toMs: number): void {
    this.holdUntil(fromMs);
    this.drawnUntilMs = toMs;
  }

  /** Messages are missing, so the line has a gap until its next message. */
  interrupt(timeMs: number): void {
    this.holdUntil(timeMs);
    this.#kept = [];
    this.#previous = undefined;
  }

  /** A message without the field begins a gap. A boolean or a text holds until then. */
  #endPlain(timeMs: number): void {
    const { cell = null, unit } = this.#previous ?? {};
    this.#previous = undefined;
    if (cell === null || typeof cell === "number" || timeMs <= this.drawnUntilMs) return;
    if (isOverduePause(timeMs - this.lastMs, this.#usualMs, this.#count)) return;
    this.#columnOf(unit).draw({ fromMs: this.drawnUntilMs, toMs: timeMs }, cell);
  }

  #insert(value: KeptValue, olderThan: string | undefined): void {
    const at = this.#kept.findIndex(({ sender = "" }) => sender === olderThan);
    this.#kept.splice(at < 0 ? this.#kept.length : at, 0, value);
  }

  #addReading(timeMs: number, { cell, unit }: Reading, isStep: boolean): void {
    this.firstMs = Math.min(this.firstMs, timeMs);
    this.lastMs = timeMs;
    if (cell === null) return;
    const column = this.#columnOf(unit);
    column.isStep = isStep;
    column.addReading(timeMs, cell);
  }

  #columnOf(unit: string | undefined): PlotColumn {
    return obtain(this.columns, unit, () => new PlotColumn(this.#grid));
  }
}
