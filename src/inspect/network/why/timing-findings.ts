/** Explains from send and arrival times why no message arrives, when no other cause is known. */
import type { Finding } from "./finding.ts";
import { isOnDemand, mayPause } from "./on-demand.ts";
import { transportsBetween } from "./paths.ts";
import { countOf, listed, type TopicSnapshot } from "./topic-snapshot.ts";
import { ageText, durationText, reportMs, type Timing, timingText } from "./traffic.ts";

/** A message, and the listener's report of it, take less time than this. */
const transitMs = 1_500;
/** A single missing message may only be late. */
const lostCountMin = 2;

/** For a listener that receives nothing from a sender now. */
export function silenceFinding(sender: string, node: string, snapshot: TopicSnapshot): Finding {
  return (
    waitingFinding(sender, node, snapshot) ??
    lossFinding(sender, node, snapshot) ??
    stoppedFinding(sender, snapshot) ??
    idleFinding(sender, node, snapshot)
  );
}

function waitingFinding(
  sender: string,
  node: string,
  snapshot: TopicSnapshot,
): Finding | undefined {
  const from = snapshot.name(sender);
  const awaitedCount = snapshot.waiting.get(sender) ?? 0;
  const listenerCount = new Set(snapshot.to).size;
  if (awaitedCount === 0) return undefined;
  if (awaitedCount <= listenerCount) {
    return blockedFinding(sender, node, snapshot, "waits for a receiver", "unseen", []);
  }
  return {
    cause: "nobody-listens",
    state: "wrong",
    text: `${from} waits for ${awaitedCount} receivers of ${snapshot.topic}, and has ${listenerCount}`,
    evidence: `only ${snapshot.namesWithVerb(snapshot.to, "listens", "listen")}`,
    remedy: "start the others, or give ready a lower number",
  };
}

/** Reports messages that were sent, but have not arrived. */
function lossFinding(sender: string, node: string, snapshot: TopicSnapshot): Finding | undefined {
  const [from, to] = [snapshot.traffic(sender), snapshot.traffic(node)];
  const { sent } = from;
  const { arrived } = to;
  const gapMs = arrived && sent ? arrived.ageMs - sent.ageMs : 0;
  const hasMissed = gapMs > transitMs && gapMs > (sent?.intervalMs ?? 0) / 2;
  // The listener's first sample may include a message that the sender reported later.
  const sentCount = from.sentBetween(to.startMs + reportMs, snapshot.nowMs);
  if (sentCount === 0 && !hasMissed) return undefined;
  const isShared = mayShare(sender, node, snapshot);
  if (isShared && to.isResponder) return undefined;
  const lostCount = from.sentBetween(to.startMs + reportMs, snapshot.nowMs - transitMs);
  const isProved = lostCount >= lostCountMin || gapMs > (sent?.overdueMs ?? Infinity);
  const facts = [
    ...(sentCount === 0 ? [] : [`${sentCount} sent in the last ${durationText(to.watchedMs)}`]),
    ...(arrived ? [`the last one arrived ${ageText(arrived.ageMs)}`] : []),
    ...(sent ? [timingText("the last one was sent", sent)] : []),
  ];
  const state = isProved && !isShared ? "wrong" : "unseen";
  return blockedFinding(sender, node, snapshot, `sends ${snapshot.topic}`, state, facts);
}

/**
 * Responders, and the members of a group or NATS consumer, each get only a part of the messages.
 * @returns True if the listener may be one of them, and another one got the last message.
 */
function mayShare(sender: string, node: string, snapshot: TopicSnapshot): boolean {
  const { transports = [] } = snapshot.nodes.get(node) ?? {};
  const hasGroups = transports.some((each) => /^(?:nats|mqtt)/.test(each));
  if (!hasGroups && !snapshot.traffic(node).isResponder) return false;
  const sentAgeMs = snapshot.traffic(sender).sent?.ageMs ?? 0;
  return snapshot.to.some((each) => {
    const { isReceiving, arrived } = snapshot.traffic(each);
    const hasLast = isReceiving || (arrived?.ageMs ?? Infinity) < sentAgeMs + transitMs;
    return each !== sender && each !== node && hasLast;
  });
}

function blockedFinding(
  sender: string,
  node: string,
  snapshot: TopicSnapshot,
  action: string,
  state: Finding["state"],
  facts: readonly string[],
): Finding {
  const [from, to] = [snapshot.nodes.get(sender), snapshot.nodes.get(node)];
  const isDirect = from && to && transportsBetween(from, to).length > 0;
  const bridges = [...snapshot.nodes.values()].flatMap((each) => {
    return !isDirect && snapshot.forwards(each) === "perhaps" ? each.name : [];
  });
  const failure = [sender, node].flatMap(
    (each) => snapshot.connectionTroubles(each).at(-1) ?? [],
  )[0];
  const path =
    bridges.length > 0
      ? `the patterns of ${listed(bridges)} are not known`
      : (failure?.message ?? "they are on the same network, as far as can be seen");
  return {
    cause: "connection",
    state,
    text: `${snapshot.name(sender)} ${action}, and nothing arrives at ${snapshot.name(node)}, which listens`,
    evidence: [...facts, path].join("; "),
    remedy:
      bridges.length > 0
        ? `check that ${listed(bridges)} calls adapt with a pattern that matches ${snapshot.topic}`
        : "a firewall may be between them: npx plexo doctor, on both machines, prints the commands that open the ports",
  };
}

/** Reports a sender that has paused for much longer than ever before. */
export function stoppedFinding(sender: string, snapshot: TopicSnapshot): Finding | undefined {
  const { sent, latest } = snapshot.traffic(sender);
  if (sent?.isOverdue !== true) return undefined;
  if (mayPause(snapshot.network, snapshot.topic, latest.sentCount, sent)) return undefined;
  const hasOther = snapshot.senders.some(({ node }) => !snapshot.traffic(node).sent?.isOverdue);
  const isServed = snapshot.to.some((node) => snapshot.traffic(node).isReceiving);
  return {
    cause: "sender-stopped",
    state: hasOther || isServed ? "note" : "wrong",
    text: `${snapshot.name(sender)} has stopped sending ${snapshot.topic}`,
    evidence: timingText("the last message was sent", sent),
    remedy: "it still runs: check whether its loop has ended, or what it awaits",
  };
}

function idleFinding(sender: string, node: string, snapshot: TopicSnapshot): Finding {
  const [from, to] = [snapshot.name(sender), snapshot.name(node)];
  const { sent } = snapshot.traffic(sender);
  const { arrived, latest, activity, watchedMs } = snapshot.traffic(node);
  if (snapshot.traffic(node).isResponder && mayShare(sender, node, snapshot)) {
    const text = `${to} gets no request of ${snapshot.topic} now; another responder got the last one`;
    const evidence = sent && timingText("the last request was sent", sent);
    return { cause: "idle", state: "note", text, evidence };
  }
  if (latest.deliveredCount === 0 && !activity.receivedCount) {
    return lateListenerFinding(sender, node, snapshot);
  }
  if (sent === undefined && arrived !== undefined) return arrivalFinding(node, arrived, snapshot);
  const text = `${to} has received ${snapshot.topic} before, and ${from} is not sending it now`;
  if (sent !== undefined) {
    const evidence = timingText("the last message was sent", sent);
    return { cause: "idle", state: "note", text, evidence };
  }
  const evidence = `nothing was sent in the last ${durationText(watchedMs)}, and the time of the last message is not reported`;
  return { cause: "idle", state: "unseen", text, evidence };
}

/** For a listener that has subscribed after the sender's last message. */
function lateListenerFinding(sender: string, node: string, snapshot: TopicSnapshot): Finding {
  const [from, to] = [snapshot.name(sender), snapshot.name(node)];
  const { sent, latest } = snapshot.traffic(sender);
  const times = sent ? [timingText("the last message was sent", sent)] : [];
  const listenerKept = snapshot.traffic(node).latest.kept;
  // A listener without a neuron, such as `plexo serve`, may get snapshots through a hidden plexus.
  if (latest.kept && listenerKept === undefined) {
    return {
      cause: "idle",
      state: "note",
      text: `${from} keeps ${snapshot.topic}, and has sent no update since ${to} subscribed`,
      evidence: [...times, "states, consoles and logs also get the earlier kept values"].join("; "),
    };
  }
  const firstStep = listenerKept ? "" : `give the neuron of ${to} the same keep option, then `;
  return {
    cause: "too-early",
    state: "unseen",
    text: `Nothing is wrong between ${from} and ${to}, and nothing has arrived`,
    evidence: [...times, "messages sent before the receiver subscribed are not delivered"].join(
      "; ",
    ),
    remedy: latest.kept
      ? `${firstStep}read the kept values with state(), or with react() and { kept: true }`
      : "send again; await ready() before the first message, or keep the last one: keep: true",
  };
}

/** Judges by the listener's timing, for a sender that does not report its own. */
export function arrivalFinding(node: string, arrived: Timing, snapshot: TopicSnapshot): Finding {
  const name = snapshot.name(node);
  const evidence = timingText("the last message arrived", arrived);
  const { network, topic } = snapshot;
  const { deliveredCount } = snapshot.traffic(node).latest;
  const isNormal = isOnDemand(network, topic) || mayPause(network, topic, deliveredCount, arrived);
  if (!arrived.isOverdue || isNormal) {
    const count = countOf(deliveredCount, "message", "messages");
    const text = `${name} has received ${count} of ${snapshot.topic}, and none is arriving now`;
    return { cause: "idle", state: "note", text, evidence };
  }
  return {
    cause: "sender-stopped",
    state: "wrong",
    text: `${snapshot.topic} has stopped arriving at ${name}`,
    evidence,
    remedy: "check that the sender still runs, sends and is connected",
  };
}
