/** Turns the decoded values of one type into series, and thins them out when memory is short. */
import type { SchemaField } from "plexo/schemas";
import { type FieldKind, FieldNode } from "./field.ts";
import { limits, type Thinning } from "./limits.ts";
import type { Line } from "./line.ts";
import type { Share } from "./pool.ts";
import { type Hint, hintOf } from "./schema-hints.ts";
import { Series } from "./series.ts";

/** Thinning a shorter series would free next to nothing. */
const thinnedPointsMin = 48;
const nodesMax = 4 * limits.fieldsMax;
/** Fields of these names hold a state even if their schema allows any string. */
const stateName = /^(?:value|state|status|mode)$/;

export interface PlotsOptions {
  readonly topic: string;
  readonly share: Share;
  readonly thinning: Thinning;
  /** ProtoJSON writes 64-bit integers as strings. */
  readonly hasQuotedIntegers: boolean;
  /** Called when a field appears or changes its kind. */
  readonly onChange: () => void;
}

export class Plots {
  /** The fields that have held a number, a boolean or a string, in the order of their appearance. */
  readonly fields: FieldNode[] = [];
  readonly root: FieldNode = new FieldNode();
  readonly #options: PlotsOptions;
  readonly #hintCache = new Map<FieldNode, Hint>();
  #hints: SchemaField | undefined;
  #nodeCount = 0;
  #plottedCount = 0;

  constructor(options: PlotsOptions) {
    this.#options = options;
  }

  useHints(hints: SchemaField): void {
    if (hints === this.#hints) return;
    this.#hints = hints;
    this.#hintCache.clear();
    for (const field of this.fields) {
      if (field.kind === "state" || field.kind === "text") field.kind = this.#stringKindOf(field);
    }
    this.#options.onChange();
  }

  hintOf(field: FieldNode): Hint | undefined {
    const hint = this.#hintCache.get(field) ?? (this.#hints && hintOf(this.#hints.at(field.names)));
    if (hint !== undefined) this.#hintCache.set(field, hint);
    return hint;
  }

  /** @param isKept A kept value holds until it is stale, so a pause is no gap. */
  add(line: Line, timeMs: number, value: unknown, isKept: boolean): void {
    const pauseMs = timeMs - line.plottedMs;
    if (pauseMs >= 0) {
      if (!isKept && line.isOverdue(pauseMs)) this.addGap(line, line.plottedMs + line.usualMs + 1);
      // The mean of the first pauses, and then a moving mean.
      if (line.plottedCount > 0) {
        line.usualMs += (pauseMs - line.usualMs) / Math.min(line.plottedCount, 16);
      }
      line.plottedMs = timeMs;
      line.plottedCount += 1;
    }
    this.#visit(this.root, value, line, timeMs);
  }

  addGap(line: Line, timeMs: number): void {
    for (const series of line.series) series?.add(timeMs, Number.NaN);
  }

  /** Ends a gap with the values from before it. */
  resume(line: Line, timeMs: number): void {
    for (const series of line.series) {
      if (series?.isAbsent === false) series.add(timeMs, series.valueAt(timeMs) ?? Number.NaN);
    }
  }

  /** Thins the longest series. If all are short, drops those of the least recently updated lines. */
  shrink(lines: readonly Line[]): void {
    const { share, thinning, topic } = this.#options;
    const before = share.bytes;
    const all = lines.flatMap((line) => line.series.filter((each) => each !== undefined));
    all.sort((one, other) => other.pointCount - one.pointCount);
    for (const series of all) {
      // Small steps keep the pauses short.
      if (series.pointCount < thinnedPointsMin || share.bytes < 0.9 * before) break;
      series.thin();
      thinning.note("points");
    }
    if (share.bytes < 0.98 * before) return;
    for (const line of lines.toSorted((one, other) => one.lastMs - other.lastMs)) {
      if (share.bytes < 0.9 * before) break;
      line.dropSeries();
    }
    thinning.note("series", topic);
  }

  #visit(field: FieldNode, value: unknown, line: Line, timeMs: number): void {
    if (typeof value === "object" && value !== null && !(value instanceof Uint8Array)) {
      this.#beginGap(field, line, timeMs);
      this.#visitAll(field, value, line, timeMs);
      return;
    }
    if (field.children.size > 0) this.#visitMissing(field, {}, line, timeMs);
    if (typeof value === "number") this.#plot(field, "number", value, line, timeMs);
    else if (typeof value === "string") this.#visitString(field, value, line, timeMs);
    else if (typeof value === "boolean") this.#plot(field, "boolean", Number(value), line, timeMs);
    else if (typeof value === "bigint") this.#plot(field, "number", Number(value), line, timeMs);
    else this.#beginGap(field, line, timeMs);
  }

  #visitAll(field: FieldNode, value: object, line: Line, timeMs: number): void {
    const isArray = Array.isArray(value);
    if (field.names.length >= limits.depthMax || (isArray && value.length > limits.elementsMax)) {
      this.#options.thinning.note("fields", this.#options.topic);
      if (field.names.length >= limits.depthMax) return;
    }
    // "as": any object can be read by its own keys.
    const members = (isArray ? value.slice(0, limits.elementsMax) : value) as Record<
      string,
      unknown
    >;
    let visitedCount = 0;
    for (const name of Object.keys(members)) {
      const child = field.children.get(name) ?? this.#addChild(field, name);
      if (child === undefined) continue;
      this.#visit(child, members[name], line, timeMs);
      visitedCount += 1;
    }
    if (visitedCount < field.children.size) this.#visitMissing(field, members, line, timeMs);
  }

  /** A field that a message lacks has no value now, whatever it had before. */
  #visitMissing(field: FieldNode, members: object, line: Line, timeMs: number): void {
    for (const [name, child] of field.children) {
      if (!Object.hasOwn(members, name)) this.#visit(child, null, line, timeMs);
    }
  }

  #beginGap(field: FieldNode, line: Line, timeMs: number): void {
    const series = field.index < 0 ? undefined : line.series[field.index];
    if (series === undefined) return;
    const isLatest = timeMs >= line.plottedMs;
    if (!(isLatest && series.isAbsent)) series.add(timeMs, Number.NaN);
    if (isLatest) series.isAbsent = true;
  }

  #visitString(field: FieldNode, value: string, line: Line, timeMs: number): void {
    if (this.#options.hasQuotedIntegers && /^-?\d{1,20}$/.test(value)) {
      this.#plot(field, "number", Number(value), line, timeMs);
      return;
    }
    if (field.kind === undefined) this.#setKind(field, this.#stringKindOf(field));
    if (field.name === "unit" && field.parent !== undefined && value.length <= 32) {
      line.units ??= new Map();
      line.units.set(field.parent.path, value);
    }
    if (field.isKey && value === line.key) return;
    if (field.isKey) this.#clearIsKey(field);
    if (field.kind === "text") return;
    if (field.kind !== "state") {
      this.#beginGap(field, line, timeMs);
      return;
    }
    const declared = this.hintOf(field)?.states;
    const state = field.stateOf(value, declared);
    if (state !== undefined) this.#plot(field, "state", state, line, timeMs);
    else if (declared === undefined) this.#setKind(field, "text");
    else this.#beginGap(field, line, timeMs);
  }

  #plot(field: FieldNode, kind: FieldKind, value: number, line: Line, timeMs: number): void {
    // A sensor may report "unavailable" before its first number.
    if (field.kind === undefined || (kind === "number" && isStringKind(field.kind))) {
      this.#setKind(field, kind);
      field.index = -1;
      field.isTime = (value > 1e9 && value < 4e9) || (value > 1e12 && value < 4e12);
    }
    if (field.isKey && (line.key === undefined || String(value) !== line.key)) {
      this.#clearIsKey(field);
    }
    if (field.index < 0) {
      if (this.#plottedCount >= limits.fieldsMax) {
        this.#options.thinning.note("fields", this.#options.topic);
        return;
      }
      field.index = this.#plottedCount;
      this.#plottedCount += 1;
      this.#options.onChange();
    }
    let series = line.series[field.index];
    if (series === undefined) {
      series = new Series(this.#options.share);
      line.series[field.index] = series;
    }
    const isPlottable = field.kind === kind && Number.isFinite(value);
    series.add(timeMs, isPlottable ? value : Number.NaN);
    if (timeMs >= line.plottedMs) series.isAbsent = !isPlottable;
  }

  #stringKindOf(field: FieldNode): FieldKind {
    const hint = this.hintOf(field);
    if (hint?.states !== undefined) return "state";
    if (hint?.isFreeText === true && !stateName.test(field.name)) return "text";
    return field.kind ?? "state";
  }

  #setKind(field: FieldNode, kind: FieldKind): void {
    if (field.kind === undefined) this.fields.push(field);
    field.kind = kind;
    this.#options.onChange();
  }

  #clearIsKey(field: FieldNode): void {
    field.isKey = false;
    this.#options.onChange();
  }

  #addChild(parent: FieldNode, name: string): FieldNode | undefined {
    if (this.#nodeCount >= nodesMax || name.length > limits.fieldNameLengthMax) {
      this.#options.thinning.note("fields", this.#options.topic);
      return undefined;
    }
    const child = new FieldNode(parent, name);
    parent.children.set(name, child);
    this.#nodeCount += 1;
    this.#options.onChange();
    return child;
  }
}

function isStringKind(kind: FieldKind): boolean {
  return kind === "state" || kind === "text";
}
