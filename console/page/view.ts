/** What the page shows, as signals that are mirrored in the URL's fragment. */
import { batch, effect, type Signal, signal } from "@preact/signals";
import { dayMs, hourMs } from "../../src/server/console/format.ts";
import { takeToken } from "./token.ts";

export const pages = ["overview", "types"] as const;
const tabs = ["values", "messages", "schema", "code"] as const;
const panes = ["values", "types", "map", "why", "send"] as const;
const spans = ["15m", "1m", "1h", "1d", "7d", "30d", "all"] as const;
const scopes = ["type", "all"] as const;
export const comparedMax = 4;

export type Page = (typeof pages)[number];
type Tab = (typeof tabs)[number];
export type Pane = (typeof panes)[number];
export type Span = (typeof spans)[number];

const spansMs: Readonly<Record<Span, number>> = {
  "1m": 60_000,
  "15m": 900_000,
  "1h": hourMs,
  "1d": dayMs,
  "7d": 7 * dayMs,
  "30d": 30 * dayMs,
  all: Infinity,
};
const [rangeMsMin, rangeMsMax] = [100, 36_500 * dayMs];

export interface Compared {
  readonly topic: string;
  readonly key?: string | undefined;
  /** Default: the main field. */
  readonly field?: string | undefined;
}

/** The ends of an axis as the user has entered them; empty for automatic. */
export interface AxisLimit {
  readonly low: string;
  readonly high: string;
}

/** By the name of the lane. */
export type AxisLimits = ReadonlyMap<string, AxisLimit>;

interface View {
  /** Undefined until the user chooses one. */
  readonly page: Signal<Page | undefined>;
  /** The rows in the overview's plot, and the overview's search. */
  readonly ticked: Signal<readonly Compared[]>;
  readonly filter: Signal<string>;
  /** Undefined until the user selects a type; the page then chooses one. */
  readonly topic: Signal<string | undefined>;
  readonly key: Signal<string | undefined>;
  readonly tab: Signal<Tab>;
  readonly field: Signal<string | undefined>;
  readonly compared: Signal<readonly Compared[]>;
  /** The text field by which lines are split. */
  readonly by: Signal<string | undefined>;
  /** Of the selected type's plot, and of the overview's. */
  readonly limits: Signal<AxisLimits>;
  readonly tickedLimits: Signal<AxisLimits>;
  readonly span: Signal<Span>;
  /** The length of a range that the user has zoomed to or entered. It overrides `span`, and ends at `atMs`. */
  readonly rangeMs: Signal<number | undefined>;
  /** The paused moment; undefined while live. */
  readonly atMs: Signal<number | undefined>;
  readonly search: Signal<string>;
  readonly scope: Signal<(typeof scopes)[number]>;
  /** The visible part on a phone. */
  readonly pane: Signal<Pane>;
}

export const view: View = {
  page: signal(undefined),
  ticked: signal([]),
  filter: signal(""),
  topic: signal(undefined),
  key: signal(undefined),
  tab: signal("values"),
  field: signal(undefined),
  compared: signal([]),
  by: signal(undefined),
  limits: signal(new Map()),
  tickedLimits: signal(new Map()),
  span: signal("15m"),
  rangeMs: signal(undefined),
  atMs: signal(undefined),
  search: signal(""),
  scope: signal("type"),
  pane: signal("values"),
};

export function select(topic: string, key?: string): void {
  batch(() => {
    if (topic !== view.topic.value) {
      view.field.value = view.by.value = undefined;
      view.compared.value = [];
      view.limits.value = new Map();
    }
    view.topic.value = topic;
    view.key.value = key;
    if (view.pane.value === "types") view.pane.value = "values";
  });
}

/** The length of the visible span; Infinity for the whole history. */
export function visibleMs(): number {
  return view.rangeMs.value ?? spansMs[view.span.value];
}

let atMsBeforeRange: number | undefined;
/** The range of the current entry in the browser's history. */
let placeRangeMs: number | undefined;

export function showRange(fromMs: number, toMs: number): void {
  if (view.rangeMs.value === undefined) atMsBeforeRange = view.atMs.value;
  batch(() => {
    view.atMs.value = Math.round(toMs);
    view.rangeMs.value = Math.round(Math.min(rangeMsMax, Math.max(rangeMsMin, toMs - fromMs)));
  });
}

/** Leaving a range also returns to the moment that was shown before it. */
export function showSpan(span: Span = view.span.value): void {
  batch(() => {
    if (view.rangeMs.value !== undefined && view.atMs.value !== undefined)
      view.atMs.value = atMsBeforeRange;
    view.rangeMs.value = undefined;
    view.span.value = span;
  });
}

/** Ends a range and a pause. It adds no entry to the browser's history, because the back button would then lead here again. */
export function showPresent(): void {
  batch(() => {
    placeRangeMs = view.rangeMs.value = view.atMs.value = undefined;
  });
}

/** The texts of a JSON array. Accepts what a URL or a drop contains, which may be anything. */
function parseTexts(json: string): readonly (string | undefined)[] {
  try {
    const parts: unknown = JSON.parse(json);
    if (!Array.isArray(parts)) return [];
    return parts.map((part: unknown) => (typeof part === "string" ? part : undefined));
  } catch {
    return [];
  }
}

export function parseCompared(json: string): Compared | undefined {
  const [topic, key, field] = parseTexts(json);
  return topic === undefined ? undefined : { topic, key, field };
}

function parseLimits(texts: readonly string[]): AxisLimits {
  const limits = new Map<string, AxisLimit>();
  const endOf = (text = ""): string => (Number.isFinite(Number(text)) ? text : "");
  for (const [lane, low, high] of texts.map(parseTexts)) {
    if (lane !== undefined) limits.set(lane, { low: endOf(low), high: endOf(high) });
  }
  return limits;
}

function limitTexts(limits: AxisLimits): string[] {
  return [...limits]
    .filter(([, { low, high }]) => low !== "" || high !== "")
    .map(([lane, { low, high }]) => JSON.stringify([lane, low, high]));
}

export function comparedText({ topic, key, field }: Compared): string {
  return JSON.stringify([topic, key, field]);
}

export function mirrorViewInUrl(): void {
  takeToken();
  read();
  let place = currentPlace();
  let timer: ReturnType<typeof setTimeout> | undefined;
  addEventListener("hashchange", () => {
    clearTimeout(timer);
    // The URL of a restarted console brings only a token; the view stays.
    if (takeToken() && location.hash === "") return history.replaceState(null, "", fragment());
    batch(() => {
      read();
      place = currentPlace();
    });
  });
  effect(() => {
    const [next, nextPlace] = [fragment(), currentPlace()];
    const { hash } = location;
    const replace = (): void => {
      // The user may have opened a link, whose event is still to come.
      if (location.hash === hash) history.replaceState(null, "", next);
    };
    clearTimeout(timer);
    if (nextPlace !== place || view.rangeMs.value !== placeRangeMs)
      history.pushState(null, "", next);
    // Browsers limit how often the URL may change, and scrubbing would exceed that.
    else timer = setTimeout(replace, 100);
    place = nextPlace;
    placeRangeMs = view.rangeMs.value;
  });
}

/** The back button undoes changes of this part of the view, and of the range. */
function currentPlace(): string {
  const { page, topic, key, tab, pane } = view;
  return JSON.stringify([page.value, topic.value, key.value, tab.value, pane.value]);
}

function read(): void {
  const parameters = new URLSearchParams(location.hash.slice(1));
  const oneOf = <T extends string>(name: string, choices: readonly [T, ...T[]]): T =>
    choices.find((choice) => choice === parameters.get(name)) ?? choices[0];
  const [atMs, rangeMs] = [Number(parameters.get("at")), Number(parameters.get("range"))];
  view.page.value = pages.find((page) => page === parameters.get("page"));
  view.ticked.value = [...new Set(parameters.getAll("plot"))].flatMap(
    (json) => parseCompared(json) ?? [],
  );
  view.filter.value = parameters.get("filter") ?? "";
  view.topic.value = parameters.get("topic") ?? undefined;
  view.key.value = parameters.get("key") ?? undefined;
  view.field.value = parameters.get("field") ?? undefined;
  view.by.value = parameters.get("by") ?? undefined;
  view.limits.value = parseLimits(parameters.getAll("axis"));
  view.tickedLimits.value = parseLimits(parameters.getAll("plot-axis"));
  view.rangeMs.value = rangeMs >= rangeMsMin && rangeMs <= rangeMsMax ? rangeMs : undefined;
  placeRangeMs = view.rangeMs.peek();
  view.tab.value = oneOf("tab", tabs);
  view.span.value = oneOf("span", spans);
  view.scope.value = oneOf("scope", scopes);
  view.pane.value = oneOf("pane", panes);
  view.search.value = parameters.get("search") ?? "";
  view.atMs.value = atMs > 0 && atMs < 8e15 ? atMs : undefined;
  view.compared.value = parameters
    .getAll("compare")
    .flatMap((json) => parseCompared(json) ?? [])
    .slice(0, comparedMax);
}

function fragment(): string {
  const parameters = new URLSearchParams();
  const add = (name: string, value: string | number | undefined, usual?: string): void => {
    if (value !== undefined && value !== usual) parameters.append(name, String(value));
  };
  add("page", view.page.value);
  for (const row of view.ticked.value) add("plot", comparedText(row));
  for (const text of limitTexts(view.tickedLimits.value)) add("plot-axis", text);
  add("filter", view.filter.value, "");
  add("topic", view.topic.value);
  add("key", view.key.value);
  add("tab", view.tab.value, tabs[0]);
  add("field", view.field.value);
  for (const compared of view.compared.value) add("compare", comparedText(compared));
  add("by", view.by.value);
  for (const text of limitTexts(view.limits.value)) add("axis", text);
  add("span", view.span.value, spans[0]);
  add("range", view.rangeMs.value);
  add("at", view.atMs.value);
  add("search", view.search.value, "");
  add("scope", view.scope.value, scopes[0]);
  add("pane", view.pane.value, panes[0]);
  return `#${parameters.toString()}`;
}
