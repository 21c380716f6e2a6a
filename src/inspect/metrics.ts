/** Exports the counters of a plexus as OpenMetrics text, for Prometheus and compatible systems. */

import type { Ganglion } from "../core/ganglion.ts";
import type { DropReason } from "../core/incident.ts";
import type { BacklogStats, Counts, Histogram, RequestStats } from "../core/stats.ts";
import { hasFunctions, wrongArgument } from "../util/checks/arguments.ts";
import { checkOptions } from "../util/checks/options.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { type Labels, lineOf, type Sample, textOf } from "./metric-text.ts";

/** Options of `openMetrics`. */
export interface OpenMetricsOptions {
  /**
   * How many topics get their own metrics. The first topics used are listed, so that an existing
   * time series continues. The others count only in the totals. Default: 100.
   */
  readonly listedTopicsMax?: number | undefined;
}

const listedTopicsMaxDefault = 100;
const topicsHelp =
  "Topics in use. Of many, only the first have metrics of their own (option listedTopicsMax)";

/** The HTTP `Content-Type` for the output of `openMetrics`. */
export const openMetricsContentType = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/**
 * Formats the `stats()` of a plexus or another ganglion as OpenMetrics text, in total and per
 * topic.
 * @throws {UsageError} if an argument is wrong.
 */
export function openMetrics(
  plexus: Pick<Ganglion, "stats">,
  options: OpenMetricsOptions = {},
): string {
  if (!hasFunctions(plexus, ["stats"])) {
    throw wrongArgument("the plexus given to openMetrics", plexus, "a plexus or another ganglion");
  }
  checkOptions("openMetrics", options, { listedTopicsMax: "a number" });
  const { listedTopicsMax = listedTopicsMaxDefault } = options;
  checkCount("listedTopicsMax", listedTopicsMax, 0);

  const stats = plexus.stats();
  const topics = Object.entries(stats.topics);
  const total = { labels: {}, counts: { ...stats, dropped: { ...noneDropped, ...stats.dropped } } };
  const listed = topics.slice(0, listedTopicsMax).map(([topic, counts]) => {
    return { labels: { topic }, counts };
  });
  return [
    ...familiesOf("plexo", [total]),
    textOf("plexo_topics", "gauge", topicsHelp, [[{}, topics.length]]),
    ...familiesOf("plexo_topic", listed),
    ...requestFamiliesOf(Object.entries(stats.requests ?? {}).slice(0, listedTopicsMax)),
    ...backlogFamiliesOf(stats.backlogs ?? []),
    "# EOF\n",
  ].join("");
}

/**
 * Totals start at 0. Prometheus sees no increase when a series first appears with the value 1, so
 * the first drop would raise no alert.
 */
const noneDropped: Readonly<Record<DropReason, 0>> = {
  "queue-full": 0,
  "timed-out": 0,
  aborted: 0,
  closed: 0,
  unclaimed: 0,
  duplicate: 0,
  undecodable: 0,
  malformed: 0,
  unconfirmed: 0,
  refused: 0,
  "dead-letter": 0,
  lost: 0,
  "topic-limit": 0,
  unsendable: 0,
  "hop-limit": 0,
  echo: 0,
  loop: 0,
  late: 0,
};

/** The name and help text of each counter except `dropped`. */
const counters: Readonly<
  Record<Exclude<keyof Counts, "dropped">, readonly [name: string, help: string]>
> = {
  sent: ["sent_messages", "Messages accepted for sending to other processes"],
  bytesSent: ["sent_bytes", "Payloads accepted for sending to other processes"],
  received: ["received_messages", "Messages that arrived from other processes"],
  bytesReceived: ["received_bytes", "Payloads that arrived from other processes"],
  delivered: ["reactant_calls", "Calls of reactants"],
  failed: ["reactant_failures", "Calls of reactants that threw or rejected"],
  encodeErrors: ["encode_errors", "Values that could not be encoded"],
  decodeErrors: ["decode_errors", "Payloads that could not be decoded"],
  late: ["late_messages", "Messages delivered although they may be copies"],
  queueDepth: ["queued_messages", "Messages waiting in queues now"],
};

interface Counted {
  readonly labels: Labels;
  readonly counts: Counts;
}

function familiesOf(prefix: string, all: readonly Counted[]): readonly string[] {
  // "as": these are its keys.
  const fields = Object.keys(counters) as (keyof typeof counters)[];
  const families = fields.map((field) => {
    const [name, help] = counters[field];
    const samples = all.map(({ labels, counts }): Sample => [labels, counts[field]]);
    const type = field === "queueDepth" ? "gauge" : "counter";
    return textOf(`${prefix}_${name}`, type, help, samples);
  });
  const dropped = all.flatMap(({ labels, counts }) => {
    return Object.entries(counts.dropped).map(([reason, count]): Sample => {
      return [{ ...labels, reason }, count];
    });
  });
  const name = `${prefix}_dropped_messages`;
  return [...families, textOf(name, "counter", "Messages dropped, by reason", dropped)];
}

/** The metrics of NATS services; none without a service. */
function backlogFamiliesOf(all: readonly BacklogStats[]): readonly string[] {
  if (all.length === 0) return [];
  // Two transports may work for one service, and a series must not appear twice.
  const unique = new Map(
    all.map((each) => [`${each.stream} ${each.service} ${each.subject}`, each]),
  );
  const gauge = (field: "waiting" | "unacked", help: string): string => {
    const samples = Array.from(unique.values(), (backlog): Sample => {
      const { stream, service, subject } = backlog;
      return [{ stream, service, subject }, backlog[field]];
    });
    return textOf(`plexo_${field}_jobs`, "gauge", help, samples);
  };
  return [
    gauge("waiting", "Jobs that no worker of the service has received yet"),
    gauge("unacked", "Jobs of the service that are running, or wait for a retry"),
  ];
}

/** The metrics of `ask` and `answer`; none if the plexus uses neither. */
function requestFamiliesOf(all: readonly (readonly [string, RequestStats])[]): readonly string[] {
  if (all.length === 0) return [];
  const outcomes = (name: string, field: "asked" | "handled", help: string): string => {
    const samples = all.flatMap(([topic, stats]) =>
      Object.entries(stats[field]).map(([outcome, count]): Sample => [{ topic, outcome }, count]),
    );
    return textOf(name, "counter", help, samples);
  };
  const gauge = (name: string, field: "open" | "running" | "waiting", help: string): string =>
    textOf(
      name,
      "gauge",
      help,
      all.map(([topic, stats]) => [{ topic }, stats[field]]),
    );
  const histogram = (name: string, field: "latency" | "handlerTime", help: string): string => {
    const head = [`# TYPE ${name} histogram`, `# UNIT ${name} seconds`, `# HELP ${name} ${help}`];
    const lines = all.flatMap(([topic, stats]) => histogramLinesOf(name, topic, stats[field]));
    return [...head, ...lines, ""].join("\n");
  };
  return [
    outcomes("plexo_requests", "asked", "Requests of this program that have ended, by outcome"),
    gauge("plexo_open_requests", "open", "Requests of this program that wait for a reply"),
    histogram("plexo_request_duration_seconds", "latency", "Time from a request to its end"),
    outcomes(
      "plexo_handled_requests",
      "handled",
      "Requests to this program that have ended, by outcome",
    ),
    gauge("plexo_running_requests", "running", "Requests whose handlers run now"),
    gauge("plexo_queued_requests", "waiting", "Requests that wait for a free handler"),
    histogram("plexo_handler_duration_seconds", "handlerTime", "Time for which handlers ran"),
  ];
}

function histogramLinesOf(name: string, topic: string, histogram: Histogram): readonly string[] {
  const { count, sumMs, buckets } = histogram;
  const limits = Object.entries(buckets).sort(([one], [other]) => Number(one) - Number(other));
  return [
    ...limits.map(([limitMs, below]) => {
      const seconds = Number(limitMs) / 1_000;
      // OpenMetrics 1.0, "Canonical Numbers".
      const le = Number.isInteger(seconds) ? seconds.toFixed(1) : `${seconds}`;
      return lineOf(`${name}_bucket`, [{ topic, le }, below]);
    }),
    lineOf(`${name}_bucket`, [{ topic, le: "+Inf" }, count]),
    lineOf(`${name}_count`, [{ topic }, count]),
    lineOf(`${name}_sum`, [{ topic }, sumMs / 1_000]),
  ];
}
