/** Recordings and their exports have what was sent. */
import {
  type Item,
  intervalMs,
  type Report,
  type Row,
  type Run,
  type Trouble,
} from "../history.ts";
import { groupBy, type Sent, type Truth } from "../truth.ts";
import { type Checks, clientKind, delayMs, describe, type Where } from "./check.ts";
import { crashCountOf } from "./messages.ts";

/** A logger notices a step of its clock within this time. */
const stepMs = 1_500;
/** A logger knows the error of a sender's clock after two heartbeats, or three if they are less than a second apart. */
const measuresMs = 3_000;

export const recordingChecks: Checks = {
  "a recording has the schema of each sender": {
    casesMin: { all: 300 },
    judge({ history, sent, troublesOf, pathOf }, expect) {
      for (const item of history.all("recorded", "undecoded")) {
        const [{ run }, value] = [item, sent.get(item.serial)];
        if (!value || value.atMs < run.upMs) continue;
        const path = [value.run.place, ...pathOf(run, value.run)];
        // That the sender has just started or soon closes is no excuse.
        const isExcuse = ({ place, cause }: Trouble) =>
          place !== value.run.place || cause !== "down";
        const isRight =
          "value" in item || troublesOf(path, value.atMs, value.atMs + delayMs).some(isExcuse);
        expect(isRight, { ...value, run }, `cannot decode ${describe(value)}`);
      }
    },
  },

  "a recording counts its gaps": {
    casesMin: { all: 2 },
    judge(truth, expect) {
      const { history, isConfirmed, calmMs } = truth;
      const types = new Set(history.all("subscribes").map(({ type }) => type));
      const events = history
        .all("sent")
        .filter((each) => types.has(each.type) && isConfirmed(each));
      const streams = [...groupBy(events, ({ run, type }) => run.name + type).values()];
      for (const items of groupBy(
        history.all("recorded", "undecoded"),
        (at) => at.run.name,
      ).values()) {
        const [first] = items as [Where];
        const [{ run }, serials] = [first, new Set(items.map(({ serial }) => serial))];
        const has = ({ serial }: Sent) => serials.has(serial);
        // A gap is counted two seconds after the message that ends it.
        const endsGap = (at: Sent) => has(at) && calmMs([run.place], at.atMs, run.endMs) > delayMs;
        const spans = streams.map((all) =>
          all.slice(all.findIndex(has), all.findLastIndex(endsGap) + 1),
        );
        // A restarted server numbers a client's messages anew, so nothing shows what its crash has cost.
        const missing = spans
          .flat()
          .filter((each) => !has(each) && crashCountOf(each, truth) === 0);
        const incidents = history.all("incident").filter((each) => each.run === run);
        const lostCount = incidents.reduce((sum, each) => sum + each.lostCount, 0);
        const text = `lacks ${missing.length} messages from ${missing[0]?.serial} on, and counts ${lostCount}`;
        expect(missing.length <= lostCount, { ...(missing[0] ?? first), run }, text);
      }
    },
  },

  "an export has each recorded message once": {
    casesMin: { all: 300 },
    judge({ history }, expect) {
      const idOf = ({ run, serial }: Where & Item) => run.name + serial;
      const rows = groupBy(history.all("exported"), idOf);
      const undecoded = groupBy(history.all("undecoded"), ({ run, serial }) => run.name + serial);
      for (const [id, items] of groupBy(history.all("recorded"), idOf)) {
        const count = rows.get(id)?.length ?? 0;
        // A late reading moves to the time of its sending, and an older value must not follow it.
        const countMin = items.filter(({ isOvertaken }) => !isOvertaken).length;
        // JSON is readable without its sender's schema. Another check compares such rows with the truth.
        const countMax = items.length + (undecoded.get(id)?.length ?? 0);
        const text = `has ${count} rows for ${items.length} of ${describe(items[0])}`;
        if (items[0].value !== null) expect(count >= countMin && count <= countMax, items[0], text);
      }
    },
  },

  "an exported row has its sender, and the time of the logger's clock": {
    casesMin: { all: 200, client: 50 },
    judge(truth, expect) {
      const { history, sent } = truth;
      const rows = history.all("exported").flatMap((row) => {
        const value = sent.get(row.serial);
        // At rest, a device repeats its last value.
        return !value || row.isSnapshot || row.type === "Reading" ? [] : { row, value };
      });
      const corrections = new Map<Run, number>();
      for (const { row, value } of rows) {
        if (!corrections.get(row.run))
          corrections.set(row.run, correctionShownBy(truth, row, value));
      }
      for (const { row, value } of rows) {
        const { run, sender } = row;
        const isOnTime = [0, ...unmeasuredErrorsOf(truth, run, value)].some((errorMs) => {
          const corrected = { ...row, timeMs: row.timeMs - errorMs };
          return fitsClock(truth, corrected, value, corrections.get(run) ?? 0);
        });
        const isNamed = sender === value.run.name || !history.runs.some((at) => at.name === sender);
        const lateMs = Math.round(row.timeMs - row.originMs - value.atMs);
        const text = `exports ${describe(value)} from ${sender}, ${lateMs} ms after it was sent`;
        expect(isOnTime && isNamed, { ...value, run }, text, clientKind(value.run));
      }
    },
  },

  "an exported mean is that of one sender, key, unit and interval": {
    casesMin: { all: 50 },
    judge({ history }, expect) {
      // Without intervals, a restarted bridge gets a number.
      const seriesOf = ({ run, type, key, sender, unit }: Where & Row) =>
        [run.name, type, key, sender.replace(/ #\d+$/, ""), unit].join(" ");
      const idOf = (row: Where & Row) => `${seriesOf(row)} ${Math.floor(row.timeMs / intervalMs)}`;
      const numbers = history.all("exported").filter(({ value }) => typeof value === "number");
      const [series, sources] = [groupBy(numbers, seriesOf), groupBy(numbers, idOf)];
      const means = groupBy(history.all("averaged"), idOf);
      // A row has columns for each unit, but one count. A message whose schema is missing has no unit.
      const rowIdOf = (row: Where & Row) => idOf({ ...row, unit: undefined });
      const counted = groupBy(numbers, rowIdOf);
      // Another check compares these rows with the truth.
      const numberOf = ({ value }: Item) => Number(value);
      for (const id of new Set([...sources.keys(), ...means.keys()])) {
        const [all, rows] = [sources.get(id) ?? [], means.get(id) ?? []];
        const messages = all.filter(({ isSnapshot }) => !isSnapshot);
        // After a step of the clock, an interval can have several rows, and one may show a snapshot.
        if (rows.length > 1 && messages.length < all.length) continue;
        const others =
          (rows[0] && counted.get(rowIdOf(rows[0]))?.filter((at) => idOf(at) !== id)) ?? [];
        // Nothing shows which of several rows has counted a message with another unit.
        if (rows.length > 1 && others.length > 0) continue;
        const values = all.map(numberOf);
        // A snapshot counts if it has overtaken its message or stands alone, unless it is stale.
        let choices = [messages.map(numberOf)];
        for (const snapshot of all.filter(({ isSnapshot }) => isSnapshot))
          choices = choices.flatMap((choice) => [choice, [...choice, numberOf(snapshot)]]);
        const otherCountMin = others.filter(({ isSnapshot }) => !isSnapshot).length;
        const isMeanRight = choices.some((choice) => {
          const otherCount = rows.reduce((sum, { count }) => sum + count, 0) - choice.length;
          if (otherCount < otherCountMin || otherCount > others.length) return false;
          const total = rows.reduce(
            (sum, { count, mean = 0 }) => sum + (count - otherCount) * mean,
            0,
          );
          return Math.abs(choice.reduce((sum, value) => sum + value, -total)) < 1e-6;
        });
        const areStatsRight = rows.every(({ min, max, weighted = min, ...row }) => {
          const own = series.get(seriesOf(row))?.map(numberOf) ?? [];
          return own.includes(min) && own.includes(max) && min <= weighted && weighted <= max;
        });
        const shown = rows.map((at) => [at.count, at.mean, at.weighted, at.min, at.max].join("/"));
        const text = `exports ${shown.join()} for ${id}, whose values are ${values.join()}`;
        expect(isMeanRight && areStatsRight, rows[0] ?? all[0], text);
      }
    },
  },
};

/** The changes of a run's clock, from the first that makes it wrong. */
function stepsOf({ history }: Truth, run: Run): Report<"clockSet">[] {
  const steps = history.all("clockSet").filter((each) => each.run === run);
  const first = steps.findIndex(({ errorMs }) => errorMs !== 0);
  return first < 0 ? [] : steps.slice(first);
}

/**
 * A sender dates its durable values, and a server its clients' late messages. If a slow clock is corrected before
 * the logger could measure the error, the logger gets the same as from a queue that has drained.
 */
function unmeasuredErrorsOf(truth: Truth, logger: Run, value: Sent): number[] {
  const path = [value.run.place, ...truth.pathOf(logger, value.run)];
  const delaysSamples = ({ place, cause }: Trouble) => place !== logger.place || cause !== "down";
  const dates = value.run.server ?? value.run.place;
  const steps = truth.history.all("clockSet").filter(({ run }) => run.place === dates);
  return steps.flatMap(({ errorMs, atMs }, index) => {
    const correctedMs = steps[index + 1]?.atMs ?? Infinity;
    // It dates a message that has waited when that arrives.
    const mayHaveDated =
      value.atMs < correctedMs + stepMs && truth.calmMs(path, value.atMs, atMs) < stepMs;
    // Earlier heartbeats confirm only a timestamp that is not late, and a client's message has no other.
    const fromMs = Math.max(value.run.server ? value.atMs : atMs, logger.upMs, value.run.upMs);
    const isUnmeasured = truth.calmMs(path, fromMs, correctedMs, delaysSamples) < measuresMs;
    return errorMs < 0 && correctedMs < Infinity && mayHaveDated && isUnmeasured ? errorMs : [];
  });
}

/** A first step ahead moves all earlier rows, once the log has it. @returns 0 unless the row shows that it has. */
function correctionShownBy(truth: Truth, row: Report<"exported">, value: Sent): number {
  const [first, next] = stepsOf(truth, row.run);
  if (first === undefined || first.errorMs < 0) return 0;
  const followsStep =
    value.atMs > first.atMs + stepMs &&
    value.atMs < (next?.atMs ?? Infinity) - stepMs &&
    truth.troublesOf([row.run.place, value.run.place], first.atMs, value.atMs + stepMs).length ===
      0 &&
    row.timeMs - row.originMs > first.atMs + first.errorMs;
  const isMoved = fitsClock(truth, row, value, first.errorMs) && !fitsClock(truth, row, value, 0);
  return followsStep || isMoved ? first.errorMs : 0;
}

/** @param correctionMs By how much the rows before the first step have moved. */
function fitsClock(
  truth: Truth,
  row: Report<"exported">,
  value: Sent,
  correctionMs: number,
): boolean {
  const { calmMs, troublesOf, pathOf } = truth;
  const path = [value.run.place, ...pathOf(row.run, value.run)];
  const steps = stepsOf(truth, row.run);
  return [{ atMs: -Infinity, errorMs: correctionMs }, ...steps].some((step, index) => {
    const atMs = row.timeMs - row.originMs - step.errorMs;
    const slackMs = troublesOf([row.run.place], atMs, atMs).length > 0 ? Infinity : stepMs;
    const untilMs = steps[index]?.atMs ?? Infinity;
    if (atMs < step.atMs - stepMs || atMs > untilMs + slackMs) return false;
    return atMs > value.atMs - stepMs && calmMs(path, value.atMs, atMs) <= delayMs;
  });
}
