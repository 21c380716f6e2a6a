/** No reader shows a wrong value. */
import { type History, type Report, readingLimitMs } from "../history.ts";
import { fits, type Sent, type Showing, type Truth } from "../truth.ts";
import { type Checks, clientKind, delayMs, describe, silenceMs, type Where } from "./check.ts";

/** How long a new member of a mesh waits for replies to its queries. */
const meshSearchMs = 1_000;
/** The first replies arrive within this time. */
const meshReplyMs = 250;

export const valueChecks: Checks = {
  "a value arrives as it was sent, with its key and unit": {
    casesMin: { all: 1_000, Heat: 20, Gravity: 20, Sample: 3, client: 100 },
    judge({ history, fresh, sent }, expect) {
      for (const item of [...fresh, ...history.all("received", "recorded", "exported")]) {
        const real = sent.get(item.serial);
        const isSame =
          real?.type === item.type && real.key === item.key && real.value === item.value;
        const text = `has ${describe(item)}, but the truth is ${describe(real)}`;
        const hasItsUnit = item.unit === undefined || item.unit === real?.unit;
        expect(isSame && hasItsUnit, item, text, item.type, clientKind(real?.run));
      }
    },
  },

  "a handler gets the right value, and none with another meaning": {
    casesMin: { all: 20 },
    judge({ history, sent }, expect) {
      for (const item of history.all("handled")) {
        const real = sent.get(item.serial);
        const meaning = real?.hasOtherMeaning ? " with another meaning" : "";
        const text = `handles ${describe(item)}, and the truth is ${describe(real)}${meaning}`;
        expect(!real?.hasOtherMeaning && item.value === real?.value, item, text);
      }
    },
  },

  "a reported mismatch is real": {
    casesMin: { Pressure: 1, Heat: 1 },
    judge({ history, sent }, expect) {
      const incidents = history.all("incident").filter(({ kind }) => kind === "schema-mismatch");
      const changed = [...sent.values()].filter(({ hasOtherMeaning }) => hasOtherMeaning);
      for (const incident of incidents) {
        const isReal = changed.some((at) => at.type === incident.type && at.atMs < incident.atMs);
        const text = `reports a mismatch without a cause: ${incident.message}`;
        expect(isReal, incident, text, incident.type);
      }
      for (const item of history.all("shown").filter(({ why }) => why === "mismatch")) {
        const text = `has ${describe(item)} as a mismatch, without a cause`;
        expect(sent.get(item.serial)?.hasOtherMeaning === true, item, text);
      }
    },
  },

  "a refused value never shows": {
    casesMin: { all: 1 },
    judge({ history, sent, refusalOf }, expect) {
      const seen = new Map(
        history.all("shown", "received", "recorded").map((at) => [at.serial, at]),
      );
      for (const value of sent.values()) {
        const error = refusalOf(value);
        if (error === undefined) continue;
        const item = seen.get(value.serial);
        expect(!item, item ?? value, `has ${describe(value)}, which was refused: ${error}`);
      }
    },
  },

  "a fresh value fits the schema of the program that serves it": {
    casesMin: { all: 100 },
    judge({ history, fresh }, expect) {
      for (const shown of fresh) {
        const sender = history.runs.find(({ name }) => name === shown.senderName);
        const text = `shows ${describe(shown)} from ${sender?.name}, which allows ${sender?.valueMax}`;
        if (sender) expect(fits(shown, sender), shown, text);
      }
    },
  },

  "an old value never replaces a newer one": {
    casesMin: { all: 500, SetPoint: 50, client: 50 },
    judge({ history, views, sent, isConfirmed, isNewer }, expect) {
      for (const view of views) {
        let newest: Sent | undefined;
        for (const shown of view) {
          const value = sent.get(shown.serial);
          if (!value || !isConfirmed(value)) continue;
          const isOlder = newest !== undefined && isNewer(newest, value);
          if (newest && isOlder && isRestoredBackup(history, shown, value, newest)) continue;
          const text = `shows ${describe(value)} as fresh after the newer ${describe(newest)}`;
          expect(!isOlder || !shown.isFresh, shown, text, shown.type, clientKind(value.run));
          if (!isOlder) newest = value;
        }
      }
    },
  },

  "a fresh value is the current one": {
    casesMin: { all: 100 },
    judge(truth, expect) {
      for (const [shown, value, text] of lastingLongerThan(delayMs, truth)) {
        const isReachable = ({ run, atMs }: Where) =>
          truth.connectedMs(shown.run, [run], Math.max(atMs, shown.atMs), shown.untilMs) > delayMs;
        const newer = truth.newerThan(value, shown.untilMs);
        const missed = newer.find((each) => truth.holdersOf(each).some(isReachable));
        expect(!missed, shown, `${text}, despite ${describe(missed)}`);
      }
    },
  },

  "a value is stale when its sender has gone": {
    casesMin: { all: 10, "without a successor": 2, client: 2 },
    judge(truth, expect) {
      for (const [shown, value, text] of lastingLongerThan(0, truth)) {
        const named = truth.history.runs.find(({ name }) => name === shown.senderName);
        // A restored value has another sender than at first.
        const sender = value.run.store === undefined ? value.run : named;
        if (!sender || sender.endMs > shown.untilMs) continue;
        const fromMs = Math.max(sender.exitMs ?? Infinity, shown.atMs);
        const calmMs = truth.calmMs(truth.pathOf(shown.run, sender), fromMs, shown.untilMs);
        const isReplaced = truth.newerThan(value, fromMs + silenceMs + delayMs).length > 0;
        const kind = isReplaced ? undefined : "without a successor";
        const isRight = calmMs <= silenceMs + delayMs;
        expect(
          isRight,
          shown,
          `${text}, long after the end of ${sender.name}`,
          kind,
          clientKind(sender),
        );
      }
    },
  },

  "staleAfterMs takes effect, or an incident names it": {
    casesMin: { all: 50 },
    judge(truth, expect) {
      const warnings = truth.history
        .all("incident")
        .filter((at) => /staleAfterMs/.test(at.message));
      for (const [shown, value, text] of lastingLongerThan(0, truth)) {
        const { run, limitMs, atMs, untilMs } = shown;
        if (limitMs === undefined || warnings.some((each) => each.run === run)) continue;
        const isLate =
          untilMs > atMs + limitMs && truth.calmMs([run.place], atMs + limitMs, untilMs) > 2_000;
        // At rest, a device repeats its last value.
        const isRight = !isLate || truth.newerThan(value, untilMs).length === 0;
        expect(isRight, shown, `${text}, with a limit of ${limitMs} ms`);
      }
    },
  },

  "a value does not expire early": {
    casesMin: { all: 1 },
    judge({ views, sent }, expect) {
      for (const shown of views.flat()) {
        const ageMs = Math.round(shown.atMs - (sent.get(shown.serial)?.atMs ?? -Infinity));
        const text = `shows ${describe(shown)} as expired ${ageMs} ms after it was sent`;
        const limitMs = shown.limitMs ?? (shown.type === "Reading" ? readingLimitMs : Infinity);
        if (shown.why === "expired") expect(ageMs > limitMs - 100, shown, text);
      }
    },
  },

  "a state that is called complete is complete": {
    casesMin: { all: 4 },
    // A broker cannot list its clients, and pub/sub cannot reach the guests that are not running.
    isPossible: (transports) => !transports.some((name) => /nats|mqtt|pubsub/.test(name)),
    judge(truth, expect) {
      for (const ready of truth.history.all("ready").filter(({ isComplete }) => isComplete)) {
        const { run: reader, type, keys, openedMs, atMs: readyMs } = ready;
        if (mayHaveSearchedAlone(truth, ready)) continue;
        const isReachable = ({ run, atMs }: Where) => {
          const path = [
            run.place,
            ...truth.pathOf(reader, run).filter((at) => at !== reader.place),
          ];
          const isUp = atMs < openedMs && run.endMs > readyMs;
          return isUp && truth.troublesOf(path, openedMs, readyMs).length === 0;
        };
        for (const values of truth.series.values()) {
          const value = values.findLast(({ atMs }) => atMs < openedMs - delayMs);
          if (value?.type !== type || value.isSilent || !truth.isConfirmed(value)) continue;
          if (value.isUnusable || truth.mayBeWithdrawn(value, readyMs)) continue;
          const text = `calls its state complete without ${describe(value)}`;
          if (truth.holdersOf(value).some(isReachable))
            expect(keys.includes(value.key), ready, text);
        }
      }
    },
  },

  "a restarted program has the values that it has stored": {
    casesMin: { all: 1 },
    judge({ history, series, isConfirmed }, expect) {
      for (const restored of history.all("restored")) {
        const { run, serials } = restored;
        for (const values of series.values()) {
          const last = values.findLast(
            (each) => each.run.store === run.store && each.atMs < run.startMs,
          );
          if (last === undefined || !isConfirmed(last) || !fits(last, run)) continue;
          const found = values.find(({ serial }) => serials.includes(serial));
          const text = `restores ${describe(found)} instead of ${describe(last)}`;
          expect(found === (last.isWithdrawal ? undefined : last), restored, text);
        }
      }
    },
  },
};

function* lastingLongerThan(ms: number, truth: Truth): Iterable<[Showing, Sent, string]> {
  for (const shown of truth.fresh) {
    const [value, shownMs] = [truth.sent.get(shown.serial), Math.round(shown.untilMs - shown.atMs)];
    if (value && shownMs > ms)
      yield [shown, value, `shows ${describe(value)} as fresh for ${shownMs} ms`];
  }
}

/**
 * Whether a store's owner has stopped just as an older copy of that store started. A reader that has not
 * seen both running takes the copy for a restored backup, whose values count.
 */
function isRestoredBackup(
  history: History,
  shown: Showing,
  value: Sent,
  { run: owner }: Sent,
): boolean {
  const copy = history.runs.find(({ name }) => name === shown.senderName);
  if (copy?.place !== "controller-copy" || owner.place !== "controller-a") return false;
  return value.run.place === owner.place && owner.endMs < Math.min(shown.atMs, copy.upMs + delayMs);
}

/** A mesh without seeds cannot tell an empty network from a link that holds all replies back for its whole search. */
function mayHaveSearchedAlone({ history }: Truth, ready: Report<"ready">): boolean {
  const { run: reader, openedMs, atMs: readyMs } = ready;
  const searchEndMs = reader.upMs + meshSearchMs;
  if (history.transportOf(reader.network) !== "mesh" || openedMs > searchEndMs) return false;
  // The search begins a little after the program is up, and the state is ready when it ends.
  const firstReplyMs = readyMs - meshSearchMs + meshReplyMs;
  return history.troubles.some(({ place, fromMs, toMs, linkDelayMs = 0 }) => {
    const coversSearch = fromMs < firstReplyMs && toMs > searchEndMs;
    return place === reader.place && coversSearch && linkDelayMs >= meshSearchMs;
  });
}
