/** Chooses and opens the transports of a command, from `--via` or the environment. */
import { type Ganglion, type OpenOptions, openGanglion, type Plexus, UsageError } from "plexo";

/** The default. It needs no address, so commands without options reach each other. */
const viaDefault = "multicast://239.255.0.0/16:5560";

/** Returns the URLs from the options, or else from `PLEXO_VIA`, or else the default multicast network. */
export function chooseVia(
  given: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  if (given.length > 0) return given;
  const urls = splitUrls(env["PLEXO_VIA"] ?? "");
  return urls.length > 0 ? urls : [viaDefault];
}

/** Splits at white space, and at commas before a scheme: other commas are part of a URL. */
function splitUrls(text: string): readonly string[] {
  return text.split(/\s+|,+(?=[a-z][a-z0-9+.-]*:\/\/|\s|$)/i).filter((url) => url !== "");
}

/**
 * Opens all `urls` and adds them to `plexus`, which closes them.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be
 *   opened.
 */
export async function joinAll(
  plexus: Plexus,
  urls: readonly string[],
  options: OpenOptions,
): Promise<readonly Ganglion[]> {
  const ganglia: Ganglion[] = [];
  for (const url of urls) {
    const ganglion = await openGanglion(url, options);
    plexus.infuse(ganglion);
    ganglia.push(ganglion);
  }
  return ganglia;
}

/**
 * Checks a URL before it is opened. A pub/sub node without peers hears nothing, though the user
 * probably meant its address as that of a publisher.
 * @throws {UsageError} for such a URL.
 */
export function checkHears(url: string): void {
  const [, ipc = "", place, query = ""] =
    /^pubsub(\+ipc)?:\/\/([^?#]+)(?:\?([^#]*))?$/i.exec(url) ?? [];
  const kept = query.split("&").filter((each) => each !== "" && !each.startsWith("segment="));
  // Anything else is `peers`, or a mistake that is reported when the URL is opened.
  if (place === undefined || !kept.every((each) => each.startsWith("curve="))) return;
  // `*` and port 0 are only for listening: nobody can connect to them.
  const peer = ipc === "" && /^\*|:0$/.test(place) ? "HOST:PORT" : place;
  throw new UsageError(
    `${url} has no peers, so nothing can arrive; to hear what is published there: ` +
      `pubsub${ipc}://?${[`peers=${peer}`, ...kept].join("&")}`,
    { details: { url } },
  );
}

/** Hides the credentials in a URL, because printed text may end up in a log. */
export function withLoginHidden(url: string): string {
  return url.replace(/:\/\/.*@/, "://LOGIN@");
}
