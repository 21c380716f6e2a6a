/** `plexo echo`: prints every message of the given topics as a line of JSON. */
import { PlexoError, Plexus, TransportError, UsageError } from "plexo";
import { type MessageEvent, Monitor, type MonitorEvent, type StatusEvent } from "plexo/monitor";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import { copyingNeuron } from "../../../server/catalog/raw-question.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import {
  chooseListenUrls,
  closeListener,
  describeTransports,
  joinAsListener,
  printTopicHints,
  reportSilence,
} from "../../connect/listen.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import { EventPrinter } from "../../output/event-printer.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { LineOutput } from "../../output/line-output.ts";
import { isCompleteTopic, isPattern } from "../../payload/topic-kinds.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { type StopReason, waitForStop } from "../../stop-reason.ts";
import { KeptFilter } from "./kept-filter.ts";
import { keptHint } from "./kept-hint.ts";

export interface EchoOptions {
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  /** Exit after this many messages. */
  readonly count?: number | undefined;
  /** Exit after this time. */
  readonly forMs?: number | undefined;
  /** Start with the kept values (retained messages) of the topics. */
  readonly kept: boolean;
  /** Print what happens to kept values as JSON lines, instead of as text on standard error. */
  readonly events: boolean;
  readonly quiet: boolean;
}

/**
 * Prints messages until `count` is reached, the time is up, the output pipe is closed, or the user
 * interrupts the command. Without `count`, each of these is a normal exit.
 * @returns The exit code.
 * @throws {UsageError} if a topic or a URL is malformed, or a URL cannot receive messages.
 * @throws {TransportError} if a transport cannot be opened, the output cannot be written, or fewer than
 *   `count` messages arrived in time. @throws {Interruption} before `count`.
 */
export async function echo(
  topics: readonly string[],
  options: EchoOptions,
  shell: Shell,
): Promise<number> {
  const via = chooseListenUrls(options.via, shell);
  const plexus = new Plexus({ watches: "messages", visibility: "hidden" });
  const programFinder = new ProgramFinder(shell, options);
  const stopReports = reportIncidents(plexus, shell, options);
  const output = new LineOutput(shell.stdout);
  const notify = (line: string): void => {
    if (!options.quiet) report(shell, line);
  };
  const { count, kept } = options;
  const printer = new EventPrinter({
    output,
    notify,
    isLive: true,
    printsStatuses: options.events,
  });
  const filter = kept ? new KeptFilter() : undefined;
  const full = makeLatch();
  let received = 0;
  /** Later events are not printed. Earlier ones may still wait for a slow reader. */
  let stopMs = Number.POSITIVE_INFINITY;
  let monitor: Monitor | undefined;
  const onEvent = (event: MonitorEvent): Promise<void> | undefined => {
    if (event.kind === "type") return undefined;
    if (event.kind === "loss") {
      if (event.isOfMonitor && received !== count)
        notify(`messages that are not printed: ${event.count}`);
      return undefined;
    }
    if (event.timeMs > stopMs || received === count || event.kind === "program") return undefined;
    if (filter === undefined) return print(event);
    return filter
      .pass(event)
      .map(print)
      .findLast((wait) => wait !== undefined);
  };
  const print = (shown: MessageEvent | StatusEvent): Promise<void> | undefined => {
    const wait = printer.print(onWallClock(shown, (monitor?.nowMs ?? Date.now()) - Date.now()));
    if (shown.kind === "message" && ++received === count) full.open();
    return wait;
  };
  let stopReason: StopReason;
  let silence: NodeJS.Timeout | undefined;
  try {
    // Subscribe before the transports open, so that a malformed topic opens none and no message is
    // missed.
    for (const topic of topics) checkTopic(topic, kept, plexus);
    monitor = new Monitor(plexus, { topics, onEvent, onlyMessages: !kept, skipsCounters: true });
    // A sender may be gone by the time that its first message has prompted a request for its schema.
    if (topics.some(mayNeedSchema)) void monitor.network;
    for (const topic of options.quiet ? [] : topics) {
      printTopicHints([topic], shell, kept && !isPattern(topic));
    }
    const ganglia = await joinAsListener(plexus, via, shell.interruption);
    programFinder.watch(ganglia, via);
    const places = describeTransports(ganglia, via);
    if (kept) void reportMissingSnapshots(monitor, topics, notify);
    if (kept && topics.some(isPattern) && via.some((url) => /[?&]stream=/.test(url))) {
      notify(
        "a pattern finds the types of running programs; name a topic for what only the server has",
      );
    }
    const explain = kept ? undefined : () => keptHint(plexus, topics);
    silence = reportSilence(
      { topics, places, isSilent: () => received === 0, explain },
      options,
      shell,
    );
    stopReason = await waitForStop(output.readerGone, shell.interruption, {
      forMs: options.forMs,
      full: full.opened,
    });
    if (stopReason !== "reader gone") {
      stopMs = monitor.nowMs;
      stopReports();
      // This prints the rest of the monitor's queue.
      await monitor.close();
    }
  } finally {
    clearTimeout(silence);
    stopMs = Number.NEGATIVE_INFINITY;
    stopReports();
    await programFinder.finish();
    await closeListener(plexus, via);
  }
  await output.finish();
  checkCountReached(stopReason, received, options.count, shell.interruption);
  return exitCodes.done;
}

/**
 * A monitor follows a small step of the clock slowly, but a log shows the time of the system.
 * @param leadMs How far the monitor is ahead, after the system's clock was set back.
 */
function onWallClock(
  event: MessageEvent | StatusEvent,
  leadMs: number,
): MessageEvent | StatusEvent {
  if (Math.abs(leadMs) < 100) return event;
  const timeMs = event.timeMs - leadMs;
  if (event.kind === "status") {
    return { ...event, timeMs, sinceMs: event.sinceMs && event.sinceMs - leadMs };
  }
  const stale = event.stale && { ...event.stale, sinceMs: event.stale.sinceMs - leadMs };
  return { ...event, timeMs, stale };
}

function mayNeedSchema(topic: string): boolean {
  return /[*>]$/.test(topic) || payloadFormatOf(topic).needsSchema;
}

/** @throws {UsageError} if a topic is malformed. The monitor's error would call it a pattern. */
function checkTopic(topic: string, isKept: boolean, plexus: Plexus): void {
  if (isPattern(topic)) return;
  if (!isKept) plexus.reactRaw(topic, () => {}).unsubscribe();
  else if (isCompleteTopic(topic)) copyingNeuron(topic);
  else {
    throw new UsageError(
      `--kept takes patterns and whole topics, such as dev.brewery.Temperature.json, and ${topic} is neither`,
      { details: { topic } },
    );
  }
}

/** Waits for the replies of all programs, and reports those that are missing. */
async function reportMissingSnapshots(
  monitor: Monitor,
  topics: readonly string[],
  notify: (line: string) => void,
): Promise<void> {
  try {
    const { missingCount } = await monitor.ready;
    if (missingCount === 0) return;
    const who = missingCount === 1 ? "1 program" : `${missingCount} programs`;
    const named = new Set(topics.filter((topic) => !isPattern(topic)));
    for (const what of [...named, topics.filter(isPattern).join(", ")]) {
      if (what !== "") notify(`no reply from ${who}; the values of ${what} kept there are missing`);
    }
  } catch (cause) {
    // The command has ended meanwhile, or a server has refused a subscription, which is an incident.
    if (!(cause instanceof PlexoError)) throw cause;
  }
}

/** Throws if a requested count was not reached, unless the output pipe was closed. */
function checkCountReached(
  stopReason: StopReason,
  printed: number,
  count: number | undefined,
  interruption: AbortSignal,
): void {
  if (count === undefined || printed === count || stopReason === "reader gone") return;
  if (stopReason === "interrupted") interruption.throwIfAborted();
  throw new TransportError(`timed out after ${printed} of ${count} messages`, {
    details: { printed, count },
  });
}
