/**
 * Rate-limits incidents: reports repeats individually at first, then in summaries.
 *
 * Any client that can reach a ganglion can cause millions of failures there, and reporting each
 * would do more harm than the failures. So only the first twenty incidents of a series are reported
 * immediately. The incidents of a series have the same kind and code, and the same topic or the same
 * cause and host; reactant failures also have the same source location. Further incidents are
 * summarized in one incident with a count at the end of each period. The first period lasts ten
 * seconds; it doubles while incidents continue, up to an hour. After a whole period without
 * incidents, the next one is reported immediately.
 */

import type { Incident } from "../core/incident.ts";
import type { StreamAddress } from "../io/address.ts";
import { Alarm } from "../io/alarm.ts";
import { type Clock, systemClock } from "../io/clock.ts";
import { PlexoError } from "../util/errors.ts";
import { userFramesOf } from "../util/text/stack-frames.ts";

/** How many incidents of one series are reported individually. No other place decides that. */
function individualMaxOf({ kind, code }: Incident): number {
  // Each failed `transmit` has its own caller, but a device can make a route fail at any rate.
  if (kind === "transmit-failed" && code !== "route-failed") return Infinity;
  // These repeat only twice a minute, and `why` would take a late summary for a solved problem.
  if (code === "blocks-publisher" || code === "passive-skipped") return Infinity;
  // These fail again for each datagram or socket.
  if (code === "multicast-failed" || code === "address-in-use") return 1;
  return 20;
}

const periodMsMin = 10_000;
const periodMsMax = 3_600_000;
/**
 * How many topics and hosts per kind get their own series. A peer can invent any number of them.
 */
const seriesMax = 16;
/** The same limit for reactant failures, whose subjects are source locations. */
const locationsMax = 1_000;
/** The subject of the overflow series, which all subjects beyond the limit share. */
const overflowSubject = "";

/** A run of similar incidents. */
interface Series {
  /** True for the overflow series. */
  readonly isOverflow: boolean;
  /** How many incidents were reported individually, and how many wait for the next summary. */
  reportedCount: number;
  pendingCount: number;
  /** True if an incident has occurred in this period. */
  isActive: boolean;
  /** The latest incident that waits for the summary. */
  last: Incident | undefined;
  periodMs: number;
  /** When the period ends. */
  endsMs: number;
}

export class IncidentRateLimiter {
  readonly #emit: (incident: Incident) => void;
  readonly #clock: Clock;
  readonly #alarm: Alarm;
  /** Keyed by kind or reason, and code; then by the result of `subjectOf`. */
  readonly #series = new Map<string, Map<string, Series>>();
  #isEnded = false;

  constructor(emit: (incident: Incident) => void, clock: Clock = systemClock) {
    this.#emit = emit;
    this.#clock = clock;
    this.#alarm = new Alarm(clock, () => this.#endPeriods());
    // Only connections keep the process alive.
    this.#alarm.unref();
  }

  /**
   * Reports the incident, or adds it to the next summary.
   * @param address The remote address, if the incident is about an outgoing connection.
   */
  report(incident: Incident, address?: StreamAddress): void {
    const individualMax = individualMaxOf(incident);
    if (this.#isEnded || individualMax === Infinity) {
      this.#emit(incident);
      return;
    }
    const series = this.#seriesOf(incident, address);
    series.isActive = true;
    if (series.reportedCount < individualMax) {
      series.reportedCount += 1;
      this.#emit(incident);
    } else {
      series.pendingCount += incident.count ?? 1;
      series.last = incident;
    }
  }

  /** Reports all pending summaries. From now on every incident is reported immediately. */
  end(): void {
    this.#isEnded = true;
    this.#alarm.set(undefined);
    for (const bySubject of this.#series.values()) {
      for (const series of bySubject.values()) this.#emitSummary(series);
    }
    this.#series.clear();
  }

  #seriesOf(incident: Incident, address: StreamAddress | undefined): Series {
    const { kind, reason, code } = incident;
    const group = code === undefined ? (reason ?? kind) : `${reason ?? kind} ${code}`;
    let bySubject = this.#series.get(group);
    if (bySubject === undefined) {
      bySubject = new Map();
      this.#series.set(group, bySubject);
    }
    const own = subjectOf(incident, address);
    const subjectsMax = kind === "reactant-failed" ? locationsMax : seriesMax;
    const subject = bySubject.has(own) || bySubject.size < subjectsMax ? own : overflowSubject;
    return bySubject.get(subject) ?? this.#begin(bySubject, subject);
  }

  #begin(bySubject: Map<string, Series>, subject: string): Series {
    const series: Series = {
      isOverflow: subject === overflowSubject,
      reportedCount: 0,
      pendingCount: 0,
      isActive: true,
      last: undefined,
      periodMs: periodMsMin,
      endsMs: this.#clock.nowMs() + periodMsMin,
    };
    bySubject.set(subject, series);
    this.#setAlarm();
    return series;
  }

  #endPeriods(): void {
    const nowMs = this.#clock.nowMs();
    for (const [group, bySubject] of this.#series) {
      for (const [subject, series] of bySubject) {
        if (series.endsMs > nowMs) continue;
        if (!series.isActive) {
          bySubject.delete(subject);
          continue;
        }
        // Reset before reporting, because a listener may cause the next incident.
        series.isActive = false;
        this.#emitSummary(series);
        series.periodMs = Math.min(2 * series.periodMs, periodMsMax);
        series.endsMs = nowMs + series.periodMs;
      }
      if (bySubject.size === 0) this.#series.delete(group);
    }
    this.#setAlarm();
  }

  #emitSummary(series: Series): void {
    const { last, pendingCount: count, isOverflow } = series;
    if (last === undefined) return;
    series.last = undefined;
    series.pendingCount = 0;
    const { topic: _topic, remote: _remote, ...common } = last;
    const message = `${count} more since the last report, the last of them: ${last.message}`;
    this.#emit({ ...(isOverflow ? common : last), count, message });
  }

  #setAlarm(): void {
    const ends = [...this.#series.values()].flatMap((bySubject) =>
      [...bySubject.values()].map(({ endsMs }) => endsMs),
    );
    this.#alarm.set(ends.length === 0 ? undefined : Math.min(...ends));
  }
}

/** Incidents of one kind with the same subject belong to one series. */
function subjectOf(incident: Incident, address: StreamAddress | undefined): string {
  const { kind, topic, remote, cause } = incident;
  // A reactant that fails repeatedly must not hide the first failure of another reactant.
  if (topic !== undefined && kind === "reactant-failed") {
    return `${topic} ${userFramesOf(cause)[0] ?? ""}`;
  }
  if (topic !== undefined) return topic;
  const details = cause instanceof PlexoError ? cause.details : {};
  // If no connection was established, the address is in the cause. So is a device's route.
  const given = address ?? details["address"] ?? details["route"];
  const isHostOnly = address === undefined && remote !== undefined;
  const where = isHostOnly ? hostOf(remote) : JSON.stringify(given);
  // Distinguish errors by the keys of their details. The peer often controls the values.
  return `${where} ${Object.keys(details).join()}`;
}

/** The host without the port, which differs for each connection. A socket path has no port. */
function hostOf(remote: string): string {
  return remote.replace(/:\d+$/, "");
}
