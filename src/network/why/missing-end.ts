/** Explains a type that has no sender, or no receiver. */
import type { NetworkNode } from "../network.ts";
import { connectionFindings, sendingTrouble } from "./end-troubles.ts";
import type { End, Finding } from "./finding.ts";
import { completedNames, likeNamesake, lonelyNamesake } from "./namesakes.ts";
import { nearPatterns } from "./patterns.ts";
import { countOf, isRecent, listed, type Picture } from "./picture.ts";
import { arrivalFinding } from "./timing.ts";
import { isAllKnown, transportsBetween } from "./ways.ts";

/** Until the longest pause is known, a sender counts as missing after this many intervals. */
const lateIntervalCount = 20;

/** @param arrivals The findings at the listeners. */
export function missingEnd(
  end: End,
  picture: Picture,
  arrivals: readonly Finding[],
): readonly Finding[] {
  const { to, listeners } = picture;
  // Messages that arrive come from a program that does not describe itself, or runs only briefly.
  const timings = to.flatMap((node) => {
    const { arrived, isReceiving } = picture.traffic(node);
    return arrived === undefined || isReceiving ? [] : { node, arrived };
  });
  const found = [
    ...arrivals,
    ...timings.map((each) => arrivalFinding(each.node, each.arrived, picture)),
  ];
  const isOnTime = timings.some(({ arrived: { ageMs, intervalMs = 0, overdueMs } }) => {
    return intervalMs > 0 && ageMs <= (overdueMs ?? lateIntervalCount * intervalMs);
  });
  if (isOnTime || to.some((node) => picture.traffic(node).isReceiving)) return found;
  const hasServed = listeners.some(({ deliveredCount }) => deliveredCount > 0);
  const similar = hasServed ? undefined : lonelyNamesake(end, picture);
  if (similar?.state === "wrong") return [similar];
  const like = similar ?? likeNamesake(end, picture);
  if (like?.state === "wrong") return [like];
  const near = end === "receiver" ? nearPatterns(picture) : completedNames(picture);
  if (near.some(({ state }) => state === "wrong")) return near;
  // A problem at the side that is present may be why the other side is not visible.
  const troubles = [
    ...arrivals,
    ...picture.from.flatMap((each) => sendingTrouble(each, undefined, picture) ?? []),
    ...connectionFindings(picture, end),
  ];
  return [
    ...(end === "sender" ? receiveOnlyFindings(picture) : unknownReceiverFindings(picture)),
    ...troubles,
    absenceFinding(end, picture, troubles.length > 0),
    ...found.slice(arrivals.length),
    ...(like === undefined ? [] : [like]),
    ...near,
    ...hiddenPeerFindings(end, picture),
    {
      cause: "elsewhere",
      state: "unseen",
      text: `If the ${end} runs, it has another URL, port or key, is behind a firewall, or is stopped`,
      remedy: `compare the URL of the ${end} with the one used here; npx plexo doctor there shows the rest`,
    },
    ...(hasHiddenUsers(picture) ? [hiddenClientFinding(end, picture.topic)] : []),
  ];
}

/** On NATS and on custom transports, clients can take part without describing themselves. */
function hasHiddenUsers({ nodes }: Picture): boolean {
  return [...nodes.values()].some(({ links, transports }) => {
    return links.some(({ hears }, index) => {
      return hears === undefined && transports[index]?.startsWith("multicast") !== true;
    });
  });
}

function hiddenClientFinding(missing: End, topic: string): Finding {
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

/** @param hasReason Whether another finding explains why the missing side is not visible. */
function absenceFinding(missing: End, picture: Picture, hasReason: boolean): Finding {
  const { nodes, listeners } = picture;
  const who = nodes.size === 0 ? "No program was found, so none" : "None of the programs found";
  const bridges = missing === "receiver" ? bridgesOf(picture) : [];
  const forwarding = bridges.flatMap((each) => (picture.forwards(each) === true ? each.id : []));
  const behind =
    forwarding.length === 0
      ? []
      : [`${picture.who(forwarding, "forwards", "forward")} it, but no listener is behind`];
  const arrived = listeners.flatMap(({ node, deliveredCount }) => {
    const count = countOf(deliveredCount, "message", "messages");
    return deliveredCount === 0 ? [] : `${picture.name(node)} has received ${count} before`;
  });
  const names = nodes.size === 0 ? [] : [`programs found: ${picture.names([...nodes.keys()])}`];
  const isUnsure =
    hasReason ||
    nodes.size === 0 ||
    hasHiddenUsers(picture) ||
    [...nodes.values()].some(({ links }) => links.some(({ isFiltered }) => isFiltered)) ||
    (arrived.length > 0 && !isAllKnown([...nodes.values()])) ||
    // plexo 0.2 does not count the receivers of what it forwards.
    bridges.some(({ id }) => picture.traffic(id).isLegacy) ||
    nodesWithUnknownReceivers(picture).length > 0;
  return {
    cause: missing === "sender" ? "nobody-sends" : "nobody-listens",
    state: isUnsure ? "unseen" : "wrong",
    text: `${who} ${missing === "sender" ? "has sent" : "listens to"} ${picture.topic}`,
    evidence:
      [...presentSideText(missing, picture), ...behind, ...arrived, ...names].join("; ") ||
      undefined,
    remedy: `start the ${missing}${arrived.length > 0 ? " again, or resume it if it is paused" : ""}`,
  };
}

/** Describes the programs on the side that is present, if there are any. */
function presentSideText(missing: End, picture: Picture): readonly string[] {
  const { from, to, senders } = picture;
  if (missing === "sender") {
    const isRequest = to.every((node) => picture.traffic(node).isResponder);
    const who = isRequest
      ? picture.who(to, "responds", "respond")
      : picture.who(to, "listens", "listen");
    return to.length === 0 ? [] : [`${who} to it`];
  }
  const isTrying = senders.length === 0;
  const sends = isTrying
    ? picture.who(from, "wants to send", "want to send")
    : picture.who(from, "sends", "send");
  return [`${sends} it`];
}

/** Programs that transmit the type, but whose transports cannot send. */
function receiveOnlyFindings(picture: Picture): readonly Finding[] {
  const { topic, nodes, troubles } = picture;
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
function bridgesOf(picture: Picture): readonly NetworkNode[] {
  const { nodes, senders } = picture;
  const bridges = [...nodes.values()].filter((each) => picture.forwards(each) !== false);
  const reached = new Set(senders.flatMap(({ node }) => nodes.get(node) ?? []));
  // Iterating a Set also visits the members that are added during the loop.
  for (const from of reached) {
    for (const to of bridges) if (transportsBetween(from, to).length > 0) reached.add(to);
  }
  return [...reached].filter(({ id }) => !picture.from.includes(id));
}

/** The senders and bridges that count more receivers than are known. */
function nodesWithUnknownReceivers(picture: Picture): readonly string[] {
  const { senders, listeners, nodes } = picture;
  if (listeners.length > 0) return [];
  const ids = new Set([...nodes.values()].flatMap(({ links }) => links.map(({ id }) => id)));
  const bridges = [...nodes.values()].filter((each) => picture.forwards(each) !== false);
  const sources = [...senders.flatMap(({ node }) => nodes.get(node) ?? []), ...bridgesOf(picture)];
  return sources.flatMap((from) => {
    const isPair = (transport: string | undefined): boolean =>
      transport?.startsWith("pair") === true;
    // The peer of a pair counts as a receiver of everything.
    const pairs = from.links.filter(({ hears = [] }, index) => {
      return isPair(from.transports[index]) && hears.some((id) => ids.has(id));
    });
    const subscribed = bridges.flatMap((to) => {
      return to === from ? [] : transportsBetween(from, to).filter((each) => !isPair(each));
    });
    const { receiverCount = 0 } = picture.traffic(from.id).latest;
    return receiverCount > pairs.length + subscribed.length ? from.id : [];
  });
}

/** Reports receivers that a sender counts, but that do not describe themselves. */
function unknownReceiverFindings(picture: Picture): readonly Finding[] {
  const sources = nodesWithUnknownReceivers(picture);
  const [first] = sources;
  if (first === undefined) return [];
  const { receiverCount = 0 } = picture.traffic(first).latest;
  return [
    {
      cause: "no-answer",
      state: "unseen",
      text: `An unidentified program receives ${picture.topic} from ${picture.names(sources)}`,
      evidence: `${picture.name(first)} has ${countOf(receiverCount, "receiver", "receivers")}`,
      remedy:
        "it may be stopped (Ctrl-Z, a debugger, an endless loop), be hidden, or have plexo 0.1",
    },
  ];
}

/** Reports programs that may be the missing side, but do not describe themselves. */
function hiddenPeerFindings(missing: End, { topic, nodes }: Picture): readonly Finding[] {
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
