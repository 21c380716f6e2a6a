/** Watches a type until its samples show whether it arrives, and explains the result. */
import { systemClock } from "../../../io/clock.ts";
import type { Network } from "../network.ts";
import { mayFallBehind } from "./delay-findings.ts";
import { type ExplainOptions, explain, type Finding } from "./explain.ts";
import { busyMsMin, isWorking } from "./listener-findings.ts";
import { requestTopicOf } from "./request-findings.ts";
import { TopicSnapshot } from "./topic-snapshot.ts";
import { reportMs } from "./traffic.ts";

const checkMs = 150;
/** Each program has sent a second sample after this time. */
const watchMsMin = 1_000;
/** After this time, a sender that has just stopped is overdue, and a new call counts as hanging. */
const watchMs = 3_200;
/** The longest wait, for messages that were sent and may still arrive. */
const watchMsMax = 5_000;

/**
 * Watches a type for up to five seconds, and then returns the findings of `explain`. It returns as
 * soon as the result is clear. Call it after `network.ready`.
 * @throws {UsageError} (rejects) if `topic` is not a topic.
 */
export async function diagnose(
  network: Network,
  topic: string,
  options?: ExplainOptions,
): Promise<readonly Finding[]> {
  const startMs = systemClock.nowMs();
  for (let wasLate = false; ; ) {
    const findings = explain(network, topic, options);
    const snapshot = new TopicSnapshot(network, requestTopicOf(network, topic) ?? topic);
    const watchedMs = snapshot.nowMs - startMs;
    // After a blocked event loop, unread reports wait in the sockets, so allow more time.
    if (watchedMs >= (wasLate ? 2 * watchMsMax : neededMs(findings, snapshot))) return findings;
    const sleptMs = systemClock.nowMs();
    await new Promise<void>((resolve) => systemClock.startTimer(checkMs, resolve));
    wasLate = systemClock.nowMs() - sleptMs > reportMs;
  }
}

/** Returns how long the type must be watched before these findings are reliable. */
function neededMs(findings: readonly Finding[], snapshot: TopicSnapshot): number {
  const { from, to, listeners } = snapshot;
  const isWrong = findings.some(({ state }) => state === "wrong");
  // A program behind a bridge may be reported a little later.
  const isMissing = findings.some(({ cause }) => cause.startsWith("nobody-"));
  if (isWrong && !isMissing && listeners.every(({ deliveredCount }) => deliveredCount === 0))
    return 0;
  if (listeners.length === 0) return watchMsMin;
  // With several listeners, the failure of another one may not be known yet.
  if (isWrong && to.length === 1) return watchMsMin;
  const isSending = from.some((node) => snapshot.traffic(node).isSending);
  const mayArrive = findings.some(
    ({ cause, state }) => (cause === "connection" || cause === "queue") && state === "unseen",
  );
  if (isSending && mayArrive) return watchMsMax;
  if (mayFallBehind(snapshot)) return watchMs;
  const isClear = to.every(
    (node) => isWorking(node, snapshot) && snapshot.traffic(node).stallMs < busyMsMin,
  );
  return isClear && (isSending || from.length === 0) ? watchMsMin : watchMs;
}
