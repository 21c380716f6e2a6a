/** Meeting: how the programs of the demo reach each other. */

/** Multicast on this machine. Both URLs name the interface, to stay here even if PLEXO_KEY is set. */
export const usualVia = "multicast://?interface=127.0.0.1";
/** A mesh reports a lost peer at once, so the gaps in the plots of the brewery are exact. */
export const breweryVia = "mesh://brewery?interface=127.0.0.1";

export interface Meeting {
  /** A description of the transport for the heading. */
  readonly place: string;
  /** Returns the URL of a program's transport; undefined for the usual one, which programs know. */
  urlOf(name: string): string | undefined;
  /** Returns a URL by which a further program can listen, at least to the program with this name. */
  urlToHear(name: string): string;
}

/**
 * Returns a meeting on one network for all programs.
 * @param url The URL of the network, if it is not the usual one.
 */
export function onNetwork(url?: string): Meeting {
  return {
    place: `${placeOf(url)}; nobody has an address of anybody`,
    urlOf: () => url,
    urlToHear: () => url ?? usualVia,
  };
}

function placeOf(url: string | undefined): string {
  if (url === undefined) return "multicast on the loopback interface";
  if (url.startsWith("mesh:")) return `the mesh ${url}`;
  return isServer(url) ? `the server of ${url}` : `multicast over ${url}`;
}

/**
 * Returns whether the URL is that of a server, which passes messages on but does not tell who listens.
 */
export function isServer(url: string): boolean {
  return url.startsWith("nats:");
}
