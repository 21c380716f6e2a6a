/** Looks in other meshes, and on multicast, for the programs that a command does not find. */
import { type Ganglion, PlexoError, Plexus } from "plexo";
import { meshPlaceOf, probeMeshes } from "../../ganglion/mesh/inspect.ts";
import { traitsOf } from "../../plexus/openable.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { commandVia } from "./command-line.ts";
import { closeListener } from "./listen.ts";
import { openConnected, viaDefault } from "./via.ts";

const multicastUrl = "multicast://";
/** Every program replies within this time, unless it is paused. */
const searchMsMax = 1_500;

/** A command, and the transports that it has opened. */
export interface Searcher {
  readonly ganglia: readonly Ganglion[];
  readonly urls: readonly string[];
  /** The arguments of `plexo`, beginning with the command's name. */
  readonly args: readonly string[] | undefined;
}

export function usesDefaultTransport(urls: readonly string[]): boolean {
  return urls.length === 1 && urls[0] === viaDefault;
}

/** For a command that has found no program at all: where programs are, and what it cannot reach. */
export async function hintsWhenAlone(searcher: Searcher): Promise<readonly string[]> {
  return [...(await programsElsewhere(searcher)), ...boundaryHints(searcher)];
}

/** Gives a command for each place with programs. Sends only where the command's own transports may. */
export async function programsElsewhere(searcher: Searcher): Promise<readonly string[]> {
  const { urls, args } = searcher;
  const hints = await Promise.all([
    otherMeshHints(searcher),
    usesDefaultTransport(urls) ? multicastHints(multicastUrl, args) : [],
  ]);
  return hints.flat();
}

/** Gives a command for each mesh that replies on the searcher's interfaces, and that it has not joined. */
export async function otherMeshHints({ ganglia, urls, args }: Searcher): Promise<string[]> {
  const joined = urls.flatMap((url) => meshPlaceOf(url) ?? []);
  const interfaces = new Set([
    ...joined.flatMap(({ used, hasBeacons }) => (hasBeacons ? used : []).map((via) => via.address)),
    ...ganglia.flatMap(({ name }) => traitsOf(name).multicastOf?.(name)?.interface ?? []),
  ]);
  const replies = await Promise.all([...interfaces].map(probeMeshes));
  // A reply from another machine counts more than one from this machine, so it comes last.
  const meshes = new Map(
    replies
      .flatMap((each) => [...each])
      .sort(([, one], [, other]) => Number(other.isLocal) - Number(one.isLocal)),
  );
  for (const { name } of joined) meshes.delete(name);
  return Array.from(meshes, ([name, { hasKey, isLocal }]) => {
    const url = `mesh://${name}${hasKey || isLocal ? "" : "?open"}`;
    const place = isLocal ? "this machine" : "the network";
    const key = hasKey ? "with its key in PLEXO_KEY, " : "";
    return `a mesh runs on ${place}; ${key}use: ${commandVia(url, args)}`;
  });
}

/** Gives a command if programs use the multicast network `url`. */
export async function multicastHints(url: string, args: Searcher["args"]): Promise<string[]> {
  // Loaded lazily, so that commands that find their peers start faster.
  const { Network } = await import("plexo/network");
  const plexus = new Plexus({ watches: "network", visibility: "hidden" });
  // The user has not asked for this transport, so its problems are not reported.
  plexus.on("incident", () => {});
  try {
    plexus.infuse(await openConnected(url, {}));
    const network = new Network(plexus, { skipsCounters: true });
    await Promise.allSettled([
      unlessAborted(network.discovered(), AbortSignal.timeout(searchMsMax)),
    ]);
    if (network.nodes.length === 0) return [];
    return [`programs use multicast; use: ${commandVia(url, args)}`];
  } catch (error) {
    if (error instanceof PlexoError) return [];
    throw error;
  } finally {
    await closeListener(plexus);
  }
}

/** What the transports do not reach for lack of a key: other machines, or subnets with public addresses. */
export function boundaryHints({ ganglia, urls }: Searcher): readonly string[] {
  const unused = Array.from(
    new Set(urls.flatMap((url) => meshPlaceOf(url)?.publicAddresses ?? [])),
    (address) =>
      `a mesh without a key does not use the public address ${address}: to reach programs on ` +
      "its network, run npx plexo keygen --shared FILE, and set PLEXO_KEY=FILE for all programs",
  );
  return [...ganglia.flatMap(({ confinement }) => confinement ?? []), ...unused];
}
