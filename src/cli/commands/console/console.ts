/** `plexo console`: joins the network, and serves the console until the user interrupts it. */
import { stat } from "node:fs/promises";
import { ClosedError, type Ganglion, Plexus, UsageError } from "plexo";
import { Network } from "plexo/network";
import { traitsOf } from "../../../plexus/openable.ts";
import type { NetworkOptions } from "../../../server/console/backend.ts";
import type { LogOptions } from "../../../server/console/recording-loader.ts";
import { startConsole } from "../../../server/console/server.ts";
import { closeListener, describeTransports } from "../../connect/listen.ts";
import { joinAsObserver, observerUrlOf } from "../../connect/observe.ts";
import { hintsWhenAlone } from "../../connect/program-search.ts";
import { asPassive, chooseVia, withLoginHidden } from "../../connect/via.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { exitCodes, interrupted, report, type Shell } from "../../shell.ts";
import { type ConsoleFlags, recordMbDefault, serverOptionsOf } from "./flags.ts";
import { serveUntilInterrupted } from "./serve.ts";
import { TransportTroubles } from "./troubles.ts";

/**
 * @returns The exit code.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport or the port
 *   cannot be opened.
 */
export async function runConsole(
  flags: ConsoleFlags,
  shell: Shell,
  log?: LogOptions,
): Promise<number> {
  const { via = [], recordDir = ".", recordMb = recordMbDefault, quiet = false } = flags;
  await checkFolder(recordDir);
  const urls = asPassive(chooseVia(via, shell.env), shell);
  const plexus = new Plexus({ name: "console", watches: "messages", visibility: "hidden" });
  const stopReports = reportIncidents(plexus, shell, { quiet });
  const troubles = new TransportTroubles(plexus);
  const stopped = interrupted(shell.interruption);
  try {
    const ganglia = await Promise.race([joinAsObserver(plexus, urls, shell.interruption), stopped]);
    if (ganglia === undefined) return exitCodes.done;
    troubles.watch(ganglia);
    const seen = new Network(plexus, { skipsCounters: true });
    let hints: readonly string[] = [];
    void hintsAt(seen, ganglia, urls, shell).then((found) => {
      hints = found;
      if (!quiet) for (const hint of hints) report(shell, hint);
    });
    const network: NetworkOptions = {
      plexus,
      places: describeTransports(ganglia, urls).split(", "),
      urls: urls.map(withLoginHidden),
      readOnlyReason: flags.readOnly ? "the console was started with --read-only" : undefined,
      muteReason: whyMute(urls),
      allowsRemoteWrites: flags.allowRemoteWrites === true,
      record: {
        folder: recordDir,
        bytesMax: recordMb * 2 ** 20,
        onEnd: ({ path, error }) =>
          report(shell, error === undefined ? `recorded ${path}` : `${path} has stopped: ${error}`),
      },
      troubles: () => [...troubles.current, ...(seen.nodes.length === 0 ? hints : [])],
    };
    const running = await startConsole({ ...(await serverOptionsOf(flags)), network, log });
    await serveUntilInterrupted(running, flags, shell);
    return exitCodes.done;
  } finally {
    stopReports();
    await closeListener(plexus, urls);
  }
}

/** Looks on other transports, if discovery finds no program. */
async function hintsAt(
  network: Network,
  ganglia: readonly Ganglion[],
  urls: readonly string[],
  shell: Shell,
): Promise<readonly string[]> {
  try {
    await network.discovered();
  } catch (error) {
    if (error instanceof ClosedError) return [];
    throw error;
  }
  return network.nodes.length === 0
    ? await hintsWhenAlone({ ganglia, urls, args: shell.args })
    : [];
}

async function checkFolder(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (!found?.isDirectory()) throw new UsageError(`--record-dir ${path} is not a directory`);
}

/** Why none of the transports can send; undefined if one can. */
function whyMute(urls: readonly string[]): string | undefined {
  const opened = urls.map(observerUrlOf);
  if (opened.some((url) => traitsOf(url).whyCannotSend?.(url) === undefined)) return undefined;
  return `${opened.map(withLoginHidden).join(", ")} only subscribes, so the console cannot send`;
}
