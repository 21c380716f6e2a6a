/**
 * Names a publisher whose messages wait on their way. Programs do not report their send queues, so
 * the counters of both sides show the delay, and an incident of the publisher shows its cause.
 */
import type { Trouble } from "../network.ts";
import type { Finding } from "./finding.ts";
import { isOnDemand } from "./on-demand.ts";
import { transportsBetween } from "./paths.ts";
import { ageOf, isRecent, type TopicSnapshot } from "./topic-snapshot.ts";
import { ageText, type Rates } from "./traffic.ts";

/** The delay grows if a subscriber receives less than this share of the publisher's rate. */
const shareMin = 0.8;
/** Shorter or sparser samples cannot tell a growing delay from a burst, or from rounding. */
const observedMin = { spanMs: 2_000, count: 12 } as const;
/** The two counters are sampled at different times, so they may differ by this much traffic. */
const skewSeconds = 1.5;

/** These drops, too, make a subscriber receive less than was sent. */
const drops = ["lost", "queue-full", "timed-out", "unsendable"];

export const slowLinkRemedy =
  "if the subscriber's handler is slow, give it a policy that drops; if its link is slow, await transmit, or send less";

/** A publisher, and a subscriber that should receive all of its messages. */
interface Path {
  readonly sender: string;
  readonly listener: string;
  readonly isMulticast: boolean;
  readonly sent: Rates;
  readonly received: Rates;
}

export function delayFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const paths = pathsOf(snapshot);
  return snapshot.senders.flatMap(({ node: sender }) => {
    const own = paths.filter((each) => each.sender === sender);
    const incident = snapshot.troubles.findLast((each) => {
      return each.node === sender && isMulticastDelay(each);
    });
    const [first, ...others] = own.filter(isDelayGrowing);
    if (first !== undefined) return growingFinding([first, ...others], incident, snapshot) ?? [];
    if (incident === undefined || own.some((each) => hasCaughtUp(each, snapshot))) return [];
    return snapshot.traffic(sender).isSending ? reportedFinding(incident, snapshot) : [];
  });
}

/** Whether a longer observation may show a growing delay. */
export function mayFallBehind(snapshot: TopicSnapshot): boolean {
  return pathsOf(snapshot).some(({ sent, received }) => received.mean < sent.mean * shareMin);
}

/** Whether this is the incident that a multicast publisher reports once for a type that is late. */
export function isMulticastDelay({ what, ganglion = "" }: Trouble): boolean {
  return (what === "slow-handler" || what === "slow-subscriber") && isMulticastName(ganglion);
}

function isMulticastName(transport: string): boolean {
  return transport.startsWith("multicast");
}

function pathsOf(snapshot: TopicSnapshot): readonly Path[] {
  // Requests and replies go to only one of the listeners.
  if (isOnDemand(snapshot.network, snapshot.topic)) return [];
  return snapshot.senders.flatMap(({ node: sender }) =>
    snapshot.to.flatMap((listener) => pathOf(sender, listener, snapshot) ?? []),
  );
}

function pathOf(sender: string, listener: string, snapshot: TopicSnapshot): Path | undefined {
  const [from, to] = [snapshot.nodes.get(sender), snapshot.nodes.get(listener)];
  if (from === undefined || to === undefined || from === to) return undefined;
  // A slow handler has findings of its own.
  if (snapshot.traffic(listener).latest.waitingCount > 0) return undefined;
  const transports = transportsBetween(from, to);
  // A broker may share the messages among a group.
  if (transports.length === 0 || transports.some((each) => /^(?:nats|mqtt)/.test(each)))
    return undefined;
  const hasDrops = snapshot.troubles.some((each) => {
    const isOnPath = (each.node === sender || each.node === listener) && !each.isAtReactant;
    return isOnPath && drops.includes(each.what) && isRecent(each);
  });
  const sent = snapshot.traffic(sender).rates(({ sentCount }) => sentCount);
  const received = snapshot.traffic(listener).rates(({ activity }) => activity?.receivedCount);
  if (hasDrops || sent === undefined || received === undefined) return undefined;
  return { sender, listener, isMulticast: transports.some(isMulticastName), sent, received };
}

/** A burst raises the publisher's rate in only one half of the observation. */
function isDelayGrowing({ sent, received }: Path): boolean {
  if (Math.min(sent.spanMs, received.spanMs) < observedMin.spanMs) return false;
  if (sent.count < observedMin.count || received.count === 0) return false;
  return received.mean < sent.sustained * shareMin;
}

/** A subscriber that has started after the publisher cannot prove this. */
function hasCaughtUp({ sender, listener, sent }: Path, snapshot: TopicSnapshot): boolean {
  const { sentCount } = snapshot.traffic(sender).latest;
  const { receivedCount = 0 } = snapshot.traffic(listener).activity;
  return sentCount - receivedCount <= sent.mean * skewSeconds;
}

/** @returns Undefined if the publisher has named the slow subscriber, which is another finding. */
function growingFinding(
  paths: readonly [Path, ...Path[]],
  incident: Trouble | undefined,
  snapshot: TopicSnapshot,
): Finding | undefined {
  const [{ sender, listener, isMulticast, sent, received }] = paths;
  const isNamed = snapshot.troubles.some((each) => {
    return each.what === "slow-subscriber" && each.peerNode === listener && isRecent(each);
  });
  if (isNamed) return undefined;
  const rates = `it sends ${rateText(sent)} messages a second, and ${snapshot.name(listener)} receives ${rateText(received)}`;
  const listeners = snapshot.names(paths.map((each) => each.listener));
  return {
    cause: "queue",
    state: "note",
    text: `${snapshot.name(sender)} is behind with ${snapshot.topic}, which reaches ${listeners} later and later`,
    evidence: isMulticast && incident ? `${rates}; ${causeText(incident)}` : rates,
    remedy: isMulticast ? multicastRemedy(incident) : slowLinkRemedy,
  };
}

/** For a delay that does not grow: the send queue may be full, or empty again. */
function reportedFinding(incident: Trouble, snapshot: TopicSnapshot): Finding {
  const name = snapshot.name(incident.node);
  const isNew = isRecent(incident);
  return {
    cause: "queue",
    state: isNew ? "note" : "unseen",
    text: `${name} ${isNew ? "has fallen" : "may still be"} behind with ${snapshot.topic}`,
    evidence: causeText(incident),
    remedy: multicastRemedy(incident),
  };
}

function causeText(incident: Trouble): string {
  const cause =
    incident.remote === undefined
      ? "its event loop was too busy to send"
      : `the receiver at ${incident.remote} lowered the rate for all`;
  return `it reported ${ageText(ageOf(incident))} that ${cause}`;
}

function multicastRemedy(incident: Trouble | undefined): string {
  if (incident === undefined) return "send less, raise bitsPerSecond, or use mesh://";
  return incident.remote === undefined
    ? "move its synchronous work to a worker thread, or use mesh://"
    : `stop the receiver at ${incident.remote}, or send less`;
}

function rateText({ mean }: Rates): string {
  return Number(mean.toPrecision(2)).toLocaleString("en");
}
