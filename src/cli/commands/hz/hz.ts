/** `plexo hz`: measures the message rate and the data rate of topics. */
import { Plexus, TransportError } from "plexo";
import {
  chooseListenUrls,
  closeListener,
  describeTransports,
  joinAsListener,
  printTopicHints,
  reportSilence,
} from "../../connect/listen.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { bytesText, countText, durationText } from "../../output/quantity.ts";
import { RowOutput } from "../../output/row-output.ts";
import type { Column } from "../../output/table.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { waitForStop } from "../../stop-reason.ts";
import { RateMeter, type RateStats } from "./rate-meter.ts";

export interface HzOptions {
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  /** The period that the statistics cover. */
  readonly windowMs: number;
  /** Exit after one window. */
  readonly once: boolean;
  readonly json: boolean;
  readonly quiet: boolean;
}

interface Row extends RateStats {
  /** ISO 8601, as in `plexo echo`. */
  readonly time: string;
  readonly topic: string;
  /** The period that the statistics cover. */
  readonly seconds: number;
}

const columns: readonly Column<Row>[] = [
  { title: "topic", cell: ({ topic }) => topic },
  numberColumn("messages/s", ({ messagesPerSecond }) => messagesPerSecond, countText),
  numberColumn("bytes/s", ({ bytesPerSecond }) => bytesPerSecond, bytesText),
  { ...numberColumn("min gap", ({ gapMsMin }) => gapMsMin, durationText), isExtra: true },
  { ...numberColumn("max gap", ({ gapMsMax }) => gapMsMax, durationText), isExtra: true },
];

function numberColumn(
  title: string,
  read: (row: Row) => number | undefined,
  textOf: (number: number) => string,
): Column<Row> {
  const cell = (row: Row): string => {
    const number = read(row);
    return number === undefined ? "-" : textOf(number);
  };
  return { title, cell, isNumber: true };
}

const updateMs = 1_000;

/**
 * Prints the statistics of each topic every second, and those of the whole run at the end.
 * @returns The exit code.
 * @throws {UsageError} if the topic or a URL is malformed, or a URL cannot receive messages.
 * @throws {TransportError} if a transport cannot be opened, the output cannot be written, or no
 *   message arrived with `once`.
 */
export async function hz(topic: string, options: HzOptions, shell: Shell): Promise<number> {
  const { windowMs, once } = options;
  const via = chooseListenUrls(options.via, shell);
  const isFaint = ({ messages }: Row): boolean => messages === 0;
  const output = new RowOutput(columns, { json: options.json, isFaint }, shell);
  const plexus = new Plexus({ watches: "messages", visibility: "hidden" });
  const programFinder = new ProgramFinder(output.shell, options);
  const stopReports = reportIncidents(plexus, output.shell, options);
  const meters = new Meters(windowMs, () => {
    report(output.shell, `more than ${topicsMax} topics; later ones are not measured`);
  });
  const timers: NodeJS.Timeout[] = [];
  try {
    plexus.reactRaw(topic, (bytes, impulse) => meters.record(impulse.topic, bytes.length));
    if (!options.quiet) printTopicHints([topic], output.shell);
    const ganglia = await joinAsListener(plexus, via, shell.interruption);
    programFinder.watch(ganglia, via);
    const places = describeTransports(ganglia, via);
    const isSilent = (): boolean => meters.isEmpty;
    timers.push(reportSilence({ topics: [topic], places, isSilent }, options, output.shell));
    if (!once) timers.push(setInterval(() => output.update(meters.recent()), updateMs));
    const forMs = once ? windowMs : undefined;
    const stopReason = await waitForStop(output.readerGone, shell.interruption, { forMs });
    if (stopReason === "time over" && meters.isEmpty) {
      throw new TransportError(`no message of ${topic} within ${windowMs} ms`, {
        details: { topic, windowMs },
      });
    }
    await output.finish(meters.total());
  } finally {
    for (const timer of timers) clearTimeout(timer);
    stopReports();
    await programFinder.finish();
    await closeListener(plexus, via);
  }
  return exitCodes.done;
}

/** Limits memory, because senders can use any number of topics. */
const topicsMax = 10_000;

/** One meter per topic. */
class Meters {
  readonly #windowMs: number;
  readonly #meters = new Map<string, RateMeter>();
  readonly #startMs = performance.now();
  #onFull: () => void;

  constructor(windowMs: number, onFull: () => void) {
    this.#windowMs = windowMs;
    this.#onFull = onFull;
  }

  get isEmpty(): boolean {
    return this.#meters.size === 0;
  }

  record(topic: string, bytes: number): void {
    let meter = this.#meters.get(topic);
    if (meter === undefined) {
      if (this.#meters.size >= topicsMax) {
        this.#onFull();
        this.#onFull = () => {};
        return;
      }
      meter = new RateMeter(this.#windowMs);
      this.#meters.set(topic, meter);
    }
    meter.record(bytes, performance.now());
  }

  /** The statistics of the last window, sorted by topic. */
  recent(): Row[] {
    return this.#rows((meter, nowMs) => meter.recent(nowMs), this.#windowMs);
  }

  /** The statistics since the start, sorted by topic. */
  total(): Row[] {
    return this.#rows((meter, nowMs) => meter.total(nowMs), Number.POSITIVE_INFINITY);
  }

  #rows(read: (meter: RateMeter, nowMs: number) => RateStats, coveredMsMax: number): Row[] {
    const nowMs = performance.now();
    const time = new Date().toISOString();
    const seconds = Math.round(Math.min(nowMs - this.#startMs, coveredMsMax)) / 1_000;
    return Array.from(this.#meters, ([topic, meter]) => {
      return { time, topic, seconds, ...read(meter, nowMs) };
    }).sort((one, other) => (one.topic < other.topic ? -1 : 1));
  }
}
