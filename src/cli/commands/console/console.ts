/** `plexo console`: joins the network, and serves the console until the user interrupts it. */
import { Plexus } from "plexo";
import { traitsOf } from "../../../ganglion/openable.ts";
import { closeListener, describeTransports } from "../../connect/listen.ts";
import { joinAsObserver, observerUrlOf } from "../../connect/observe.ts";
import { chooseVia, withLoginHidden } from "../../connect/via.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { readSchema } from "../../payload/schema-reader.ts";
import { exitCodes, interrupted, report, type Shell } from "../../shell.ts";
import { openBrowser } from "./open-browser.ts";
import { loadServer } from "./server-module.ts";
import { TransportTroubles } from "./troubles.ts";

/** The options in the form that commander returns. */
export interface ConsoleFlags {
  readonly via?: readonly string[];
  readonly port?: number;
  readonly host: string;
  readonly open: boolean;
  readonly readOnly?: boolean;
  readonly allowRemoteWrites?: boolean;
  readonly historyMb?: number;
  readonly quiet?: boolean;
}

/** How many ports are tried if none is given. */
const portsMax = 100;

/**
 * @returns The exit code.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport or the port
 *   cannot be opened.
 */
export async function runConsole(
  flags: ConsoleFlags,
  portDefault: number,
  shell: Shell,
): Promise<number> {
  const { via = [], host, port, historyMb, quiet = false } = flags;
  const urls = chooseVia(via, shell.env);
  const plexus = new Plexus({ name: "console", watches: "messages", visibility: "hidden" });
  const stopReports = reportIncidents(plexus, shell, { quiet });
  const troubles = new TransportTroubles(plexus);
  const stopped = interrupted(shell.interruption);
  try {
    const { startConsole } = await loadServer();
    const ganglia = await Promise.race([joinAsObserver(plexus, urls), stopped]);
    if (ganglia === undefined) return exitCodes.done;
    troubles.watch(ganglia);
    const running = await startConsole({
      plexus,
      places: describeTransports(ganglia, urls).split(", "),
      urls: urls.map(withLoginHidden),
      host,
      port: port ?? portDefault,
      portCount: port === undefined ? portsMax : 1,
      readOnlyReason: flags.readOnly ? "the console was started with --read-only" : whyMute(urls),
      allowsRemoteWrites: flags.allowRemoteWrites === true,
      historyBytesMax: historyMb === undefined ? undefined : historyMb * 2 ** 20,
      readSchema,
      troubles: () => troubles.current,
    });
    shell.stdout.write(`${running.url}\n`);
    if (!running.isLoopback) {
      report(shell, `other machines can reach this port of ${host}, and HTTP is not encrypted`);
    }
    if (running.readOnlyReason !== undefined) report(shell, `read-only: ${running.readOnlyReason}`);
    const removeFile = flags.open ? openBrowser(running.url, shell) : undefined;
    await stopped;
    removeFile?.();
    await running.close();
    return exitCodes.done;
  } finally {
    stopReports();
    await closeListener(plexus);
  }
}

/** Why none of the transports can send; undefined if one can. */
function whyMute(urls: readonly string[]): string | undefined {
  const opened = urls.map(observerUrlOf);
  if (opened.some((url) => traitsOf(url).whyCannotSend?.(url) === undefined)) return undefined;
  return `${opened.map(withLoginHidden).join(", ")} only subscribes, so the console cannot send`;
}
