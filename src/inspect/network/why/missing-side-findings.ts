/** Explains a type that has no sender, or no receiver. */
import type { NetworkNode } from "../network.ts";
import type { Finding, Side } from "./finding.ts";
import { isOnDemand } from "./on-demand.ts";
import { isAllKnown, transportsBetween } from "./paths.ts";
import { nearPatterns } from "./pattern-findings.ts";
import { multicastRemedy, reachFindings } from "./reach-findings.ts";
import { connectionFindings, senderFinding } from "./sender-findings.ts";
import {
  partialNameFindings,
  similarTopicFinding,
  unpairedSimilarFinding,
} from "./similar-topic-findings.ts";
import { arrivalFinding } from "./timing-findings.ts";
import { countOf, isRecent, listed, type TopicSnapshot } from "./topic-snapshot.ts";

/** Until the longest pause is known, a sender counts as missing after this many intervals. */
const lateIntervalCount = 20;

/** @param arrivals The findings at the listeners. */
export function missingSideFindings(
  end: Side,
  snapshot: TopicSnapshot,
  arrivals: readonly Finding[],
): readonly Finding[] {
  const { to, listeners } = snapshot;
  // Messages that arrive come from a program that does not describe itself, or runs only briefly.
  const timings = to.flatMap((node) => {
    const { arrived, isReceiving } = snapshot.traffic(node);
    return arrived === undefined || isReceiving ? [] : { node, arrived };
  });
  const found = [
    ...arrivals,
    ...timings.map((each) => arrivalFinding(each.node, each.arrived, snapshot)),
  ];
  const isOnTime = timings.some(({ arrived: { ageMs, intervalMs = 0, overdueMs } }) => {
    return intervalMs > 0 && ageMs <= (overdueMs ?? lateIntervalCount * intervalMs);
  });
  if (isOnTime || to.some((node) => snapshot.traffic(node).isReceiving)) return found;
  const hasServed = listeners.some(({ deliveredCount }) => deliveredCount > 0);
  const similar = hasServed ? undefined : unpairedSimilarFinding(end, snapshot);
  if (similar?.state === "wrong") return [similar];
  const isIdle = end === "sender" && to.length > 0 && isOnDemand(snapshot.network, snapshot.topic);
  const like =
    similar ?? similarTopicFinding(end, snapshot, end === "sender" && !hasServed && !isIdle);
  if (like?.state === "wrong") return [like];
  const near = end === "receiver" ? nearPatterns(snapshot) : partialNameFindings(snapshot);
  if (near.some(({ state }) => state === "wrong")) return near;
  // A problem at the side that is present may be why the other side is not visible.
  const troubles = [
    ...arrivals,
    ...snapshot.from.flatMap((each) => senderFinding(each, undefined, snapshot) ?? []),
    ...connectionFindings(snapshot, end),
    ...reachFindings(end, snapshot),
  ];
  const bridges = end === "sender" ? mqttBridgeFindings(snapshot) : [];
  if (bridges.some(({ state }) => state === "wrong")) return bridges;
  const usesMulticast = [...snapshot.nodes.values()].some(({ transports }) =>
    transports.some((each) => /^multicast:.*interface=(?!lo0?$|Loopback)/.test(each)),
  );
  return [
    ...(end === "sender" ? receiveOnlyFindings(snapshot) : unknownReceiverFindings(snapshot)),
    ...troubles,
    ...bridges,
    isIdle ? readyFinding(snapshot) : absenceFinding(end, snapshot, troubles.length > 0),
    ...found.slice(arrivals.length),
    ...(like === undefined ? [] : [like]),
    ...near,
    ...hiddenPeerFindings(end, snapshot),
    {
      cause: "elsewhere",
      state: "unseen",
      text: `If the ${end} runs, it has another URL, port or key, is behind a firewall, or is stopped`,
      remedy: `compare the URL of the ${end} with the one used here; npx plexo doctor checks a machine, and prints the commands that open its firewall${usesMulticast ? `; ${multicastRemedy}` : ""}`,
    },
    ...(hasHiddenUsers(snapshot) ? [hiddenClientFinding(end, snapshot.topic)] : []),
  ];
}

/** Bridges that would not forward the type from a plain MQTT client. `>` does not suffice for that. */
function mqttBridgeFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const { topic, nodes, to, troubles } = snapshot;
  return [...nodes.values()].flatMap((bridge) => {
    const { id, name, transports } = bridge;
    const broker = transports.find((each) => /^mqtts?:/.test(each));
    if (broker === undefined || transports.length < 2 || to.includes(id)) return [];
    const hasIgnored = troubles.some(({ node, what }) => node === id && what === "unclaimed");
    const areOnBroker = to.every((node) => nodes.get(node)?.transports.includes(broker));
    if (areOnBroker || (snapshot.forwards(bridge) === true && !hasIgnored)) return [];
    return {
      cause: "bridge",
      state: hasIgnored ? "wrong" : "unseen",
      text: hasIgnored
        ? `${name} does not forward the messages of a plain MQTT client of ${broker}`
        : `If the sender is a client of ${broker}, ${name} does not forward its messages`,
      remedy: `add --topic "${topic}" to plexo bridge, or call adapt for the type in your own bridge`,
    };
  });
}

/** On NATS and on custom transports, clients can take part without describing themselves. */
function hasHiddenUsers({ nodes }: TopicSnapshot): boolean {
  return [...nodes.values()].some(({ links, transports }) => {
    return links.some(({ hears }, index) => {
      return hears === undefined && transports[index]?.startsWith("multicast") !== true;
    });
  });
}

function hiddenClientFinding(missing: Side, topic: string): Finding {
  return {
    cause: "stranger",
    state: "unseen",
    text: `The ${missing} may be a program without plexo, or one that is not permitted to describe itself`,
    remedy:
      missing === "sender"
        ? `npx plexo echo ${topic} shows whether it sends`
        : "permit its user to publish and subscribe to $plexo.>",
  };
}

function readyFinding(snapshot: TopicSnapshot): Finding {
  const text = `${snapshot.namesWithVerb(snapshot.to, "is", "are")} ready for ${snapshot.topic}`;
  const evidence = "it is sent only on demand, and no running program has sent it";
  return { cause: "nobody-sends", state: "note", text, evidence };
}

/** @param hasReason Whether another finding explains why the missing side is not visible. */
function absenceFinding(missing: Side, snapshot: TopicSnapshot, hasReason: boolean): Finding {
  const { nodes, listeners } = snapshot;
  const who = nodes.size === 0 ? "No program was found, so none" : "None of the programs found";
  const bridges = missing === "receiver" ? bridgesOf(snapshot) : [];
  const forwarding = bridges.flatMap((each) => (snapshot.forwards(each) === true ? each.id : []));
  const behind =
    forwarding.length === 0
      ? []
      : [
          `${snapshot.namesWithVerb(forwarding, "forwards", "forward")} it, but no listener is behind`,
        ];
  const arrived = listeners.flatMap(({ node, deliveredCount }) => {
    const count = countOf(deliveredCount, "message", "messages");
    return deliveredCount === 0 ? [] : `${snapshot.name(node)} has received ${count} before`;
  });
  const names = nodes.size === 0 ? [] : [`programs found: ${snapshot.names([...nodes.keys()])}`];
  const keptRemedy =
    missing === "receiver" && snapshot.senders.some(({ kept }) => kept && kept.keyCount > 0)
      ? "; to read the kept values, use plexus.state or plexo echo --kept"
      : "";
  const isUnsure =
    hasReason ||
    nodes.size === 0 ||
    hasHiddenUsers(snapshot) ||
    [...nodes.values()].some(({ links }) => links.some(({ isFiltered }) => isFiltered)) ||
    (arrived.length > 0 && !isAllKnown([...nodes.values()])) ||
    nodesWithUnknownReceivers(snapshot).length > 0;
  return {
    cause: missing === "sender" ? "nobody-sends" : "nobody-listens",
    state: isUnsure ? "unseen" : "wrong",
    text: `${who} ${missing === "sender" ? "has sent" : "listens to"} ${snapshot.topic}`,
    evidence:
      [...presentSideText(missing, snapshot), ...behind, ...arrived, ...names].join("; ") ||
      undefined,
    remedy: `start the ${missing}${arrived.length > 0 ? " again, or resume it if it is paused" : ""}${keptRemedy}`,
  };
}

/** Describes the programs on the side that is present, if there are any. */
function presentSideText(missing: Side, snapshot: TopicSnapshot): readonly string[] {
  const { from, to, senders } = snapshot;
  if (missing === "sender") {
    const isRequest = to.every((node) => snapshot.traffic(node).isResponder);
    const who = isRequest
      ? snapshot.namesWithVerb(to, "responds", "respond")
      : snapshot.namesWithVerb(to, "listens", "listen");
    return to.length === 0 ? [] : [`${who} to it`];
  }
  const isTrying = senders.length === 0;
  const sends = isTrying
    ? snapshot.namesWithVerb(from, "wants to send", "want to send")
    : snapshot.namesWithVerb(from, "sends", "send");
  return [`${sends} it`];
}

/** Programs that transmit the type, but whose transports cannot send. */
function receiveOnlyFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const { topic, nodes, troubles } = snapshot;
  return troubles.filter(isRecent).flatMap(({ what, node }) => {
    const { name, links = [], transports = [] } = nodes.get(node) ?? {};
    const isReceiveOnly =
      links.length > 0 && links.every(({ onlyListens }) => onlyListens === true);
    if (what !== "unclaimed" || name === undefined || !isReceiveOnly) return [];
    return {
      cause: "not-sent",
      state: "wrong",
      text: `${name} has ${topic} to send, but can only listen`,
      evidence: `its transports send nothing: ${listed(transports)}`,
      remedy: "give it an address to publish at: pubsub://HOST:PORT?peers=…",
    };
  });
}

/** Returns the bridges that receive the type from its senders, directly or through each other. */
function bridgesOf(snapshot: TopicSnapshot): readonly NetworkNode[] {
  const { nodes, senders } = snapshot;
  const bridges = [...nodes.values()].filter((each) => snapshot.forwards(each) !== false);
  const reached = new Set(senders.flatMap(({ node }) => nodes.get(node) ?? []));
  // Iterating a Set also visits the members that are added during the loop.
  for (const from of reached) {
    for (const to of bridges) if (transportsBetween(from, to).length > 0) reached.add(to);
  }
  return [...reached].filter(({ id }) => !snapshot.from.includes(id));
}

/** The senders and bridges that count more receivers than are known. */
function nodesWithUnknownReceivers(snapshot: TopicSnapshot): readonly string[] {
  const { senders, listeners, nodes } = snapshot;
  if (listeners.length > 0) return [];
  const ids = new Set([...nodes.values()].flatMap(({ links }) => links.map(({ id }) => id)));
  const bridges = [...nodes.values()].filter((each) => snapshot.forwards(each) !== false);
  const sources = [...senders.flatMap(({ node }) => nodes.get(node) ?? []), ...bridgesOf(snapshot)];
  const servers = new Set(
    [...nodes.values()].flatMap(({ links }) =>
      links.flatMap(({ id, relays }) => (relays ? id : [])),
    ),
  );
  return sources.flatMap((from) => {
    // The peer of a pair, and the server of a WebSocket client, count as receivers of everything.
    const pairs = from.transports.filter((transport, index) => {
      const takers = transport.startsWith("pair") ? ids : servers;
      return from.links[index]?.hears?.some((id) => takers.has(id));
    });
    const subscribed = bridges.flatMap((to) => {
      return to === from ? [] : transportsBetween(from, to).filter((each) => !pairs.includes(each));
    });
    const { receiverCount = 0 } = snapshot.traffic(from.id).latest;
    return receiverCount > pairs.length + subscribed.length ? from.id : [];
  });
}

/** Reports receivers that a sender counts, but that do not describe themselves. */
function unknownReceiverFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const sources = nodesWithUnknownReceivers(snapshot);
  const [first] = sources;
  if (first === undefined) return [];
  const { receiverCount = 0 } = snapshot.traffic(first).latest;
  return [
    {
      cause: "no-answer",
      state: "unseen",
      text: `An unidentified program receives ${snapshot.topic} from ${snapshot.names(sources)}`,
      evidence: `${snapshot.name(first)} has ${countOf(receiverCount, "receiver", "receivers")}`,
      remedy:
        "it may be stopped (Ctrl-Z, a debugger, an endless loop), be hidden, or not describe itself",
    },
  ];
}

/** Reports programs that may be the missing side, but do not describe themselves. */
function hiddenPeerFindings(missing: Side, { topic, nodes }: TopicSnapshot): readonly Finding[] {
  return [...nodes.values()].flatMap(({ name, links, transports }) => {
    const findings: Finding[] = [];
    const strangers = links.flatMap((link) => link.strangers ?? []);
    if (strangers.length > 0) {
      findings.push({
        cause: "stranger",
        state: "unseen",
        text: `${name} is connected to ${listed(strangers)}, which does not describe itself and may be the ${missing}`,
        remedy:
          missing === "sender"
            ? `npx plexo echo ${topic} shows whether it sends`
            : "check that program, or update plexo there",
      });
    }
    const filtered = transports.filter((_, index) => links[index]?.isFiltered === true);
    if (filtered.length > 0) {
      findings.push({
        cause: "filter",
        state: "unseen",
        text: `${name} has filters on ${listed(filtered)}, and does not say what they exclude`,
        remedy: `check relevant, ignored and codecs there: do they admit ${topic}?`,
      });
    }
    return findings;
  });
}
