/** Ways: through which transports one program hears another, if necessary through others. */
import type { NetworkNode } from "../network.ts";

export interface Way {
  /** `other-bridge`: there is a way, but through a program that does not forward the type. */
  readonly state: "open" | "filtered" | "other-bridge" | "none";
  /** The transport whose filters close it. */
  readonly filter?: string;
  /** The program in between. */
  readonly bridge?: NetworkNode;
}

/** For one type: which transports of a node its filters close, and who forwards it. */
export interface Rules {
  withheldFrom(node: string): readonly string[];
  readonly forwards: (node: NetworkNode) => boolean;
}

/** Looks for a way from one node to another one. */
export function wayBetween(
  from: NetworkNode,
  to: NetworkNode,
  nodes: readonly NetworkNode[],
  rules: Rules,
): Way {
  const isOpen = (one: NetworkNode, other: NetworkNode): boolean =>
    hearing(one, other).some(({ transports }) => {
      const [sends, hears] = transports;
      return (
        !rules.withheldFrom(one.id).includes(sends) && !rules.withheldFrom(other.id).includes(hears)
      );
    });
  const passes = rules.forwards;
  if (find(from, to, nodes, isOpen, passes) !== undefined) return { state: "open" };
  const isThere = (one: NetworkNode, other: NetworkNode): boolean => hearing(one, other).length > 0;
  const closed = find(from, to, nodes, isThere, passes);
  if (closed !== undefined) {
    const filter = closed.flatMap((node) => rules.withheldFrom(node.id))[0];
    return { state: "filtered", ...(filter !== undefined && { filter }) };
  }
  const detour = find(from, to, nodes, isThere, () => true);
  const bridge = detour?.slice(1, -1).find((node) => !passes(node));
  return bridge === undefined ? { state: "none" } : { state: "other-bridge", bridge };
}

/** The transports of `from` by which `to` hears it, without others in between. */
export function transportsBetween(from: NetworkNode, to: NetworkNode): readonly string[] {
  return hearing(from, to).map(({ transports }) => transports[0]);
}

/** Whether all programs connected to these describe themselves, so that no other way is possible. */
export function isAllKnown(nodes: readonly NetworkNode[]): boolean {
  const links = nodes.flatMap((node) => node.links);
  const ids = new Set(links.map(({ id }) => id));
  return links.every(({ strangers = [], hears = [] }) => {
    return strangers.length === 0 && hears.every((id) => ids.has(id));
  });
}

/** The nodes on the shortest way, both ends included. */
function find(
  from: NetworkNode,
  to: NetworkNode,
  nodes: readonly NetworkNode[],
  connects: (one: NetworkNode, other: NetworkNode) => boolean,
  passes: (node: NetworkNode) => boolean,
): readonly NetworkNode[] | undefined {
  const before = new Map<NetworkNode, NetworkNode | undefined>([[from, undefined]]);
  // A Map is iterated over in the order of its keys, those added meanwhile included.
  for (const node of before.keys()) {
    if (node === to) return backFrom(node, before);
    if (node !== from && !passes(node)) continue;
    for (const next of nodes) {
      if (!before.has(next) && connects(node, next)) before.set(next, node);
    }
  }
  return undefined;
}

function backFrom(
  end: NetworkNode,
  before: ReadonlyMap<NetworkNode, NetworkNode | undefined>,
): readonly NetworkNode[] {
  const way: NetworkNode[] = [];
  for (let node: NetworkNode | undefined = end; node !== undefined; node = before.get(node)) {
    way.unshift(node);
  }
  return way;
}

interface Hearing {
  /** Of the one that is heard, and of the one that hears. */
  readonly transports: readonly [string, string];
}

/** What was found before: ways are searched between all senders and listeners of a type. */
const found = new WeakMap<NetworkNode, Map<NetworkNode, readonly Hearing[]>>();

/** The transports by which `other` hears `one`. */
function hearing(one: NetworkNode, other: NetworkNode): readonly Hearing[] {
  let ofOne = found.get(one);
  if (ofOne === undefined) found.set(one, (ofOne = new Map<NetworkNode, readonly Hearing[]>()));
  let known = ofOne.get(other);
  if (known === undefined) ofOne.set(other, (known = findHearing(one, other)));
  return known;
}

function findHearing(one: NetworkNode, other: NetworkNode): readonly Hearing[] {
  return other.links.flatMap((link, index) => {
    const hears = other.transports[index] ?? "";
    return one.links.flatMap(({ id, realm }, oneIndex) => {
      const sends = one.transports[oneIndex] ?? "";
      const isHeard =
        link.hears === undefined
          ? realm === link.realm && isSameNetwork(sends, hears)
          : id !== undefined && link.hears.includes(id);
      return isHeard ? { transports: [sends, hears] as const } : [];
    });
  });
}

/** Whether all users of these hear each other, judging by their names. */
function isSameNetwork(one: string, other: string): boolean {
  const [[scheme, place], [otherScheme, otherPlace]] = [partsOf(one), partsOf(other)];
  // A program may give its transports any names.
  if (place === undefined || otherPlace === undefined) return true;
  // The servers of a NATS cluster have several addresses.
  return scheme === otherScheme && (scheme !== "multicast" || place === otherPlace);
}

function partsOf(transport: string): readonly [scheme: string, place: string | undefined] {
  const [url = ""] = transport.split("?", 1);
  const [scheme = "", place] = url.split("://", 2);
  return [scheme, place];
}
