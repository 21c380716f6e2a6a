/** Looks on loopback and in meshes for the programs that a command does not find. */
import process from "node:process";
import { type Ganglion, PlexoError, Plexus } from "plexo";
import type { MulticastGanglion } from "plexo/multicast";
import { type ProbedMesh, probeMeshes, usedInterfaces } from "../../ganglion/mesh/inspect.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { commandVia, type Invocation } from "./command-line.ts";
import { closeListener } from "./listen.ts";
import { openConnected, viaDefault } from "./via.ts";

const loopback = "127.0.0.1";
const loopbackUrl = `multicast://?interface=${loopback}`;
/** Every program replies within this time, unless it is paused. */
const searchMsMax = 1_500;

/** The default transport, unless the command also uses a mesh. */
export function defaultTransportOf(ganglia: readonly Ganglion[]): MulticastGanglion | undefined {
  if (ganglia.some(({ name }) => name.startsWith("mesh:"))) return undefined;
  // "as": only a multicast transport has such a name.
  return ganglia.find(({ name }) => name.split("?")[0] === viaDefault) as
    | MulticastGanglion
    | undefined;
}

/** Gives a command for each mesh that replies on loopback, or on the interface with this address. */
export async function meshHints(
  invocation: Invocation,
  address: string = loopback,
): Promise<string[]> {
  return Array.from(await probeMeshes(address), ([name, { hasKey, isLocal }]) => {
    const url = `mesh://${name}${isLocal ? `?interface=${loopback}` : ""}`;
    const place = isLocal ? "this machine" : "the network";
    const key = hasKey ? "with its key in PLEXO_KEY, " : "";
    return `a mesh runs on ${place}; ${key}use: ${commandVia(url, invocation)}`;
  });
}

/** Gives a command if programs use multicast on loopback. */
export async function loopbackHints(invocation: Invocation): Promise<string[]> {
  // Loaded lazily, so that commands that find their peers start faster.
  const { Network } = await import("plexo/network");
  const plexus = new Plexus({ watches: "network", visibility: "hidden" });
  // The user has not asked for this transport, so its problems are not reported.
  plexus.on("incident", () => {});
  try {
    plexus.infuse(await openConnected(loopbackUrl, {}));
    const network = new Network(plexus, { skipsCounters: true });
    await Promise.allSettled([
      unlessAborted(network.discovered(), AbortSignal.timeout(searchMsMax)),
    ]);
    if (network.nodes.length === 0) return [];
    return [`programs run on loopback; use: ${commandVia(loopbackUrl, invocation)}`];
  } catch (error) {
    if (error instanceof PlexoError) return [];
    throw error;
  } finally {
    await closeListener(plexus);
  }
}

/** Gives the commands that reach the programs which the default transport misses. */
export async function hintsBeside(
  { interface: used }: MulticastGanglion,
  invocation: Invocation,
): Promise<readonly string[]> {
  const hints = await Promise.all([
    meshHints(invocation, used?.address),
    used?.internal === false ? loopbackHints(invocation) : [],
  ]);
  return hints.flat();
}

/** For a command that has found no program at all. */
export async function hintsWhenAlone(
  ganglia: readonly Ganglion[],
  urls: readonly string[],
  invocation: Invocation,
): Promise<readonly string[]> {
  const multicast = defaultTransportOf(ganglia);
  return await (multicast === undefined
    ? meshBoundaryHints(urls)
    : hintsBeside(multicast, invocation));
}

/** What the meshes among `urls` do not reach: subnets with public addresses, and meshes with other names. */
export async function meshBoundaryHints(urls: readonly string[]): Promise<readonly string[]> {
  const joined = urls.flatMap(meshOf);
  const hints = joined
    .flatMap(({ unused }) => unused)
    .map(
      (address) =>
        `a mesh without a key does not use the public address ${address}: to reach programs on ` +
        "its network, run npx plexo keygen --shared FILE, and set PLEXO_KEY=FILE for all programs",
    );
  const addresses = new Set(joined.flatMap(({ probed }) => probed));
  const replies = await Promise.all([...addresses].map((address) => probeMeshes(address)));
  const others = new Map(replies.flatMap((meshes) => [...meshes]));
  for (const { name } of joined) others.delete(name);
  if (others.size > 0) {
    hints.push(
      `a mesh with another name replies: to see its programs, use ${choicesOf([...others])}`,
    );
  }
  return [...new Set(hints)];
}

interface JoinedMesh {
  readonly name: string;
  /** The local addresses from which it sends beacons. */
  readonly probed: readonly string[];
  /** The local addresses that it would use if it had a key. */
  readonly unused: readonly string[];
}

function meshOf(url: string): JoinedMesh | [] {
  const [, name, search] = /^mesh:(?:\/\/)?([^/?]*)\/?(\?.*)?$/i.exec(url.trim()) ?? [];
  if (name === undefined) return [];
  const query = new URLSearchParams(search);
  const addressesOf = (hasKey: boolean): string[] =>
    usedInterfaces(query.get("interface") ?? undefined, hasKey).map(({ address }) => address);
  const used = addressesOf(query.has("key") || Boolean(process.env["PLEXO_KEY"]));
  return {
    name,
    probed: /^(?:off|false)$/.test(query.get("discovery") ?? "") ? [] : used,
    unused: addressesOf(true).filter((address) => !used.includes(address)),
  };
}

function choicesOf(meshes: readonly [name: string, mesh: ProbedMesh][]): string {
  return meshes
    .map(
      ([name, { hasKey }]) => `--via mesh://${name}${hasKey ? " with its key in PLEXO_KEY" : ""}`,
    )
    .join(" or ");
}
