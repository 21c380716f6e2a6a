/** Truth: what follows from a history: which value is newer, who holds it, and when a path was calm. */
import type { History, Item, Report, Run, Trouble } from "./history.ts";

/** After an outage, a program may need five seconds to reconnect, and then gets a snapshot. */
export const recoveryMs = 7_000;

export type Sent = Report<"sent">;
/** An entry of a view, and when the view replaced it. */
export type Showing = Report<"shown"> & { untilMs: number };

type Holder = { run: Run; atMs: number };

export function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>(items.map((item) => [keyOf(item), []]));
  for (const item of items) groups.get(keyOf(item))?.push(item);
  return groups;
}

export function fits({ value }: Item, { valueMax = Infinity }: Run): boolean {
  return typeof value !== "number" || value <= valueMax;
}

export type Truth = ReturnType<typeof truthOf>;

export function truthOf(history: History, endMs: number) {
  const settled = new Map(history.all("settled").map((each) => [each.serial, each]));
  const sorted = history.all("sent").sort((a, b) => a.atMs - b.atMs);
  const sent = new Map(sorted.map((each) => [each.serial, each]));
  const accepted = sorted.filter((each) => refusalOf(each) === undefined);
  /** For each type and key, the values that `transmit` has not refused, oldest first. */
  const series = groupBy(accepted, ({ type, key }) => type + key);
  /** The highest clock reading in its series up to each value. Its version may be that high. */
  const clockMsMax = new Map<Sent, number>();
  for (const values of series.values()) {
    let max = -Infinity;
    for (const each of values) clockMsMax.set(each, (max = Math.max(max, each.clockMs)));
  }
  const shown = history
    .all("shown")
    .flatMap((each) => (each.atMs > endMs ? [] : { ...each, untilMs: endMs }));
  /** For each reader, view and key, the entries in their order. */
  const viewsById = groupBy(shown, ({ run, view, key }) => run.name + view + key);
  const views = [...viewsById.values()];
  for (const view of views) {
    for (const [index, each] of view.entries()) {
      each.untilMs = Math.min(endMs, each.run.endMs, view[index + 1]?.atMs ?? Infinity);
    }
  }
  const seenMs = new Map(shown.toReversed().map((at) => [at.run.name + at.serial, at.atMs]));
  const serving = history.all("serves");
  const troublesByPlace = groupBy(history.troubles, ({ place }) => place);
  const needsOf = new Map(history.runs.map(({ place, needs }) => [place, needs]));
  const latest = new Map<Sent, boolean>();
  const holders = new Map<Sent, Holder[]>();

  function showingsOf({ run, view }: Report<"watches">, key: string): Showing[] {
    return viewsById.get(run.name + view + key) ?? [];
  }

  /** The error with which `transmit` rejected. After a `StoreError`, the message was sent. */
  function refusalOf({ serial }: Item): string | undefined {
    const error = settled.get(serial)?.error;
    return error?.startsWith("StoreError") ? undefined : error;
  }

  /** False if the value may not exist, as when its sender was killed during `transmit`. */
  function isConfirmed({ serial, type }: Sent): boolean {
    return type === "Reading" || (settled.has(serial) && !settled.get(serial)?.error);
  }

  /** True if `a` was sent after `b`, and its sender could know that: from seeing `b`, or by its clock. */
  function isNewer(a: Sent, b: Sent): boolean {
    if (a.atMs <= b.atMs) return false;
    if (a.run === b.run || (seenMs.get(a.run.name + b.serial) ?? Infinity) < a.atMs) return true;
    const concurrentMs = (settled.get(b.serial)?.atMs ?? b.run.endMs) - b.atMs + 100;
    return Math.min(a.atMs - b.atMs, a.clockMs - (clockMsMax.get(b) ?? Infinity)) > concurrentMs;
  }

  /** The confirmed values that replace `old`, up to a time. */
  function newerThan(old: Sent, untilMs: number): Sent[] {
    const values = series.get(old.type + old.key) ?? [];
    return values.filter((each) => each.atMs < untilMs && isNewer(each, old) && isConfirmed(each));
  }

  /** True if the value is newer than all that were sent before it. */
  function isLatest(value: Sent): boolean {
    const isOlder = (each: Sent) => each.atMs >= value.atMs || isNewer(value, each);
    if (!latest.has(value))
      latest.set(value, series.get(value.type + value.key)?.every(isOlder) ?? true);
    return latest.get(value) === true;
  }

  /** True if the value is a withdrawal, or one has followed it up to a time. */
  function mayBeWithdrawn(value: Sent, untilMs: number): boolean {
    const values = series.get(value.type + value.key) ?? [];
    return values.some(
      ({ isWithdrawal, atMs }) => isWithdrawal && atMs >= value.atMs && atMs < untilMs,
    );
  }

  /** The runs that must serve a value, and from when: its sender, and those that have restored it. */
  function holdersOf(value: Sent): Holder[] {
    if (!holders.has(value)) holders.set(value, findHolders(value));
    return holders.get(value) ?? [];
  }

  function findHolders(value: Sent): Holder[] {
    const { store, place } = value.run;
    // The operator may replace the store of the copy.
    if (store === undefined || place === "controller-copy") return [value];
    const isLater = ({ run, atMs }: Sent) => run.store === store && atMs > value.atMs;
    const replacedMs = series.get(value.type + value.key)?.find(isLater)?.atMs ?? Infinity;
    const isHolder = ({ run, type, atMs }: Report<"serves">) =>
      run.store === store && type === value.type && run.startMs > value.atMs && atMs < replacedMs;
    return [value, ...serving.filter((each) => isHolder(each) && fits(value, each.run))];
  }

  /** The places that must work so that `reader` gets the messages of `sender`, without the sender's. */
  function pathOf(reader: Run, sender: Run): string[] {
    const bridge = reader.network === sender.network ? [] : ["bridge"];
    // A device reaches the cellar through its bridge, which may need a server in turn.
    const indirect = sender.needs.flatMap((place) => needsOf.get(place) ?? []);
    return ["machine", reader.place, ...reader.needs, ...bridge, ...sender.needs, ...indirect];
  }

  function troublesOf(places: readonly string[], fromMs: number, toMs: number): Trouble[] {
    const isNear = (each: Trouble) => each.fromMs < toMs && recoveredMs(each) > fromMs;
    return [...new Set(places)].flatMap(
      (place) => troublesByPlace.get(place)?.filter(isNear) ?? [],
    );
  }

  /** The longest time within a span in which no place had trouble, or was recovering from it. */
  function calmMs(
    places: readonly string[],
    fromMs: number,
    toMs: number,
    counts: (trouble: Trouble) => boolean = () => true,
  ): number {
    let [longestMs, sinceMs] = [0, fromMs];
    const troubles = troublesOf(places, fromMs, toMs).filter(counts);
    for (const trouble of troubles.sort((a, b) => a.fromMs - b.fromMs)) {
      longestMs = Math.max(longestMs, trouble.fromMs - sinceMs);
      sinceMs = Math.max(sinceMs, recoveredMs(trouble));
    }
    return Math.max(longestMs, toMs - sinceMs);
  }

  /** The longest time within a span in which the runs were up, and they and their paths were calm. */
  function connectedMs(reader: Run, senders: readonly Run[], fromMs: number, toMs: number): number {
    const places = senders.flatMap((sender) => [sender.place, ...pathOf(reader, sender)]);
    const upMs = Math.max(fromMs, reader.upMs, ...senders.map((run) => run.upMs));
    return calmMs(places, upMs, Math.min(toMs, reader.endMs, ...senders.map((run) => run.endMs)));
  }

  /** True if that holds for the whole span. */
  function isConnected(
    reader: Run,
    senders: readonly Run[],
    fromMs: number,
    toMs: number,
  ): boolean {
    return connectedMs(reader, senders, fromMs, toMs) > toMs - fromMs - 1;
  }

  return {
    ...{ history, endMs, sent, series, views, fresh: shown.filter(({ isFresh }) => isFresh) },
    ...{ refusalOf, isConfirmed, isNewer, isLatest, newerThan, mayBeWithdrawn, holdersOf },
    ...{ showingsOf, pathOf, troublesOf, calmMs, connectedMs, isConnected },
  };
}

/** A short stall breaks no connection. */
function recoveredMs({ cause, fromMs, toMs }: Trouble): number {
  return toMs + (cause === "stall" && toMs - fromMs < 2_000 ? toMs - fromMs : recoveryMs);
}
