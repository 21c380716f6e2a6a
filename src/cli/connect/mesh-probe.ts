/** Looks for the meshes in which the programs may be that a command does not find. */
import process from "node:process";
import type { Ganglion } from "plexo";
import type { MulticastGanglion } from "plexo/multicast";
import { probeMeshes, usedInterfaces } from "../../ganglion/mesh/inspect.ts";
import { traitsOf } from "../../ganglion/openable.ts";
import { viaDefault } from "./via.ts";

/** The default transport, unless the command also uses a mesh. */
export function defaultTransportOf(ganglia: readonly Ganglion[]): MulticastGanglion | undefined {
  if (ganglia.some(({ name }) => name.startsWith("mesh:"))) return undefined;
  // "as": only a multicast transport has such a name.
  return ganglia.find(({ name }) => name.split("?")[0] === viaDefault) as
    | MulticastGanglion
    | undefined;
}

/**
 * Names the meshes on the interface of the default transport; undefined if none replies.
 * @param prefix What precedes a URL on the command line.
 */
export async function meshHint(
  ganglia: readonly Ganglion[],
  prefix = "--via ",
): Promise<string | undefined> {
  const name = defaultTransportOf(ganglia)?.name ?? "";
  const via = traitsOf(name).multicastOf?.(name)?.interface;
  const meshes = via === undefined ? [] : [...(await probeMeshes(via))];
  if (meshes.length === 0) return undefined;
  return `no program uses multicast here, but a mesh replies on ${via}: use ${choicesOf(meshes, prefix)}`;
}

/** For a command that has found no program at all. */
export async function hintsWhenAlone(
  ganglia: readonly Ganglion[],
  urls: readonly string[],
): Promise<readonly string[]> {
  const hint = await meshHint(ganglia);
  return hint === undefined ? await meshBoundaryHints(urls) : [hint];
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
      `a mesh with another name replies: to see its programs, use ${choicesOf([...others], "--via ")}`,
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

function choicesOf(meshes: readonly [name: string, hasKey: boolean][], prefix: string): string {
  return meshes
    .map(([name, hasKey]) => `${prefix}mesh://${name}${hasKey ? " with its key in PLEXO_KEY" : ""}`)
    .join(" or ");
}
