/**
 * Reports what blocks the path from a sender to a listener: a filter, a bridge, or no connection.
 */
import { type NetworkNode, placesOf } from "../network.ts";
import type { Finding } from "./finding.ts";
import { isAllKnown, type Path, pathBetween } from "./paths.ts";
import { meshRemedy, shareMesh } from "./reach-findings.ts";
import { remedyOf } from "./sender-findings.ts";
import { listed, type TopicSnapshot } from "./topic-snapshot.ts";

/** Returns undefined if the path is open. */
export function pathFinding(
  sender: string,
  listener: string,
  snapshot: TopicSnapshot,
): Finding | undefined {
  const { topic, nodes } = snapshot;
  const [from, to] = [nodes.get(sender), nodes.get(listener)];
  if (from === undefined || to === undefined) return undefined;
  // A plexus without transports is nested in another, whose transports it does not describe.
  if (from.transports.length === 0 || to.transports.length === 0) return undefined;
  const path = pathBetween(from, to, [...nodes.values()], {
    forwards: (node) => snapshot.forwards(node) !== false,
    withheldFrom: (node) => snapshot.traffic(node).latest.withheldFrom,
  });
  const text = `${to.name} receives nothing from ${from.name}`;
  if ((path.state === "none" || path.state === "other-bridge") && shareMesh(from, to)) {
    const evidence = `${from.name} runs on ${from.host}, ${to.name} on ${to.host}`;
    const apart = `${text}: they cannot reach each other`;
    return { cause: "connection", state: "wrong", text: apart, evidence, remedy: meshRemedy };
  }
  switch (path.state) {
    case "open":
      return undefined;
    case "filtered":
      return {
        cause: "filter",
        state: "wrong",
        text: `${text}: a filter excludes ${topic}`,
        evidence: `of ${path.filter ?? "a transport between them"}`,
        remedy: "change relevant, ignored or codecs there",
      };
    case "other-bridge":
      return bridgeFinding(text, path, snapshot);
    case "none":
      return separationFinding(text, from, to, snapshot);
  }
}

function bridgeFinding(text: string, { bridge }: Path, snapshot: TopicSnapshot): Finding {
  const { topic } = snapshot;
  const patterns = snapshot.patternsOf(bridge?.id ?? "");
  const name = bridge?.name ?? "a program";
  if (bridge?.links.length === 1) {
    return {
      cause: "bridge",
      state: "wrong",
      text: `${text}: ${name} is between them with only one transport, so it forwards nothing`,
      evidence: `it has only ${listed(bridge.transports)}`,
      remedy: `give ${name} two ganglia, one to each of them, and call adapt("${topic}") there`,
    };
  }
  return {
    cause: "bridge",
    state: "wrong",
    text: `${text}: ${name} is between them, but does not forward ${topic}`,
    evidence:
      patterns.length === 0
        ? `${name} does not know the type`
        : `${name} forwards ${listed(patterns)}, which does not match`,
    remedy: `call adapt("${topic}") there, or with a pattern, such as adapt("${topic.split(".")[0]}.>")`,
  };
}

function separationFinding(
  text: string,
  from: NetworkNode,
  to: NetworkNode,
  snapshot: TopicSnapshot,
): Finding {
  const places = `${from.name} is at ${listed(placesOf(from))}, ${to.name} at ${listed(placesOf(to))}`;
  const failures = [from, to].flatMap(({ id, name }) => {
    const last = snapshot.connectionTroubles(id).at(-1);
    return last === undefined ? [] : `${name} reports: ${last.message}`;
  });
  const isTaken = [from, to].some(({ id }) => {
    return snapshot.connectionTroubles(id).at(-1)?.code === "address-in-use";
  });
  const isCertain = isAllKnown([...snapshot.nodes.values()]);
  const address = from.transports
    .map((each) => /^pubsub:\/\/(.+:\d+)$/.exec(each)?.[1])
    .find((each) => each !== undefined);
  const isSubscriber = to.transports.some((each) => each.startsWith("pubsub"));
  return {
    cause: "connection",
    state: isCertain ? "wrong" : "unseen",
    text: isCertain
      ? `${text}: they are not connected`
      : `${text}, unless through a program that does not describe itself`,
    evidence: [places, ...failures].join("; "),
    remedy: isTaken
      ? remedyOf("address-in-use")
      : address !== undefined && isSubscriber
        ? `name the sender's address in the receiver's URL: peers=${address}`
        : "let both use the same transport, or a program that joins their networks",
  };
}
