/** Checks whether a responder replies now, and whether a requester receives its replies. */
import type { Network } from "../network.ts";
import type { Finding } from "./finding.ts";
import { countOf, type TopicSnapshot } from "./topic-snapshot.ts";
import { durationText } from "./traffic.ts";

/** A single failed request does not count as a problem. */
const failedCountMin = 2;

/** The outcomes of `ask` without a reply, each with its remedy. */
const remedies: Readonly<Record<string, string>> = {
  nobody: "start a responder, or check the connection to it",
  unheard: "check that both programs connect to each other, and that bridges forward both types",
  gone: "find out why the responder crashes or closes",
  busy: "add responders, or raise concurrency or waitingMax of answer",
  "timed-out": "make the handler faster, or raise timeoutMs of ask",
};

/** The request type whose replies have this topic, unless a program subscribes to them. */
export function requestTopicOf(network: Network, topic: string): string | undefined {
  if ((network.type(topic)?.listeners.length ?? 0) > 0) return undefined;
  return network.types.find(({ listeners }) => listeners.some((each) => each.answerTopic === topic))
    ?.topic;
}

/** True if its handler has succeeded between the samples, or has sent parts of a reply stream. */
export function isReplying(node: string, snapshot: TopicSnapshot): boolean {
  const traffic = snapshot.traffic(node);
  if (traffic.outcomes("handled", "ok") > 0) return true;
  // Several request types may have the same reply type.
  return traffic.stallMs > 0 && snapshot.replyTraffic(node)?.isSending === true;
}

/** Requests that reach a responder, and get no successful reply. */
export function responderFindings(node: string, snapshot: TopicSnapshot): readonly Finding[] {
  const traffic = snapshot.traffic(node);
  if (!traffic.isResponder || !traffic.isReceiving) return [];
  const { topic } = snapshot;
  const name = snapshot.name(node);
  const replies = isReplying(node, snapshot) || snapshot.replyTraffic(node)?.isSending === true;
  const within = `in the last ${durationText(traffic.watchedMs)}`;
  const errorCount = traffic.outcomes("handled", "error");
  const lateCount = traffic.outcomes("handled", "cancelled", "expired");
  const busyCount = traffic.outcomes("handled", "busy");
  const isServing = replies || errorCount > 0;
  const findings: Finding[] = [];
  if (busyCount > 0 || (lateCount > 0 && !isServing)) {
    const counts = [
      ...(lateCount > 0 ? [`${lateCount} timed out or were cancelled`] : []),
      ...(busyCount > 0 ? [`${busyCount} were refused as busy`] : []),
    ];
    findings.push({
      cause: "no-reply",
      state: !isServing && lateCount + busyCount >= failedCountMin ? "wrong" : "note",
      text: `${name} gets requests of ${topic}, and ${isServing ? "refuses some" : "replies to none in time"}`,
      evidence: `${within}, ${counts.join(", and ")}`,
      remedy: "check what its handler awaits; the option concurrency allows more calls at once",
    });
  }
  if (errorCount > 0 && !replies && !traffic.activity.failingCount) {
    findings.push({
      cause: "no-reply",
      state: "note",
      text: `${name} replies to ${topic} only with errors`,
      evidence: `${countOf(errorCount, "request", "requests")} got an AnswerError ${within}`,
    });
  }
  return findings;
}

/** Calls of `ask` that have ended without a reply between the samples. */
export function requesterFinding(node: string, snapshot: TopicSnapshot): Finding | undefined {
  const traffic = snapshot.traffic(node);
  const failures = Object.keys(remedies)
    .map((reason) => ({ reason, count: traffic.outcomes("asked", reason) }))
    .filter(({ count }) => count > 0)
    .toSorted((one, other) => other.count - one.count);
  const [first] = failures;
  if (first === undefined) return undefined;
  const count = failures.reduce((sum, each) => sum + each.count, 0);
  const replyCount = traffic.outcomes("asked", "ok", "error");
  const outcomes = failures.map((each) => `${each.count} ${each.reason}`).join(", ");
  const isAll = replyCount === 0 && count >= failedCountMin;
  return {
    cause: "no-reply",
    state: isAll ? "wrong" : "note",
    text: `${snapshot.name(node)} gets no reply to ${isAll ? "its" : "some"} requests of ${snapshot.topic}`,
    evidence: `in the last ${durationText(traffic.watchedMs)}: ${outcomes}, ${replyCount} with a reply`,
    remedy: remedies[first.reason],
  };
}
