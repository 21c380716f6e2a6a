/** Checks whether one listener receives a type now, and if not, what prevents it. */
import type { TypeListener } from "../network.ts";
import type { Finding, Obstacles } from "./finding.ts";
import { isWorking, listenerFindings } from "./listener-findings.ts";
import { pathFinding } from "./path-finding.ts";
import { senderFinding } from "./sender-findings.ts";
import { silenceFinding, stoppedFinding } from "./timing-findings.ts";
import { countOf, type TopicSnapshot } from "./topic-snapshot.ts";
import { durationText, reportMs } from "./traffic.ts";

export function findingsAt(
  listener: TypeListener,
  snapshot: TopicSnapshot,
  obstacles: Obstacles,
): readonly Finding[] {
  const { node } = listener;
  const own = listenerFindings(listener, snapshot, obstacles);
  const failure = own.find(isWrong);
  const paths = new Map(snapshot.from.map((each) => [each, pathFinding(each, node, snapshot)]));
  const between = [...paths].flatMap(([sender, path]) => {
    if (path?.state === "wrong")
      return isReached(sender, node, snapshot) ? asNoteIfDisconnected(path) : path;
    if (failure !== undefined) return [];
    const trouble = senderFinding(sender, node, snapshot);
    if (trouble?.state === "wrong") return trouble;
    // A full reactant queue holds back its topic, so no more can arrive.
    const isHeld = listener.waitingCount > 0;
    const timing =
      isReached(sender, node, snapshot) || isHeld
        ? stoppedFinding(sender, snapshot)
        : ((listener.deliveredCount === 0 ? path : undefined) ??
          silenceFinding(sender, node, snapshot));
    return [trouble, timing].filter((each) => each !== undefined);
  });
  if (failure !== undefined) return [...between, failure];
  const sources = [...paths].flatMap(([sender, path]) => (path?.state === "wrong" ? [] : sender));
  const isSure = !own.some(({ state }) => state === "unseen");
  if (!isSure) return [...between, ...own];
  if (isWorking(node, snapshot)) {
    // A reply stream continues without further requests.
    const others = between.filter(({ cause }) => cause !== "idle");
    return [...others, ...own, arrivingFinding(node, sources, snapshot)];
  }
  const isUnfinished = own.length === 0 && snapshot.traffic(node).isReceiving;
  return [...between, ...own, ...(isUnfinished ? [unfinishedFinding(node, snapshot)] : [])];
}

function isWrong({ state }: Finding): boolean {
  return state === "wrong";
}

/**
 * Whether the listener receives messages that may come from this sender, rather than from itself.
 */
function isReached(sender: string, node: string, snapshot: TopicSnapshot): boolean {
  const traffic = snapshot.traffic(node);
  const mayBeOwn = sender !== node && traffic.isSending && !traffic.isResponder;
  if (!mayBeOwn) return traffic.isReceiving;
  return traffic.growth(({ activity }) => activity?.receivedCount) > 0;
}

/** A listener that receives the type from some senders may be separated from others on purpose. */
function asNoteIfDisconnected(finding: Finding): Finding {
  return finding.cause === "connection" ? { ...finding, state: "note" } : finding;
}

function arrivingFinding(
  node: string,
  sources: readonly string[],
  snapshot: TopicSnapshot,
): Finding {
  const traffic = snapshot.traffic(node);
  const hasOneSample = traffic.watchedMs < reportMs;
  const active = sources.filter((each) => {
    return (hasOneSample || snapshot.traffic(each).isSending) && isReached(each, node, snapshot);
  });
  // Receivers do not count messages per sender, so name the sender only if there is just one.
  const known = active.length === 1 ? ` from ${snapshot.names(active)}` : "";
  const origin =
    snapshot.from.length === 0 ? " from a program that does not describe itself" : known;
  const [name, within] = [snapshot.name(node), `in the last ${durationText(traffic.watchedMs)}`];
  if (traffic.isResponder) {
    const replyCount = snapshot.replyTraffic(node)?.growth(({ sentCount }) => sentCount) ?? 0;
    const count = traffic.outcomes("handled", "ok") || replyCount;
    const evidence = `${countOf(count, "reply", "replies")} ${within}`;
    const text = `${name} replies to ${snapshot.topic}${origin}`;
    return { cause: "arrives", state: "ok", text, evidence };
  }
  const count = traffic.growth(({ deliveredCount }) => deliveredCount);
  const calls = count === 0 ? "just now" : `${countOf(count, "time", "times")} ${within}`;
  const text = `${name} gets ${snapshot.topic}${origin}`;
  return { cause: "arrives", state: "ok", text, evidence: `its reactants were called ${calls}` };
}

function unfinishedFinding(node: string, snapshot: TopicSnapshot): Finding {
  const text = `${snapshot.topic} reaches ${snapshot.name(node)}, which has not finished a call since`;
  return { cause: "reactant-busy", state: "note", text };
}
