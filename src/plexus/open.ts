/** Creates a plexus from the URLs of its transports. */

import type { Ganglion } from "../core/ganglion.ts";
import { wrongArgument } from "../util/checks/arguments.ts";
import { openGanglion } from "./open-ganglion.ts";
import { checkPlexusOptions, type PlexusOptions } from "./options.ts";

/** See `Plexus.open`. */
export async function openPlexus<Opened>(
  Plexus: new (options: PlexusOptions) => Opened,
  url: string | readonly string[],
  options: PlexusOptions,
): Promise<Opened> {
  const urls = [url].flat();
  if (urls.length === 0 || urls.some((each) => typeof each !== "string"))
    throw wrongArgument(
      "the URL given to Plexus.open",
      url,
      "a string, or an array of at least one",
    );
  checkPlexusOptions(options);
  const opened: Ganglion[] = [];
  try {
    for (const each of urls) opened.push(await openGanglion(each));
    // Last, so that the program can subscribe before the plexus gets a message.
    return new Plexus({ ...options, ganglia: [...opened, ...(options.ganglia ?? [])] });
  } catch (cause) {
    await Promise.allSettled(opened.map((ganglion) => ganglion.close()));
    throw cause;
  }
}
