/** Explains from send and arrival times why no message arrives, when no other cause is known. */
import type { Finding } from "./finding.ts";
import { countOf, listed, type Picture } from "./picture.ts";
import { ageText, durationText, reportMs, type Timing, timingText } from "./traffic.ts";
import { transportsBetween } from "./ways.ts";

/** A message, and the listener's report of it, take less time than this. */
const transitMs = 1_500;
/** A single missing message may only be late. */
const lostCountMin = 2;

/** For a listener that receives nothing from a sender now. */
export function silenceFinding(sender: string, node: string, picture: Picture): Finding {
  return (
    waitingFinding(sender, node, picture) ??
    lossFinding(sender, node, picture) ??
    stoppedFinding(sender, picture) ??
    idleFinding(sender, node, picture)
  );
}

function waitingFinding(sender: string, node: string, picture: Picture): Finding | undefined {
  const from = picture.name(sender);
  const awaitedCount = picture.waiting.get(sender) ?? 0;
  const listenerCount = new Set(picture.to).size;
  if (awaitedCount === 0) return undefined;
  if (awaitedCount <= listenerCount) {
    return blockedFinding(sender, node, picture, "waits for a receiver", "unseen", []);
  }
  return {
    cause: "nobody-listens",
    state: "wrong",
    text: `${from} waits for ${awaitedCount} receivers of ${picture.topic}, and has ${listenerCount}`,
    evidence: `only ${picture.who(picture.to, "listens", "listen")}`,
    remedy: "start the others, or give ready a lower number",
  };
}

/** Reports messages that were sent, but have not arrived. */
function lossFinding(sender: string, node: string, picture: Picture): Finding | undefined {
  const [from, to] = [picture.traffic(sender), picture.traffic(node)];
  const { sent } = from;
  const { arrived } = to;
  const gapMs = arrived && sent ? arrived.ageMs - sent.ageMs : 0;
  const hasMissed = gapMs > transitMs && gapMs > (sent?.intervalMs ?? 0) / 2;
  // The listener's first sample may include a message that the sender reported later.
  const sentCount = from.sentBetween(to.startMs + reportMs, picture.nowMs);
  if (sentCount === 0 && !hasMissed) return undefined;
  const isShared = mayShare(sender, node, picture);
  if (isShared && to.isResponder) return undefined;
  const lostCount = from.sentBetween(to.startMs + reportMs, picture.nowMs - transitMs);
  const isProved = lostCount >= lostCountMin || gapMs > (sent?.overdueMs ?? Infinity);
  const facts = [
    ...(sentCount === 0 ? [] : [`${sentCount} sent in the last ${durationText(to.watchedMs)}`]),
    ...(arrived ? [`the last one arrived ${ageText(arrived.ageMs)}`] : []),
    ...(sent ? [timingText("the last one was sent", sent)] : []),
  ];
  const state = isProved && !isShared ? "wrong" : "unseen";
  return blockedFinding(sender, node, picture, `sends ${picture.topic}`, state, facts);
}

/**
 * Responders, and the workers of a NATS consumer, each get only a part of the messages.
 * @returns True if the listener may be one of them, and another one got the last message.
 */
function mayShare(sender: string, node: string, picture: Picture): boolean {
  const { transports = [] } = picture.nodes.get(node) ?? {};
  const isOnNats = transports.some((each) => each.startsWith("nats"));
  if (!isOnNats && !picture.traffic(node).isResponder) return false;
  const sentAgeMs = picture.traffic(sender).sent?.ageMs ?? 0;
  return picture.to.some((each) => {
    const { isReceiving, arrived } = picture.traffic(each);
    const hasLast = isReceiving || (arrived?.ageMs ?? Infinity) < sentAgeMs + transitMs;
    return each !== sender && each !== node && hasLast;
  });
}

function blockedFinding(
  sender: string,
  node: string,
  picture: Picture,
  action: string,
  state: Finding["state"],
  facts: readonly string[],
): Finding {
  const [from, to] = [picture.nodes.get(sender), picture.nodes.get(node)];
  const isDirect = from && to && transportsBetween(from, to).length > 0;
  const bridges = [...picture.nodes.values()].flatMap((each) => {
    return !isDirect && picture.forwards(each) === "perhaps" ? each.name : [];
  });
  const failure = [sender, node].flatMap(
    (each) => picture.connectionTroubles(each).at(-1) ?? [],
  )[0];
  const path =
    bridges.length > 0
      ? `the patterns of ${listed(bridges)} are not known`
      : (failure?.message ?? "they are on the same network, as far as can be seen");
  return {
    cause: "connection",
    state,
    text: `${picture.name(sender)} ${action}, and nothing arrives at ${picture.name(node)}, which listens`,
    evidence: [...facts, path].join("; "),
    remedy:
      bridges.length > 0
        ? `check that ${listed(bridges)} calls adapt with a pattern that matches ${picture.topic}`
        : "npx plexo doctor, on both machines, shows whether a firewall is between them",
  };
}

/** Reports a sender that has paused for much longer than ever before. */
export function stoppedFinding(sender: string, picture: Picture): Finding | undefined {
  const { sent } = picture.traffic(sender);
  if (sent?.isOverdue !== true) return undefined;
  const hasOther = picture.senders.some(({ node }) => !picture.traffic(node).sent?.isOverdue);
  const isServed = picture.to.some((node) => picture.traffic(node).isReceiving);
  return {
    cause: "sender-stopped",
    state: hasOther || isServed ? "note" : "wrong",
    text: `${picture.name(sender)} has stopped sending ${picture.topic}`,
    evidence: timingText("the last message was sent", sent),
    remedy: "it still runs: check whether its loop has ended, or what it awaits",
  };
}

function idleFinding(sender: string, node: string, picture: Picture): Finding {
  const [from, to] = [picture.name(sender), picture.name(node)];
  const { sent } = picture.traffic(sender);
  const { arrived, latest, activity, watchedMs } = picture.traffic(node);
  if (picture.traffic(node).isResponder && mayShare(sender, node, picture)) {
    const text = `${to} gets no request of ${picture.topic} now; another responder got the last one`;
    const evidence = sent && timingText("the last request was sent", sent);
    return { cause: "idle", state: "note", text, evidence };
  }
  if (latest.deliveredCount === 0 && !activity.receivedCount) {
    return {
      cause: "too-early",
      state: "unseen",
      text: `Nothing is wrong between ${from} and ${to}, and nothing has arrived`,
      evidence: [
        ...(sent ? [timingText("the last message was sent", sent)] : []),
        "messages sent before the receiver subscribed are not delivered",
      ].join("; "),
      remedy:
        "send again; await ready() before the first message, or keep the last one: keep: true",
    };
  }
  if (sent === undefined && arrived !== undefined) return arrivalFinding(node, arrived, picture);
  const text = `${to} has received ${picture.topic} before, and ${from} is not sending it now`;
  if (sent !== undefined) {
    const evidence = timingText("the last message was sent", sent);
    return { cause: "idle", state: "note", text, evidence };
  }
  const evidence = `nothing was sent in the last ${durationText(watchedMs)}, and the time of the last message is not reported`;
  return { cause: "idle", state: "unseen", text, evidence };
}

/** Judges by the listener's timing, for a sender that does not report its own. */
export function arrivalFinding(node: string, arrived: Timing, picture: Picture): Finding {
  const name = picture.name(node);
  const evidence = timingText("the last message arrived", arrived);
  if (!arrived.isOverdue) {
    const count = countOf(picture.traffic(node).latest.deliveredCount, "message", "messages");
    const text = `${name} has received ${count} of ${picture.topic}, and none is arriving now`;
    return { cause: "idle", state: "note", text, evidence };
  }
  return {
    cause: "sender-stopped",
    state: "wrong",
    text: `${picture.topic} has stopped arriving at ${name}`,
    evidence,
    remedy: "check that the sender still runs, sends and is connected",
  };
}
