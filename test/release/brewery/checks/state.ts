/** Every reader gets the state. A reader that shows nothing, or only stale values, fails these checks. */
import type { Report } from "../history.ts";
import { fits, type Sent, type Showing, type Truth } from "../truth.ts";
import { type Checks, clientKind, delayMs, describe } from "./check.ts";

type View = Report<"watches">;

/** A view is judged in spans of this length. */
const spanMs = 2_000;

const readerKinds = [
  "state",
  "plexo serve: console",
  "plexo console: console",
  "plexo serve: /state",
  "plexo bridge: /state",
  "plexo serve: /events",
  "plexo bridge: /events",
];

export const stateChecks: Checks = {
  "a reader on a calm path shows the current value as fresh": {
    casesMin: Object.fromEntries([...readerKinds, "restored", "client"].map((kind) => [kind, 10])),
    judge(truth, expect) {
      for (const { view, due, later, showings, fromMs } of calmSpansOf(truth)) {
        const values = [due, ...later];
        if (values.some((value) => value.isWithdrawal || !canRead(view, value))) continue;
        const isCurrent = ({ isFresh, serial }: Showing): boolean =>
          isFresh && values.some((value) => value.serial === serial);
        const wrong = showings.find((each) => !isCurrent(each) && !isBeingReplaced(each, values));
        const hasEntry = showings[0]?.atMs <= fromMs;
        const text = `shows ${describeShown(wrong)} in ${view.view}, instead of ${describe(due)}`;
        const kind = due.run.endMs < fromMs ? "restored" : view.reader;
        expect(hasEntry && !wrong, { ...view, atMs: fromMs }, text, kind, clientKind(due.run));
      }
    },
  },

  "a typed reader on a calm path refuses a value with another meaning, and reports it": {
    casesMin: { all: 1 },
    judge(truth, expect) {
      const incidents = truth.history
        .all("incident")
        .filter(({ kind }) => kind === "schema-mismatch");
      for (const { view, due, later, showings, fromMs } of calmSpansOf(truth)) {
        if (![due, ...later].every((value) => isMismatch(view, value))) continue;
        const wrong = showings.find(
          ({ isFresh, serial }) => isFresh || truth.sent.get(serial)?.hasOtherMeaning === true,
        );
        const isReported = incidents.some(
          ({ run, type }) => run === view.run && type === view.type,
        );
        const text = wrong
          ? `shows ${describeShown(wrong)} in ${view.view}, after a value with another meaning`
          : `reports no mismatch for ${describe(due)}`;
        expect(!wrong && isReported, { ...view, atMs: fromMs }, text);
      }
    },
  },

  "a reader on a calm path shows the unit": {
    casesMin: Object.fromEntries([...readerKinds, "client"].map((kind) => [kind, 5])),
    judge(truth, expect) {
      for (const { view, due, showings, fromMs } of calmSpansOf(truth)) {
        for (const shown of showings) {
          if (!shown.isFresh || truth.sent.get(shown.serial)?.unit === undefined) continue;
          // A program that has just restored the value may not have described itself yet.
          const server = truth.history.runs.find(({ name }) => name === shown.senderName);
          if (server && !truth.isConnected(view.run, [server], fromMs - delayMs, fromMs)) continue;
          const text = `shows ${describe(shown)} without a unit in ${view.view}`;
          expect(
            shown.unit !== undefined,
            { ...shown, atMs: fromMs },
            text,
            view.reader,
            clientKind(due.run),
          );
        }
      }
    },
  },

  "a withdrawn value is gone": {
    casesMin: Object.fromEntries([...readerKinds, "client"].map((kind) => [kind, 1])),
    judge(truth, expect) {
      for (const { view, due, later, showings, fromMs } of calmSpansOf(truth)) {
        if (!due.isWithdrawal || later.length > 0) continue;
        // The value of an earlier run stays, as stale, in a reader that has missed its replacement.
        const left = showings.find(
          ({ isFresh, serial }) => isFresh || truth.sent.get(serial)?.run === due.run,
        );
        const text = `shows ${describeShown(left)} in ${view.view}, despite ${describe(due)}`;
        expect(!left, { ...view, atMs: fromMs }, text, view.reader, clientKind(due.run));
      }
    },
  },

  "every reader ends with every key, and all agree": {
    casesMin: { all: 50, client: 5 },
    judge(truth, expect) {
      const { history, series, endMs, isConfirmed, isNewer, holdersOf, showingsOf } = truth;
      const views = history.all("watches").filter(({ run }) => run.endMs >= endMs);
      for (const values of series.values()) {
        const last = values[values.length - 1];
        // Concurrent values have no right order, but all readers must choose the same.
        const candidates = values.filter((each) => each === last || !isNewer(last, each));
        const isServed = (value: Sent): boolean =>
          isConfirmed(value) && holdersOf(value).some(({ run }) => run.endMs >= endMs);
        let agreed: Showing | undefined;
        for (const view of views.filter(({ type }) => type === last.type)) {
          const shown = showingsOf(view, last.key).at(-1);
          const isDue = candidates.every(
            (each) => isServed(each) && canRead(view, each) && !each.isWithdrawal,
          );
          if (!isDue && !shown?.isFresh) continue;
          if (!isDue && !candidates.some(({ serial }) => serial === shown?.serial)) continue;
          agreed ??= shown?.isFresh ? shown : undefined;
          const wanted = candidates.length === 1 ? last : (agreed ?? last);
          const text = `ends with ${describeShown(shown)} in ${view.view}, instead of ${describe(wanted)}`;
          const where = { ...view, atMs: endMs };
          expect(
            shown?.isFresh === true && shown.serial === wanted.serial,
            where,
            text,
            clientKind(last.run),
          );
        }
      }
    },
  },
};

/** A time in which a view must show `due`, or one of the `later` values. */
interface CalmSpan {
  readonly view: View;
  readonly fromMs: number;
  readonly due: Sent;
  readonly later: readonly Sent[];
  /** What the view has shown for the key in that time. */
  readonly showings: readonly Showing[];
}

function* calmSpansOf(truth: Truth): Iterable<CalmSpan> {
  const { history, series, endMs, isConfirmed, isLatest, isConnected, holdersOf } = truth;
  for (const view of history.all("watches")) {
    const untilMs = Math.min(view.run.endMs, endMs);
    for (const values of series.values()) {
      if (values[0].type !== view.type) continue;
      const all = truth.showingsOf(view, values[0].key);
      for (let fromMs = view.atMs + delayMs; fromMs + spanMs < untilMs; fromMs += spanMs) {
        const [sinceMs, toMs] = [fromMs - delayMs, fromMs + spanMs];
        const due = values.findLast(({ atMs }) => atMs <= sinceMs);
        if (due === undefined) continue;
        const later = values.filter(({ atMs }) => atMs > sinceMs && atMs < toMs);
        const isServed = (value: Sent): boolean =>
          holdersOf(value).some(
            ({ run, atMs }) =>
              atMs <= Math.max(sinceMs, value.atMs) && isConnected(view.run, [run], sinceMs, toMs),
          );
        const isCertain = (value: Sent): boolean =>
          isConfirmed(value) && !value.isSilent && isServed(value) && isLatest(value);
        if (!isCertain(due) || !later.every(isCertain)) continue;
        const showings = all.filter((each) => each.untilMs > fromMs && each.atMs < toMs);
        yield { view, fromMs, due, later, showings };
      }
    }
  }
}

/** The news that a value has been replaced may overtake its successor. */
function isBeingReplaced({ serial, atMs }: Showing, values: readonly Sent[]): boolean {
  return values.some((value, index) => value.serial === serial && values[index + 1]?.atMs < atMs);
}

/** A typed reader has a schema of its own, while a tool uses that of the sender. */
function isMismatch(view: View, value: Sent): boolean {
  return view.reader === "state" && value.hasOtherMeaning === true;
}

function canRead(view: View, value: Sent): boolean {
  return !value.isUnusable && !isMismatch(view, value) && fits(value, view.run);
}

function describeShown(shown: Showing | undefined): string {
  if (!shown?.serial) return "nothing";
  return `${describe(shown)} as ${shown.isFresh ? "fresh" : `stale (${shown.why})`}`;
}
