/** `plexo echo`: prints every message of the given topics as a line of JSON. */
import { Plexus, TransportError } from "plexo";
import {
  chooseListenUrls,
  closeListener,
  describeTransports,
  joinAsListener,
  printTopicHints,
  reportSilence,
} from "../../connect/listen.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { LineOutput } from "../../output/line-output.ts";
import { isPattern } from "../../payload/raw-neuron.ts";
import { SenderSchemas } from "../../payload/sender-schemas.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { type StopReason, waitForStop } from "../../stop-reason.ts";
import { KeptTopics } from "./kept-topics.ts";
import { MessagePrinter } from "./message-printer.ts";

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
  const via = chooseListenUrls(options.via, shell.env);
  const plexus = new Plexus({ watches: "messages", visibility: "hidden" });
  const stopReports = reportIncidents(plexus, shell, options);
  const output = new LineOutput(shell.stdout);
  const notify = (line: string): void => {
    if (!options.quiet) report(shell, line);
  };
  const readings = new SenderSchemas(plexus, notify);
  const { count, kept, events } = options;
  const printer = new MessagePrinter({ plexus, output, readings, count, hasSnapshots: kept });
  let keptTopics: KeptTopics | undefined;
  let stopReason: StopReason;
  let silence: NodeJS.Timeout | undefined;
  try {
    if (kept) keptTopics = new KeptTopics(topics, { plexus, printer, notify, events });
    // Subscribe before the transports open, so that a malformed topic opens none and no message is
    // missed.
    for (const topic of topics) {
      if (!kept || isPattern(topic)) printer.add(topic);
    }
    for (const topic of options.quiet ? [] : topics) {
      printTopicHints([topic], shell, kept && !isPattern(topic));
    }
    const places = describeTransports(await joinAsListener(plexus, via, shell.interruption), via);
    await keptTopics?.start(via);
    if (kept && topics.some(isPattern) && via.some((url) => /[?&]stream=/.test(url))) {
      notify(
        "a pattern finds the types of running programs; name a topic for what only the server has",
      );
    }
    silence = reportSilence(
      { topics, places, isSilent: () => printer.received === 0 },
      options,
      shell,
    );
    stopReason = await waitForStop(output.readerGone, shell.interruption, {
      forMs: options.forMs,
      full: printer.full,
    });
    keptTopics?.close();
    printer.close();
    if (stopReason !== "reader gone") await printer.caughtUp;
  } finally {
    clearTimeout(silence);
    keptTopics?.close();
    printer.close();
    stopReports();
    await closeListener(plexus);
  }
  await output.finish();
  checkCountReached(stopReason, printer.printed, options.count, shell.interruption);
  return exitCodes.done;
}

/** Throws if a requested count was not reached, unless the output pipe was closed. */
function checkCountReached(
  stopReason: StopReason,
  printed: number,
  count: number | undefined,
  interruption: AbortSignal,
): void {
  if (count === undefined || stopReason === "full" || stopReason === "reader gone") return;
  if (stopReason === "interrupted") interruption.throwIfAborted();
  throw new TransportError(`timed out after ${printed} of ${count} messages`, {
    details: { printed, count },
  });
}
