/** On a calm path, a message is accepted and arrives. */
import type { Report, Run } from "../history.ts";
import { groupBy, type Sent, type Truth } from "../truth.ts";
import { type Checks, clientKind, delayMs, describe } from "./check.ts";

/** A loss is reported within this time of the message. */
const lossMs = 10_000;

export const messageChecks: Checks = {
  "a valid value is accepted on a calm path": {
    casesMin: { all: 100, posted: 10 },
    judge(truth, expect) {
      const { history, sent, isConfirmed, isConnected, refusalOf } = truth;
      const subscribers = history.all("subscribes", "watches");
      for (const value of sent.values()) {
        if (value.isUnusable || value.type === "Reading") continue;
        // The gateway learns a type from its typed subscribers.
        const isKnown = subscribers.some(
          ({ run, type }) =>
            type === value.type &&
            run.place.startsWith("panel") &&
            isConnected(run, [value.run], value.atMs, value.atMs + delayMs),
        );
        if (!isKnown) continue;
        const isOpen = !isConfirmed(value) && refusalOf(value) === undefined;
        if (isOpen && waitsForDisturbedPeer(value, truth)) continue;
        const text = `cannot send ${describe(value)}: ${refusalOf(value) ?? "no confirmation"}`;
        expect(
          isConfirmed(value),
          value,
          text,
          value.run.place === "gateway" ? "posted" : undefined,
        );
      }
    },
  },

  "a message arrives once, or is counted as lost": {
    casesMin: { all: 100, posted: 10, "in /events": 20, client: 20 },
    judge(truth, expect) {
      const received = groupBy(
        truth.history.all("received"),
        ({ run, serial }) => run.name + serial,
      );
      for (const { run, type } of truth.history.all("subscribes")) {
        const isCounted = lossesOf(run, truth);
        for (const value of truth.history.all("sent").filter((each) => each.type === type)) {
          const count = received.get(run.name + value.serial)?.length ?? 0;
          const isMissing = count === 0;
          if (isMissing && (!isDue(value, run, truth) || isCounted(value))) continue;
          const origin = value.run.place === "gateway" ? "posted" : undefined;
          const kind = run.place === "gateway" ? "in /events" : origin;
          const isRight = !isMissing && count <= 1 + crashCountOf(value, truth);
          const text = `got ${describe(value)} ${count} times`;
          expect(isRight, { ...value, run }, text, kind, clientKind(value.run));
        }
      }
    },
  },

  "a recording has each message and withdrawal of a calm path, or counts it as lost": {
    casesMin: { "plexo record": 20, "plexo serve": 20, withdrawal: 1, client: 20 },
    judge(truth, expect) {
      const { history } = truth;
      const idOf = ({ run, serial }: { run: Run; serial: string }): string => run.name + serial;
      const recorded = new Set(history.all("recorded", "undecoded").map(idOf));
      const withdrawn = new Set(history.all("recordedWithdrawal").map(idOf));
      for (const { run, types, command } of history.all("records")) {
        const isCounted = lossesOf(run, truth);
        for (const value of truth.sent.values()) {
          if (!types.includes(value.type) || !isDue(value, run, truth)) continue;
          const where = { ...value, run };
          const text = `has not recorded ${describe(value)}`;
          if (!value.isWithdrawal) {
            const isRecorded = recorded.has(run.name + value.serial);
            if (isRecorded || !isCounted(value))
              expect(isRecorded, where, text, command, clientKind(value.run));
          } else if (recorded.has(run.name + value.withdraws)) {
            expect(withdrawn.has(run.name + value.withdraws), where, text, "withdrawal");
          }
        }
      }
    },
  },
};

/** How often a client's server was killed while it may not yet have acknowledged or forwarded a message. */
export function crashCountOf({ run, atMs }: Sent, { history, calmMs }: Truth): number {
  return history.runs.filter(
    ({ place, isKilled, endMs }) =>
      place === run.server &&
      isKilled &&
      endMs > atMs &&
      calmMs([place, run.place], atMs, endMs) < delayMs,
  ).length;
}

/** Delivery is at most once, and nobody counts what a disconnected subscriber misses. */
function isDue(value: Sent, reader: Run, { isConfirmed, isConnected }: Truth): boolean {
  const isSent = isConfirmed(value) && !value.isSilent;
  return isSent && isConnected(reader, [value.run], value.atMs, value.atMs + delayMs);
}

/**
 * @returns A function that finds a reported loss for a message that the reader lacks. A loss excuses as
 *   many messages as it counts.
 */
function lossesOf(reader: Run, { history }: Truth): (missing: Sent) => boolean {
  const losses = history.all("incident").filter(({ lostCount }) => lostCount > 0);
  const usedCounts = new Map<Report<"incident">, number>();
  return (missing) => {
    const loss = losses.find(
      (each) =>
        (each.run === reader || each.run === missing.run) &&
        (each.type ?? missing.type) === missing.type &&
        Math.abs(each.atMs - missing.atMs) < lossMs &&
        (usedCounts.get(each) ?? 0) < each.lostCount,
    );
    if (loss !== undefined) usedCounts.set(loss, (usedCounts.get(loss) ?? 0) + 1);
    return loss !== undefined;
  };
}

/** The status 202 follows a flush, which on a mesh waits until every peer has read the message. */
function waitsForDisturbedPeer({ run, atMs }: Sent, { history }: Truth): boolean {
  if (run.place !== "gateway") return false;
  const peers = history.runs.filter(({ network }) => network === run.network);
  return history.troubles.some(
    ({ place, cause, fromMs, toMs }) =>
      cause === "fault" &&
      fromMs <= atMs &&
      toMs > atMs + delayMs &&
      peers.some((peer) => peer.place === place),
  );
}
