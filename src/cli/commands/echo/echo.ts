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
import { keptNeuronOf } from "../../payload/raw-neuron.ts";
import { SenderSchemas } from "../../payload/sender-schemas.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { type StopReason, waitForStop } from "../../stop-reason.ts";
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
  const readings = new SenderSchemas(plexus, (line) => {
    if (!options.quiet) report(shell, line);
  });
  const printer = new MessagePrinter({ plexus, output, readings, count: options.count });
  let stopReason: StopReason;
  let silence: NodeJS.Timeout | undefined;
  try {
    const keptNeurons = options.kept ? [...new Set(topics)].map(keptNeuronOf) : [];
    // Subscribe before the transports open, so that a malformed topic opens none and no message is
    // missed.
    for (const topic of topics) {
      if (!options.kept) printer.add(topic);
    }
    if (!options.quiet) printTopicHints(topics, shell, options.kept);
    const places = describeTransports(await joinAsListener(plexus, via), via);
    for (const neuron of keptNeurons) {
      void printer.addKept(neuron).then((missingCount) => {
        if (missingCount > 0 && !options.quiet) reportMissing(neuron.name, missingCount, shell);
      });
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
    printer.close();
    if (stopReason !== "reader gone") await printer.caughtUp;
  } finally {
    clearTimeout(silence);
    printer.close();
    stopReports();
    await closeListener(plexus);
  }
  await output.finish();
  checkCountReached(stopReason, printer.printed, options.count, shell.interruption);
  return exitCodes.done;
}

function reportMissing(topic: string, count: number, shell: Shell): void {
  const who = count === 1 ? "1 program" : `${count} programs`;
  report(shell, `no reply from ${who}; the values of ${topic} kept there are missing`);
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
