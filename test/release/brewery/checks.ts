/** Checks: the promises that every history must keep. None of them knows an action or a transport. */
import {
  type History,
  type Item,
  intervalMs,
  type Row,
  type Run,
  type Trouble,
} from "./history.ts";
import { fits, groupBy, type Sent, type Showing, type Truth } from "./truth.ts";

/** How long a calm reader may lag behind a calm sender. It covers a lost message and its repair. */
const delayMs = 4_000;
/** plexo notices a silent sender after about four seconds. */
const silenceMs = 4_000;
/** A request may start this long after its end, since the cancellation has to travel. */
const cancelMs = 1_500;
const linkDelayMsMax = 2_250;
/** A logger notices a step of its clock within this time. */
const stepMs = 1_500;
/** A relay may stay on this long after its thermostat or its thermometer has failed. */
const failSafeMs = 6_000;

type Where = { run: Run; atMs: number; type?: string };
export type Finding = Where & { text: string; tag?: string };
/** Judges one case. `tag` is for the list of known cases. */
type Expect = (isRight: boolean, where: Where, text: string, tag?: string) => void;

export const checks: Record<string, (truth: Truth, expect: Expect) => void> = {
  "a value arrives as it was sent, with its key and unit"({ history, fresh, sent }, expect) {
    for (const item of [...fresh, ...history.all("received", "recorded", "exported")]) {
      const real = sent.get(item.serial);
      const isSame = real?.type === item.type && real.key === item.key && real.value === item.value;
      const text = `has ${describe(item)}, but the truth is ${describe(real)}`;
      if (!isSame) expect(false, item, text);
      else expect(item.unit === undefined || item.unit === real.unit, item, text);
    }
  },

  "a refused value never shows"({ history, refusalOf }, expect) {
    for (const item of history.all("shown", "received", "recorded")) {
      const error = refusalOf(item);
      expect(!error, item, `has ${describe(item)}, which transmit refused: ${error}`);
    }
  },

  "a fresh value fits the schema of the program that serves it"({ history, fresh }, expect) {
    for (const shown of fresh) {
      const sender = history.runs.find(({ name }) => name === shown.senderName);
      const text = `shows ${describe(shown)} from ${sender?.name}, which allows ${sender?.valueMax}`;
      if (sender) expect(fits(shown, sender), shown, text);
    }
  },

  "an old value never replaces a newer one"({ views, sent, isConfirmed, isNewer }, expect) {
    for (const view of views) {
      let newest: Sent | undefined;
      for (const shown of view) {
        const value = sent.get(shown.serial);
        if (!value || !isConfirmed(value)) continue;
        const isOlder = newest !== undefined && isNewer(newest, value);
        const text = `shows ${describe(value)} as fresh after the newer ${describe(newest)}`;
        expect(!isOlder || !shown.isFresh, shown, text);
        if (!isOlder) newest = value;
      }
    }
  },

  "a fresh value is the current one"(truth, expect) {
    for (const [shown, value, text] of lastingLongerThan(delayMs, truth)) {
      const isReachable = ({ run, atMs }: Where) =>
        truth.connectedMs(shown.run, [run], Math.max(atMs, shown.atMs), shown.untilMs) > delayMs;
      const newer = truth.newerThan(value, shown.untilMs);
      const missed = newer.find((each) => truth.holdersOf(each).some(isReachable));
      expect(!missed, shown, `${text}, despite ${describe(missed)}`);
    }
  },

  "a value is stale when its sender has gone"(truth, expect) {
    for (const [shown, value, text] of lastingLongerThan(delayMs, truth)) {
      const named = truth.history.runs.find(({ name }) => name === shown.senderName);
      // A restored value has another sender than at first.
      const sender = value.run.store === undefined ? value.run : named;
      if (!sender) continue;
      const fromMs = Math.max(sender.exitMs ?? Infinity, shown.atMs);
      const calmMs = truth.calmMs(truth.pathOf(shown.run, sender), fromMs, shown.untilMs);
      expect(calmMs <= silenceMs + delayMs, shown, `${text}, long after the end of ${sender.name}`);
    }
  },

  "staleAfterMs takes effect, or an incident names it"(truth, expect) {
    const warnings = truth.history.all("incident").filter((at) => /staleAfterMs/.test(at.message));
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

  "a value does not expire early"({ views, sent }, expect) {
    for (const shown of views.flat()) {
      const ageMs = Math.round(shown.atMs - (sent.get(shown.serial)?.atMs ?? -Infinity));
      const text = `shows ${describe(shown)} as expired ${ageMs} ms after it was sent`;
      if (shown.why === "expired") expect(ageMs > (shown.limitMs ?? Infinity) - 100, shown, text);
    }
  },

  "a state that is called complete is complete"(truth, expect) {
    for (const ready of truth.history.all("ready").filter(({ isComplete }) => isComplete)) {
      const { run: reader, type, keys, openedMs, atMs: readyMs } = ready;
      const isReachable = ({ run, atMs }: Where) => {
        const path = [run.place, ...truth.pathOf(reader, run).filter((at) => at !== reader.place)];
        const isUp = atMs < openedMs && run.endMs > readyMs;
        return isUp && truth.troublesOf(path, openedMs, readyMs).length === 0;
      };
      for (const values of truth.series.values()) {
        const value = values.findLast(({ atMs }) => atMs < openedMs - delayMs);
        if (value?.type !== type || value.isSilent || !truth.isConfirmed(value)) continue;
        const text = `calls its state complete without ${describe(value)}`;
        if (truth.holdersOf(value).some(isReachable)) expect(keys.includes(value.key), ready, text);
      }
    }
  },

  "a request runs at most once, and as its outcome says"({ history }, expect) {
    for (const { asked, starts, outcome, text } of requestsOf(history)) {
      const countMax = ["nobody", "busy", "unheard"].includes(outcome) ? 0 : 1;
      const isCountRight = outcome === "replied" ? starts.length === 1 : starts.length <= countMax;
      expect(isCountRight && outcome !== "wrong-reply", asked, text);
    }
  },

  "a request does not start after it was cancelled or has timed out"(truth, expect) {
    for (const { asked, starts, outcome, endMs, text } of requestsOf(truth.history)) {
      if (outcome !== "cancelled" && outcome !== "timed-out") continue;
      const late = starts.find(({ atMs, run }) => {
        // A responder cannot know of a cancellation that is still on its delayed link.
        const isDelayed = truth.troublesOf([run.place], endMs, atMs).some((each) => each.isPartial);
        return (
          atMs > endMs + cancelMs + (isDelayed && outcome === "cancelled" ? linkDelayMsMax : 0)
        );
      });
      // A stall may fall between the responder's decision and the handler's report. A pause is no excuse.
      const isStalled = (...places: string[]) => {
        const troubles = late ? truth.troublesOf(places, endMs, late.atMs) : [];
        return troubles.length > 0 && troubles.every(({ cause }) => cause === "stall");
      };
      // The backlog of a bridge that is short of CPU time delays a cancellation as a slow link does.
      const isInBacklog =
        outcome === "cancelled" && late?.run.network !== asked.run.network && isStalled("bridge");
      expect(!late || isStalled("machine", late.run.place) || isInBacklog, asked, text);
    }
  },

  "a request reaches a responder that is there"({ history, connectedMs }, expect) {
    const offers = history.all("answers");
    // On a broker, a request goes to native services while the first bridge is still finding its peers.
    const foundMs = (history.runs.find(({ place }) => place === "bridge")?.upMs ?? 0) + delayMs;
    for (const { asked, starts, endMs, text } of requestsOf(history)) {
      const isOnBroker = asked.run.needs.some((place) => /-(?:nats|mqtt)$/.test(place));
      if (isOnBroker && asked.atMs < foundMs) continue;
      const responders = offers.flatMap(({ type, run }) => (type === asked.type ? run : []));
      // The request may have gone to any of them, also to one whose end has not been noticed yet.
      const present = responders.filter(
        (run) => run.startMs < endMs && (run.exitMs ?? Infinity) + silenceMs > asked.atMs,
      );
      if (present.length === 0) continue;
      const waitedMs = starts.length > 0 ? 0 : connectedMs(asked.run, present, asked.atMs, endMs);
      expect(waitedMs <= delayMs, asked, text);
    }
  },

  "a message arrives once, or is counted as lost"({ history, isConfirmed, connectedMs }, expect) {
    const received = groupBy(history.all("received"), ({ run, serial }) => run.name + serial);
    const losses = history.all("incident").filter(({ lostCount }) => lostCount > 0);
    for (const { run, type } of history.all("subscribes")) {
      for (const sent of history.all("sent").filter((each) => each.type === type)) {
        const count = received.get(run.name + sent.serial)?.length ?? 0;
        // Delivery is at most once, and nobody counts what a disconnected subscriber misses.
        const isDue = () =>
          connectedMs(run, [sent.run], sent.atMs, sent.atMs + delayMs) > delayMs - 1;
        if (count === 0 && !(isConfirmed(sent) && isDue())) continue;
        const isItsLoss = (loss: Where) =>
          [run, sent.run].includes(loss.run) && Math.abs(loss.atMs - sent.atMs) < 10_000;
        const isRight = count === 1 || (count === 0 && losses.some(isItsLoss));
        expect(isRight, { ...sent, run }, `got ${describe(sent)} ${count} times`);
      }
    }
  },

  "a recording has the schema of each sender"({ history, sent, troublesOf, pathOf }, expect) {
    for (const item of history.all("recorded", "undecoded")) {
      const [{ run }, value] = [item, sent.get(item.serial)];
      if (!value || value.atMs < run.upMs) continue;
      const path = [value.run.place, ...pathOf(run, value.run)];
      // That the sender has just started or soon closes is no excuse.
      const isExcuse = ({ place, cause }: Trouble) => place !== value.run.place || cause !== "down";
      const isRight =
        "value" in item || troublesOf(path, value.atMs, value.atMs + delayMs).some(isExcuse);
      expect(isRight, { ...value, run }, `cannot decode ${describe(value)}`);
    }
  },

  "a recording counts its gaps"({ history, isConfirmed, calmMs }, expect) {
    const types = new Set(history.all("subscribes").map(({ type }) => type));
    const events = history.all("sent").filter((each) => types.has(each.type) && isConfirmed(each));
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
      const missing = spans.flat().filter((each) => !has(each));
      const incidents = history.all("incident").filter((each) => each.run === run);
      const lostCount = incidents.reduce((sum, each) => sum + each.lostCount, 0);
      const text = `lacks ${missing.length} messages from ${missing[0]?.serial} on, and counts ${lostCount}`;
      expect(missing.length <= lostCount, { ...(missing[0] ?? first), run }, text);
    }
  },

  "an export has each recorded message once"({ history }, expect) {
    const idOf = ({ run, serial }: Where & Item) => run.name + serial;
    const rows = groupBy(history.all("exported"), idOf);
    const undecoded = groupBy(history.all("undecoded"), ({ run, serial }) => run.name + serial);
    for (const [id, items] of groupBy(history.all("recorded"), idOf)) {
      const count = rows.get(id)?.length ?? 0;
      // The export may read a message without its sender's schema, by that of a subscriber.
      const countMax = items.length + (undecoded.get(id)?.length ?? 0);
      const text = `has ${count} rows for ${items.length} of ${describe(items[0])}`;
      if (items[0].value !== null)
        expect(count >= items.length && count <= countMax, items[0], text);
    }
  },

  "an exported row has its sender, and the time of the logger's clock"(truth, expect) {
    const { history, sent, calmMs, troublesOf, pathOf } = truth;
    for (const row of history.all("exported")) {
      const [{ run, sender }, value] = [row, sent.get(row.serial)];
      // At rest, a device repeats its last value.
      if (!value || row.isSnapshot || row.type === "Reading") continue;
      const path = [value.run.place, ...pathOf(run, value.run)];
      const steps = history.all("clockSet").filter((each) => each.run === run);
      const isOnTime = [{ atMs: -Infinity, errorMs: 0 }, ...steps].some((step, index) => {
        const atMs = row.timeMs - row.originMs - step.errorMs;
        const slackMs = troublesOf([run.place], atMs, atMs).length > 0 ? Infinity : stepMs;
        const untilMs = steps[index]?.atMs ?? Infinity;
        if (atMs < step.atMs - stepMs || atMs > untilMs + slackMs) return false;
        return atMs > value.atMs - stepMs && calmMs(path, value.atMs, atMs) <= delayMs;
      });
      const isNamed = sender === value.run.name || !history.runs.some((at) => at.name === sender);
      const lateMs = Math.round(row.timeMs - row.originMs - value.atMs);
      const text = `exports ${describe(value)} from ${sender}, ${lateMs} ms after it was sent`;
      expect(isOnTime && isNamed, { ...value, run }, text);
    }
  },

  "an exported mean is that of one sender, key, unit and interval"({ history, sent }, expect) {
    // Without intervals, a restarted bridge gets a number.
    const seriesOf = ({ run, type, key, sender, unit }: Where & Row) =>
      [run.name, type, key, sender.replace(/ #\d+$/, ""), unit].join(" ");
    const idOf = (row: Where & Row) => `${seriesOf(row)} ${Math.floor(row.timeMs / intervalMs)}`;
    const numbers = history.all("exported").filter(({ value }) => typeof value === "number");
    const [series, sources] = [groupBy(numbers, seriesOf), groupBy(numbers, idOf)];
    const means = groupBy(history.all("averaged"), idOf);
    const trueValueOf = ({ serial }: Item) => Number(sent.get(serial)?.value);
    for (const id of new Set([...sources.keys(), ...means.keys()])) {
      const [all, rows] = [sources.get(id) ?? [], means.get(id) ?? []];
      const messages = all.filter(({ isSnapshot }) => !isSnapshot);
      // After a step of the clock, an interval can have several rows, and one may show a snapshot.
      if (rows.length > 1 && messages.length < all.length) continue;
      const values = all.map(trueValueOf);
      // A snapshot counts if it has overtaken its message or stands alone, unless it is stale.
      let choices = [messages.map(trueValueOf)];
      for (const snapshot of all.filter(({ isSnapshot }) => isSnapshot))
        choices = choices.flatMap((choice) => [choice, [...choice, trueValueOf(snapshot)]]);
      const total = rows.reduce((sum, { count, mean = 0 }) => sum + count * mean, 0);
      const isMeanRight = choices.some(
        (choice) =>
          rows.reduce((sum, { count }) => sum + count, 0) === choice.length &&
          Math.abs(choice.reduce((sum, value) => sum + value, -total)) < 1e-6,
      );
      const areStatsRight = rows.every(({ min, max, weighted = min, ...row }) => {
        const own = series.get(seriesOf(row))?.map(trueValueOf) ?? [];
        return own.includes(min) && own.includes(max) && min <= weighted && weighted <= max;
      });
      const shown = rows.map((at) => [at.count, at.mean, at.weighted, at.min, at.max].join("/"));
      const text = `exports ${shown.join()} for ${id}, whose values are ${values.join()}`;
      expect(isMeanRight && areStatsRight, rows[0] ?? all[0], text);
    }
  },

  "all readers converge"({ views, series, endMs, isConfirmed, isNewer, holdersOf }, expect) {
    const last = views.flatMap((view) => view.slice(-1)).filter(({ run }) => run.endMs >= endMs);
    for (const entries of groupBy(last, ({ run, view }) => run.name + view).values()) {
      const where = { ...entries[0], atMs: endMs };
      for (const values of series.values()) {
        const value = values[values.length - 1];
        if (value.type !== where.type || value.isUnusable || !isConfirmed(value)) continue;
        if (!fits(value, where.run)) continue;
        if (!holdersOf(value).some(({ run }) => run.endMs >= endMs)) continue;
        const isFresh = (at: Showing) => at.isFresh && at.type + at.key === value.type + value.key;
        // Concurrent values have no right order, but all readers must choose the same.
        const isNewest = values.every((each) => each === value || isNewer(value, each));
        const [shown, wanted] = [entries.find(isFresh), isNewest ? value : last.find(isFresh)];
        const text = `ends with ${describe(shown)} as fresh, instead of ${describe(wanted)}`;
        if (isNewest || shown) expect(shown?.serial === wanted?.serial, where, text);
      }
    }
  },

  "the relay is off while its thermostat or thermometer is gone"(
    { history, endMs, calmMs },
    expect,
  ) {
    const commands = history.all("switched");
    for (const [index, command] of commands.entries()) {
      const [{ run, atMs, isOn }, untilMs] = [command, commands[index + 1]?.atMs ?? endMs];
      const during = history.troubles.filter((at) => at.fromMs < untilMs && at.toMs > atMs);
      // Only a timer in the device could cover a dead adapter or broker.
      const isDead = (at: Trouble) => run.needs.includes(at.place) && at.cause !== "stall";
      if (!isOn || during.some(isDead)) continue;
      for (const { place, cause, fromMs, toMs, isPartial } of during) {
        if (!/^(thermostat|thermometer-a)$/.test(place) || cause === "stall" || isPartial) continue;
        const path = ["machine", ...run.needs, ...(place === "thermostat" ? [] : ["thermostat"])];
        const onMs = calmMs(path, Math.max(atMs, fromMs), Math.min(untilMs, toMs));
        expect(onMs <= failSafeMs, command, `has the relay on for ${onMs} ms without ${place}`);
      }
    }
  },

  "the relay is on again when all is well"({ history, endMs }, expect) {
    const last = history.all("switched").findLast(({ atMs }) => atMs < endMs);
    const where = last ?? { run: history.runs[0], atMs: endMs };
    expect(last?.isOn === true, where, "ends with the relay off");
  },

  "no program crashes or hangs"({ history }, expect) {
    for (const run of history.runs) {
      const broke = history.all("broke").find((each) => each.run === run);
      expect(!broke, { run, atMs: broke?.atMs ?? 0 }, broke?.message ?? "");
    }
  },
};

/** Findings that are printed, but do not fail the run. Remove a case when plexo handles it. */
export const knownCases: Record<string, (finding: Finding) => boolean> = {};

/** @returns The findings of a check, oldest first, and the number of cases that it has judged. */
export function runCheck(name: string, truth: Truth): { findings: Finding[]; count: number } {
  const findings: Finding[] = [];
  let count = 0;
  checks[name](truth, (isRight, where, text, tag) => {
    count += 1;
    if (!isRight) findings.push({ ...where, text, tag });
  });
  return { findings: findings.sort((a, b) => a.atMs - b.atMs), count };
}

function* lastingLongerThan(ms: number, truth: Truth): Iterable<[Showing, Sent, string]> {
  for (const shown of truth.fresh) {
    const [value, shownMs] = [truth.sent.get(shown.serial), Math.round(shown.untilMs - shown.atMs)];
    if (value && shownMs > ms)
      yield [shown, value, `shows ${describe(value)} as fresh for ${shownMs} ms`];
  }
}

function requestsOf(history: History) {
  const allStarts = groupBy(history.all("ran"), ({ serial }) => serial);
  const ends = new Map(history.all("ended").map((each) => [each.serial, each]));
  return history.all("asked").map((asked) => {
    const starts = allStarts.get(asked.serial) ?? [];
    const { outcome = "open", atMs: endMs = asked.atMs } = ends.get(asked.serial) ?? {};
    const after = ({ atMs }: { atMs: number }) => `after ${Math.round(atMs - asked.atMs)} ms`;
    const where = starts.map((start) => `${start.run.name} ${after(start)}`).join(", ") || "nobody";
    const text = `got "${outcome}" for ${asked.serial} ${after({ atMs: endMs })}; started by ${where}`;
    return { asked, starts, outcome, endMs, text };
  });
}

function describe(item: Item | undefined): string {
  if (item === undefined) return "nothing";
  return `${item.type} ${item.key} = ${String(item.value)}${item.unit ?? ""} (${item.serial})`;
}
