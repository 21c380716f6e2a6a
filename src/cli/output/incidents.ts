/** Prints incidents to standard error, one per line, and rate-limits those that repeat. */

import type { Ganglion, Incident } from "plexo";
import { subjectOfIncident, textOfIncident } from "../../core/incident-text.ts";
import { traitsOf } from "../../plexus/openable.ts";
import { RepeatSuppressor } from "../../util/text/repeat-suppressor.ts";
import { printStack } from "../failure.ts";
import { report, type Shell } from "../shell.ts";

/**
 * Prints the incidents of `ganglion`, unless `quiet`, until the returned function is called. Failed
 * transmits are left out, because the command itself reports them.
 */
export function reportIncidents(
  ganglion: Ganglion,
  shell: Shell,
  options: {
    readonly quiet: boolean;
    /** Leaves out that a topic has no subscriber. */
    readonly ignoresUnwanted?: boolean;
    /** The same, but still reports the messages that arrive and are not forwarded. */
    readonly isBridge?: boolean;
  },
): () => void {
  const printer = new IncidentPrinter(
    (line, cause) => {
      report(shell, line);
      if (cause !== undefined) printStack(cause, shell);
    },
    () => performance.now(),
  );
  let isStopped = options.quiet;
  let hasReportedStray = false;
  // Stays subscribed even when it prints nothing: without a listener, incidents become process warnings.
  ganglion.on("incident", (incident) => {
    if (isStopped || incident.kind === "transmit-failed") return;
    const isUnwanted = incident.kind === "nobody-listens" || incident.reason === "unclaimed";
    if (isUnwanted && options.ignoresUnwanted === true) return;
    if (isUnwanted && options.isBridge === true && !isStray(incident) && !incident.cause) return;
    // Skip the plexus's own incident: each of its transports has reported the same.
    if (incident.kind === "nobody-listens" && incident.ganglion === ganglion.name) return;
    if (!isStray(incident)) printer.add(incident);
    else if (!hasReportedStray) {
      hasReportedStray = true;
      const { topic, ganglion: pair } = incident;
      report(
        shell,
        `this command is now the only peer of ${pair}: until it ends, messages that it does not ` +
          `take are lost, such as those of ${topic}`,
      );
    }
  });
  return () => {
    isStopped = true;
    printer.flush();
  };
}

/**
 * Whether a message arrived only because its transport, like a pair, sends every topic to its peer.
 */
function isStray({ reason, ganglion = "" }: Incident): boolean {
  return reason === "unclaimed" && traitsOf(ganglion).sendsAllTopics === true;
}

const windowMs = 1_000;
const linesPerWindowMax = 5;

/** The rate limiter, without streams and clocks. */
export class IncidentPrinter {
  readonly #print: (line: string, cause?: unknown) => void;
  readonly #nowMs: () => number;
  #windowEndMs = Number.NEGATIVE_INFINITY;
  #printed = 0;
  #suppressedCount = 0;
  readonly #news = new RepeatSuppressor();

  /** @param nowMs Monotonic milliseconds. */
  constructor(print: (line: string, cause?: unknown) => void, nowMs: () => number) {
    this.#print = print;
    this.#nowMs = nowMs;
  }

  /**
   * Prints `incident`. Only counts it if it repeats an earlier one and this second's limit of lines
   * is reached.
   */
  add(incident: Incident): void {
    const nowMs = this.#nowMs();
    if (nowMs >= this.#windowEndMs) {
      this.flush();
      this.#windowEndMs = nowMs + windowMs;
      this.#printed = 0;
    }
    const isNew = this.#news.isNew(incident.kind, subjectOfIncident(incident));
    if (!isNew && this.#printed >= linesPerWindowMax) {
      this.#suppressedCount += 1;
      return;
    }
    this.#printed += 1;
    this.#print(textOfIncident(incident), incident.cause);
  }

  /** Prints how many incidents were suppressed. */
  flush(): void {
    if (this.#suppressedCount === 0) return;
    this.#print(`${this.#suppressedCount} more incidents are not shown`);
    this.#suppressedCount = 0;
  }
}
