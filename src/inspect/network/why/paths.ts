/** Finds the path that messages take from one program to another, directly or through others. */
import type { NetworkNode } from "../network.ts";

export interface Path {
  /** `other-bridge`: a path exists, but through a program that does not forward the type. */
  readonly state: "open" | "filtered" | "other-bridge" | "none";
  /** The transport whose filters block the path. */
  readonly filter?: string;
  /** The program in between that does not forward the type. */
  readonly bridge?: NetworkNode;
}

/** For one type: which transports of a node filter it out, and which nodes forward it. */
export interface Rules {
  withheldFrom(node: string): readonly string[];
  readonly forwards: (node: NetworkNode) => boolean;
}

/** Searches for a path from one node to another. */
export function pathBetween(
  from: NetworkNode,
  to: NetworkNode,
  nodes: readonly NetworkNode[],
  rules: Rules,
): Path {
  const servers = nodes.filter(({ links }) => links.some(({ relays }) => relays));
  const linksOf = (one: NetworkNode, other: NetworkNode): readonly RelayedLink[] => [
    ...directLinks(one, other),
    ...servers.flatMap((server) => relayedLinks(one, server, other)),
  ];
  const isOpen = (one: NetworkNode, other: NetworkNode): boolean =>
    linksOf(one, other).some(({ transports, relay }) => {
      const [sends, receives] = transports;
      return (
        (relay === undefined || !rules.withheldFrom(relay.node).includes(relay.transport)) &&
        !rules.withheldFrom(one.id).includes(sends) &&
        !rules.withheldFrom(other.id).includes(receives)
      );
    });
  const passes = rules.forwards;
  if (shortestPath(from, to, nodes, isOpen, passes) !== undefined) return { state: "open" };
  const isConnected = (one: NetworkNode, other: NetworkNode): boolean =>
    linksOf(one, other).length > 0;
  const closed = shortestPath(from, to, nodes, isConnected, passes);
  if (closed !== undefined) {
    const filter = [...closed, ...servers].flatMap((node) => rules.withheldFrom(node.id))[0];
    return { state: "filtered", ...(filter !== undefined && { filter }) };
  }
  const detour = shortestPath(from, to, nodes, isConnected, () => true);
  const bridge = detour?.slice(1, -1).find((node) => !passes(node));
  return bridge === undefined ? { state: "none" } : { state: "other-bridge", bridge };
}

/** The transports of `from` over which `to` receives its messages directly. */
export function transportsBetween(from: NetworkNode, to: NetworkNode): readonly string[] {
  return directLinks(from, to).map(({ transports }) => transports[0]);
}

/** Whether all peers of these nodes describe themselves, so that no unknown path can exist. */
export function isAllKnown(nodes: readonly NetworkNode[]): boolean {
  const links = nodes.flatMap((node) => node.links);
  const ids = new Set(links.map(({ id }) => id));
  return links.every(({ strangers = [], hears = [] }) => {
    return strangers.length === 0 && hears.every((id) => ids.has(id));
  });
}

/** The nodes on the shortest path, including `from` and `to`. A breadth-first search. */
function shortestPath(
  from: NetworkNode,
  to: NetworkNode,
  nodes: readonly NetworkNode[],
  connects: (one: NetworkNode, other: NetworkNode) => boolean,
  passes: (node: NetworkNode) => boolean,
): readonly NetworkNode[] | undefined {
  const before = new Map<NetworkNode, NetworkNode | undefined>([[from, undefined]]);
  // A Map iterates in insertion order, including the keys added meanwhile.
  for (const node of before.keys()) {
    if (node === to) return traceBack(node, before);
    if (node !== from && !passes(node)) continue;
    for (const next of nodes) {
      if (!before.has(next) && connects(node, next)) before.set(next, node);
    }
  }
  return undefined;
}

function traceBack(
  end: NetworkNode,
  before: ReadonlyMap<NetworkNode, NetworkNode | undefined>,
): readonly NetworkNode[] {
  const way: NetworkNode[] = [];
  for (let node: NetworkNode | undefined = end; node !== undefined; node = before.get(node)) {
    way.unshift(node);
  }
  return way;
}

interface DirectLink {
  /** The transport of the sender, and that of the receiver. */
  readonly transports: readonly [string, string];
}

interface RelayedLink extends DirectLink {
  /** The server in between, and its transport. */
  readonly relay?: { readonly node: string; readonly transport: string };
}

/** The links between two clients of `server`. It relays every type, whether it knows it or not. */
function relayedLinks(
  one: NetworkNode,
  server: NetworkNode,
  other: NetworkNode,
): readonly RelayedLink[] {
  return server.links.flatMap(({ id = "", hears = [], relays }, index) => {
    const sends = one.links.findIndex((link) => link.id !== undefined && hears.includes(link.id));
    const receives = other.links.findIndex((link) => link.hears?.includes(id));
    if (relays !== true || sends < 0 || receives < 0) return [];
    return {
      transports: [one.transports[sends] ?? "", other.transports[receives] ?? ""] as const,
      relay: { node: server.id, transport: server.transports[index] ?? "" },
    };
  });
}

/** A cache, because paths are searched between all senders and subscribers of a type. */
const linkCache = new WeakMap<NetworkNode, Map<NetworkNode, readonly DirectLink[]>>();

/** The transports over which `other` receives directly from `one`. */
function directLinks(one: NetworkNode, other: NetworkNode): readonly DirectLink[] {
  let ofOne = linkCache.get(one);
  if (ofOne === undefined)
    linkCache.set(one, (ofOne = new Map<NetworkNode, readonly DirectLink[]>()));
  let known = ofOne.get(other);
  if (known === undefined) ofOne.set(other, (known = findDirectLinks(one, other)));
  return known;
}

function findDirectLinks(one: NetworkNode, other: NetworkNode): readonly DirectLink[] {
  return other.links.flatMap((link, index) => {
    const receives = other.transports[index] ?? "";
    return one.links.flatMap(({ id, realm }, oneIndex) => {
      const sends = one.transports[oneIndex] ?? "";
      const isReceived =
        link.hears === undefined
          ? realm === link.realm && isSameNetwork(sends, receives)
          : id !== undefined && link.hears.includes(id);
      return isReceived ? { transports: [sends, receives] as const } : [];
    });
  });
}

/**
 * Schemes for which different addresses are different networks. That does not hold for the servers of
 * a NATS cluster, or for the name that a user gives to a custom transport.
 */
const addressedSchemes: ReadonlySet<string> = new Set(["multicast", "mqtt", "mqtts"]);

/**
 * Whether the users of two shared transports receive each other's messages, judging by the transports'
 * names.
 */
function isSameNetwork(one: string, other: string): boolean {
  const [[scheme, place], [otherScheme, otherPlace]] = [partsOf(one), partsOf(other)];
  // A program may give its transports any names.
  if (place === undefined || otherPlace === undefined) return true;
  return scheme === otherScheme && (place === otherPlace || !addressedSchemes.has(scheme));
}

function partsOf(transport: string): readonly [scheme: string, place: string | undefined] {
  const [url = ""] = transport.split("?", 1);
  const [scheme = "", place] = url.split("://", 2);
  return [scheme, place];
}
