/** Reports on the clients of servers, in place of the servers that subscribe for them. */
import type { NetworkType, TypeListener } from "../network.ts";
import type { Finding } from "./finding.ts";
import {
  type Follower,
  type FollowersDescription,
  followersOf,
  type RefusedValue,
} from "./followers.ts";
import { listed, type TopicSnapshot } from "./topic-snapshot.ts";

/** @param findingsAt Examines one listener. */
export function findingsOfReaders(
  snapshot: TopicSnapshot,
  findingsAt: (listener: TypeListener) => readonly Finding[],
): readonly Finding[] {
  const { topic, listeners, network } = snapshot;
  const servers = followersOf(network, topic);
  const plexuses = servers.flatMap((each) => each.plexuses);
  const hasReader = servers.length > 0 || listeners.some(({ schema }) => schema !== undefined);
  const omitted: Finding[] = [];
  const findings = listeners.flatMap((listener) => {
    const own = findingsAt(listener);
    const clients = clientsOf(listener.node, servers);
    const refusing = plexuses.find(({ node }) => node === listener.node);
    if (refusing !== undefined) {
      const others = own.filter((each) => !isUneventful(each) && !isAboutValues(each));
      return [refusalFinding(snapshot.name(listener.node), refusing.refusals, topic), ...others];
    }
    const isOmitted =
      isPrivateServer(listener, snapshot) || (hasReader && isRelay(listener, snapshot));
    if (isOmitted) omitted.push(...own);
    return [
      ...(isOmitted ? own.filter((each) => !isUneventful(each) && each.state !== "unseen") : own),
      ...clients.flatMap((client) => clientFindings(client, listener, own, snapshot)),
    ];
  });
  if (findings.length === 0 && omitted.length > 0)
    return [{ cause: "idle", state: "note", text: `No program follows ${topic}` }];
  // Without another verdict, it helps to know that the type has reached a server.
  const hasVerdict = findings.some((each) => each.state === "wrong" || showsArrival(each));
  return hasVerdict ? findings : [...findings, ...omitted.filter(showsArrival)];
}

function showsArrival({ cause }: Finding): boolean {
  return cause === "arrives" || cause === "idle";
}

function isUneventful(finding: Finding): boolean {
  return showsArrival(finding) || finding.cause === "too-early";
}

function isAboutValues({ cause }: Finding): boolean {
  return cause === "schema" || cause === "undecodable";
}

/** A server or a tool that subscribes to everything, or a store. Neither has a neuron of the type. */
function isRelay({ node, schema, answerTopic }: TypeListener, snapshot: TopicSnapshot): boolean {
  if (schema !== undefined || answerTopic !== undefined) return false;
  const isStore = snapshot.senders.some(
    (each) => each.node === node && each.isRaw && each.kept && each.kept.isDurable,
  );
  return isStore || (snapshot.patternsOf(node).includes(">") && hasServer(snapshot));
}

/** Without a server or a store, a program that subscribes to everything does so for itself. */
function hasServer({ network, topic, senders }: TopicSnapshot): boolean {
  return (
    followersOf(network, topic).length > 0 || senders.some(({ kept }) => kept && kept.isDurable)
  );
}

/** Such a server has the name of its only client. A client that publishes is a node without transports. */
function isPrivateServer({ node, schema }: TypeListener, snapshot: TopicSnapshot): boolean {
  const { nodes, network } = snapshot;
  const server = nodes.get(node);
  if (server === undefined || schema !== undefined) return false;
  if (!snapshot.patternsOf(node).includes(">")) return false;
  const hasPublisher = [...nodes.values()].some(
    ({ id, name, host, transports }) =>
      id !== node && name === server.name && host === server.host && transports.length === 0,
  );
  const hasFollower = ({ topic }: NetworkType): boolean =>
    clientsOf(node, followersOf(network, topic)).some(({ name }) => name === server.name);
  return hasPublisher || network.types.some(hasFollower);
}

function clientsOf(node: string, servers: readonly FollowersDescription[]): Follower[] {
  return servers
    .filter(({ server }) => server === node)
    .flatMap(({ followers }) => followers.flatMap(({ clients }) => clients));
}

function clientFindings(
  { name, refusals = [] }: Follower,
  { node }: TypeListener,
  atServer: readonly Finding[],
  snapshot: TopicSnapshot,
): Finding[] {
  const { topic } = snapshot;
  if (refusals.length > 0) return [refusalFinding(name, refusals, topic)];
  const server = snapshot.name(node);
  const evidence = server === name ? "it has a private server" : `it is a client of ${server}`;
  if (atServer.some(({ cause }) => cause === "arrives"))
    return [{ cause: "arrives", state: "ok", text: `${name} gets ${topic}`, evidence }];
  const isFailing = atServer.some(({ state }) => state === "wrong");
  const text = `${name} follows ${topic}${isFailing ? "" : ", and none is arriving now"}`;
  return [{ cause: isFailing ? "connection" : "idle", state: "note", text, evidence }];
}

function refusalFinding(name: string, refusals: readonly RefusedValue[], topic: string): Finding {
  const keys = listed(refusals.flatMap(({ key }) => (key === "" ? [] : JSON.stringify(key))));
  const change = "save a value that fits its type, for example with Change on the console's card";
  return {
    cause: "schema",
    state: "wrong",
    text: `${name} refuses the stored value of ${topic}${keys && ` for ${keys}`}`,
    evidence: refusals[0]?.reason,
    remedy: keys ? `${change}; if the key is mistyped or retired, delete it with Remove` : change,
  };
}
