/** Gives a command a view of the programs and types on a network. */

import { Plexus } from "plexo";
import { Network } from "plexo/network";
import { traitsOf } from "../../plexus/openable.ts";
import { reportIncidents } from "../output/incidents.ts";
import { report, type Shell } from "../shell.ts";
import { awaitLateReplies } from "./late-replies.ts";
import { closeListener, describeTransports } from "./listen.ts";
import { joinAsObserver } from "./observe.ts";
import { hintsWhenAlone } from "./program-search.ts";
import { asPassive, chooseVia } from "./via.ts";

export interface ViewOptions {
  /** Transport URLs; if empty, `PLEXO_VIA` or the default applies. */
  readonly via: readonly string[];
  readonly quiet: boolean;
}

/**
 * Calls `action` once all programs have replied, with the network and the names of its transports.
 * The command itself stays hidden from other programs.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be opened.
 * @throws {Interruption} while it waits for a server.
 */
export async function withNetworkView<T>(
  { via, quiet }: ViewOptions,
  shell: Shell,
  action: (network: Network, places: string) => Promise<T>,
): Promise<T> {
  const urls = asPassive(chooseVia(via, shell.env), shell);
  const plexus = new Plexus({ watches: "network", visibility: "hidden" });
  const stopReports = reportIncidents(plexus, shell, { quiet });
  try {
    const ganglia = await joinAsObserver(plexus, urls, shell.interruption);
    const places = describeTransports(ganglia, urls);
    const network = new Network(plexus);
    const { missingCount } = await network.discovered();
    await awaitLateReplies(network);
    if (missingCount > 0 && !quiet) {
      report(
        shell,
        `no reply from ${missingCount} of the programs on the network; they are not listed`,
      );
    }
    if (network.nodes.length === 0 && !quiet) {
      for (const hint of await hintsWhenAlone({ ganglia, urls, args: shell.args }))
        report(shell, hint);
    }
    return await action(network, places);
  } finally {
    stopReports();
    await closeListener(plexus);
  }
}

/** Reports that nothing was found, and a possible reason. */
export function reportNothingFound(what: string, places: string, shell: Shell): void {
  const reasons = new Set(places.split(", ").flatMap((url) => traitsOf(url).whyNothingSeen ?? []));
  const parts = [`${what} at ${places}`, ...reasons];
  report(shell, parts.join("; "));
}
